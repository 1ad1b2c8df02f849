using System.Text.Json.Serialization;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>Identifies a learner by email address or id.</summary>
/// <param name="Email">The email address, compared in any case and spelling.</param>
/// <param name="Id">The id, compared case-sensitively.</param>
public sealed record LearnerKey(string? Email, string? Id)
{
    /// <summary>The email address, trimmed of invisible characters.</summary>
    public string? Email { get; init; } = Email is null ? null : InvisibleCharacters.Trim(Email);

    /// <summary>The id, trimmed of invisible characters.</summary>
    public string? Id { get; init; } = Id is null ? null : InvisibleCharacters.Trim(Id);

    /// <summary>Whether the events that have the address in their <c>data</c> count as the learner's too.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WithMentions { get; init; }

    /// <inheritdoc cref="PastedText.FindAddresses"/>
    public static IReadOnlyList<string> FindAddresses(string text) => PastedText.FindAddresses(text);

    /// <summary>This learner with each spelling of the address, since a stored hash matches only the sender's spelling.</summary>
    public IEnumerable<LearnerKey> ListSpellings() =>
        Email is null ? [this] : AddressSpelling.ListAll(Email).Select(email => this with { Email = email });

    /// <summary>Whether an erasure of this learner deletes the payload.</summary>
    public bool IsIn(ReadOnlyMemory<byte> payload) =>
        (EventFields.FromPayload(payload) is { Learner: { } learner, UserId: var id } && Matches(new(learner.Email, id)))
        || (WithMentions && IsMentionedInData(payload));

    /// <summary>Whether a string in a payload's <c>data</c> has the learner's email address.</summary>
    public bool IsMentionedInData(ReadOnlyMemory<byte> payload) =>
        Email is not null && AddressMentions.ListTextsInCanonical(payload.Span).Any(IsMentioned);

    /// <summary>
    /// Whether a text, such as a response body, contains the learner's complete email address and not just a longer address that
    /// includes it. Ids are too short to search for reliably.
    /// </summary>
    public bool IsMentioned(string? text) =>
        text is not null && Email is not null && Email.Contains('@') && AddressMentions.IsIn(text, Email);

    /// <summary>Keeps personal data out of logs.</summary>
    public override string ToString() => nameof(LearnerKey);

    private bool Matches(LearnerKey stored) =>
        (!string.IsNullOrEmpty(Email) && AddressSpelling.AreSame(Email, stored.Email!))
        || (!string.IsNullOrEmpty(Id) && Id == stored.Id);
}
