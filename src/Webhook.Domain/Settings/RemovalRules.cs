using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>
/// Removes a former customer, by replacing the subscription with an empty one that is cancelled too. All earlier journal records
/// are then deleted.
/// </summary>
internal static class RemovalRules
{
    /// <summary>Every release requires a stored URL. Names under <c>.invalid</c> never resolve.</summary>
    public const string Url = "https://removed.invalid";

    public const string NotCancelled = "Only a cancelled subscription can be removed. Cancel it first.";

    private static readonly SubscriptionSettings Removed = new(Url, null, 1, null, null, null);

    public static bool IsRemoved(SubscriptionSettings? settings) => settings == Removed;

    public static Decision Decide(SubscriptionState state, RemoveSubscription command, DateTimeOffset now)
    {
        if (ActionRules.IfMissing(state) is { } missing)
        {
            return missing;
        }

        if (!state.IsCancelled)
        {
            return Decision.Rejected(CommandError.Conflict, null, NotCancelled);
        }

        if (IsRemoved(state.Settings) && state is { Held.Count: 0, Deduplication.Count: 0, Attempts.IsEmpty: true })
        {
            return new Decision([], new CommandReply.View(Stored: false, Unchanged: true));
        }

        var created = new SubscriptionCreated(state.Generation + 1, Removed, now)
        {
            ForOperators = command.SubscriptionId == Ids.Operations ? true : null,
        };
        return new Decision(
            [created, new SubscriptionCancelled(now) { RetainedFrom = now }],
            new CommandReply.View(Stored: false, DiscardedEvents.DescribeAll(state.Held)));
    }
}
