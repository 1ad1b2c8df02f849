using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>Tells support why an event is in its state.</summary>
internal static class EventReasons
{
    public const string Dropped = "An operator discarded this event, which deleted its payload. The audit log says who.";

    public const string Removed =
        "Accepted, but no delivery is recorded and the event is no longer queued. This happens when a subscription is cancelled "
            + "and then expires or is recreated empty.";

    public const string Unknown = "Accepted, but the search could not check what happened next. Open the event, or search again.";

    public const string Probable =
        "A probable match has no payload left, so only a short hash identifies the learner. In rare cases, it is another "
            + "learner's event.";

    public static string Filtered(bool hasPayload) =>
        "The subscription's filter left the event out, so it was not sent. "
        + (hasPayload ? "Replay the event to send it anyway." : "Its payload has been deleted.");

    public static string Delivered(int? status, bool hasPayload) =>
        $"The endpoint accepted this event{(status is { } code ? $" with HTTP {code}" : "")}."
        + (hasPayload ? "" : " Its payload has expired, so it cannot be replayed.");

    public static string Rejected(RejectedEvent rejected) =>
        rejected.Detail + rejected switch
        {
            { Resolved: true } => " An operator marked the rejection as resolved.",
            { Reason: RejectReason.Conflict } => " A different event needs its own id.",
            { AcceptedLater: true } => " An event with this id was accepted later.",
            { Retryable: true } => "",
            _ => " The sender must send the event again.",
        };

    /// <summary>Explains a queued or parked event.</summary>
    /// <param name="held">The event.</param>
    /// <param name="latest">The event's latest attempt, if the journal still has it.</param>
    /// <param name="subscription">The event's subscription.</param>
    public static string Held(EventView held, AttemptRecord? latest, SubscriptionView subscription)
    {
        latest ??= new[] { subscription.ParkedReason, subscription.DeferredReason }
            .FirstOrDefault(attempt => attempt?.EventId == held.EventId);
        var own = latest?.Problem is { } problem ? $" {problem}{(latest.Excerpt is { } body ? $" Response: {body}" : "")}" : "";
        var error = subscription.Retry?.LastError is { } last ? $" {last}" : "";
        return (held, subscription) switch
        {
            (_, { Phase: Phase.Cancelled }) => "The subscription is cancelled, so nothing is delivered.",
            ({ State: EventFilter.Parked }, _) => $"The event will not be retried until it is replayed.{own}",
            (_, { Phase: Phase.Paused }) => "The subscription is paused.",
            (_, { Phase: Phase.Suspended }) => $"The subscription is suspended because its endpoint failed every retry.{error}",
            (_, { Phase: Phase.Waiting }) => $"The endpoint is failing and will be retried.{error}",
            ({ NextDueAt: not null }, _) => $"The endpoint refused this event, which will be retried.{own}",
            (_, { FailingSince: not null }) => $"The endpoint is failing and is being retried.{error}",
            _ => "Queued for delivery.",
        };
    }
}
