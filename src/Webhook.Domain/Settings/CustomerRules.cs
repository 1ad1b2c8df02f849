using System.Globalization;
using System.Text;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>Rules for the settings that say whose subscription it is, and what people call it.</summary>
internal static class CustomerRules
{
    public const string CustomerField = "customer";
    public const string NameField = "name";

    private const int MaxNameLength = 100;

    // compat: 0.22
    public static readonly CommandRejected UpgradeIncomplete = new(
        CommandError.Conflict, null,
        "Customers and names need version 0.23.0 or later on every node. Retry when the upgrade is complete.");

    public static CommandRejected? CheckCustomer(string? customer) =>
        !string.IsNullOrWhiteSpace(customer) && Ids.CheckCustomerId(customer) is { } error ? Invalid(CustomerField, error) : null;

    public static CommandRejected? CheckName(string? name)
    {
        var characters = (name ?? "").EnumerateRunes().ToList();
        if (characters.Count > MaxNameLength)
        {
            return Invalid(NameField, $"The name has {characters.Count} characters; the limit is {MaxNameLength}.");
        }

        if (characters.Contains(Rune.ReplacementChar))
        {
            return Invalid(NameField, "The name contains invalid Unicode (an unpaired surrogate or U+FFFD). Enter it again.");
        }

        return InvisibleCharacters.Find(name ?? "", [.. characters.Where(IsPartOfText)]) is var (_, phrase)
            ? Invalid(NameField, $"{phrase}. Remove it.")
            : null;
    }

    /// <summary>Returns why the change must be rejected, or null.</summary>
    /// <param name="policy">Knows the members' versions.</param>
    /// <param name="id">The subscription's id.</param>
    /// <param name="stored">The subscription's current customer, if any.</param>
    /// <param name="change">A change whose values are valid by themselves.</param>
    public static CommandRejected? Check(DeliveryPolicy policy, string id, string? stored, SettingsChange change)
    {
        var hasCustomer = !string.IsNullOrWhiteSpace(change.Customer.Or(stored));
        if (hasCustomer && id == Ids.Operations)
        {
            return Invalid(CustomerField, $"{Ids.Operations} belongs to the operators, so it takes no customer.");
        }

        if (!hasCustomer && stored is not null)
        {
            return Invalid(CustomerField, "The customer can be changed, but not removed. Omit the field to keep it.");
        }

        return CheckVersions(policy, change);
    }

    /// <summary>Only an operator gives an existing subscription to a customer.</summary>
    public static CommandRejected? CheckUnchanged(string? stored, SettingsChange change) =>
        (change.Customer.Or(stored) ?? "") == (stored ?? "")
            ? null
            : new CommandRejected(CommandError.Conflict, CustomerField, "Only an operator can change a subscription's customer.");

    // compat: 0.22
    /// <summary>An older node can read neither the message nor the record. A null needs no new format.</summary>
    public static CommandRejected? CheckVersions(DeliveryPolicy policy, SettingsChange change) =>
        FindSetField(change) is { } field && policy.HasOlderMember() ? UpgradeIncomplete with { Field = field } : null;

    /// <summary>The first of the two settings to which the change gives a value; null if there is none.</summary>
    public static string? FindSetField(SettingsChange change)
    {
        if (!string.IsNullOrWhiteSpace(change.Customer.Value))
        {
            return CustomerField;
        }

        return string.IsNullOrWhiteSpace(change.Name.Value) ? null : NameField;
    }

    /// <summary>Spaces, and the joiners and marks that emoji and right-to-left scripts need.</summary>
    private static bool IsPartOfText(Rune character) =>
        Rune.GetUnicodeCategory(character) == UnicodeCategory.SpaceSeparator
        || character.Value is (>= 0x200C and <= 0x200F) or (>= 0xE0020 and <= 0xE007F);

    private static CommandRejected Invalid(string field, string detail) => new(CommandError.Invalid, field, detail);
}
