using Webhook.Domain.Commands;

namespace Webhook.Domain;

/// <summary>
/// Limits the role <c>application</c> to subscriptions that have a customer, and to what a customer may change. A rejection
/// reveals nothing about any other subscription, except that its id is taken.
/// </summary>
internal static class ApplicationRules
{
    /// <summary>The same reply as for an unknown id.</summary>
    public static readonly CommandRejected NotFound = new(CommandError.NotFound, "id", SubscriptionRules.NoSubscription);

    public static readonly CommandRejected IdTaken = new(CommandError.Conflict, null, "This id is taken. Choose another id.");

    public static readonly CommandRejected CustomerRequired = new(
        CommandError.Invalid, CustomerRules.CustomerField,
        "The customer is missing. An application key needs it to create a subscription.");

    private static readonly CommandRejected Cancelled = new(
        CommandError.Conflict, "id", "The subscription is cancelled. Choose another id, or ask an operator to reactivate it.");

    /// <summary>Returns why the actor must reject the command, or null. This comes before every other rule.</summary>
    public static CommandRejected? Check(SubscriptionState state, ManagementCommand command)
    {
        if (!command.ByApplication)
        {
            return null;
        }

        var customer = state.Settings?.Customer;
        if (command is not PutSubscription put)
        {
            return customer is null ? NotFound : null;
        }

        // The node has rejected a secret that was entered, so this one is a rotation's.
        if (CheckFields(put.Change with { SigningSecret = default }, put.Discard) is { } forbidden)
        {
            return forbidden;
        }

        // Any journal record proves that the id has existed, even if a failover lost the creation record.
        if (state.Settings is not null || state.LastRecord > 0)
        {
            return CheckExisting(customer, state.IsCancelled, put);
        }

        return HasCustomer(put.Change) ? null : CustomerRequired;
    }

    /// <summary>Applies the same limit to a view that the actor has returned.</summary>
    public static Result<SubscriptionView> Hide(Result<SubscriptionView> reply, bool byApplication) =>
        byApplication && reply.Value is { Customer: null } ? NotFound : reply;

    /// <summary>Rejects a setting or an option that only operators have.</summary>
    public static CommandRejected? CheckFields(SettingsChange change, bool? discard)
    {
        var field = discard is null ? SettingsTable.FindOperatorField(change with { Customer = default }) : "discard";
        return field is null
            ? null
            : new CommandRejected(CommandError.Forbidden, field, $"An application key cannot set {field}. Omit it.");
    }

    /// <summary>Rejects a change to an id that exists, unless it is an active subscription with a customer.</summary>
    public static CommandRejected? CheckExisting(string? customer, bool isCancelled, PutSubscription put)
    {
        if (customer is null && !HasCustomer(put.Change))
        {
            return CustomerRequired;
        }

        if (put is CreateSubscription)
        {
            return IdTaken with { Reason = CommandError.Exists, Field = "If-None-Match" };
        }

        if (customer is null)
        {
            return IdTaken;
        }

        return isCancelled ? Cancelled : null;
    }

    private static bool HasCustomer(SettingsChange change) => !string.IsNullOrWhiteSpace(change.Customer.Value);
}
