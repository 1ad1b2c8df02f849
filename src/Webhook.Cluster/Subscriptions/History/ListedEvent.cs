using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>A row of the event list, before its delay is known.</summary>
internal sealed record ListedEvent(EventView View)
{
    public DateTimeOffset? CompletedAt { get; init; }

    /// <summary>The record that queued the event for this delivery.</summary>
    public long PayloadRecord { get; init; }

    /// <summary>That record's manifest; null if the record has been deleted.</summary>
    public string? QueuedBy { get; init; }

    /// <summary>Set if the delivery looks late, but may not have been the event's first.</summary>
    public Queueing? Unproven =>
        View.DeliveredAt - View.AcceptedAt >= DelayRules.MinDelay && !JournalRecords.Acceptances.Contains(QueuedBy)
            ? new Queueing(View.Number, View.AcceptedAt!.Value, PayloadRecord)
            : null;

    /// <summary>Adds the delay, given what an <see cref="EarlierOutcomeScan"/> has found for <see cref="Unproven"/>.</summary>
    public EventView WithDelay(EventSummary? earlier)
    {
        if (View is not { AcceptedAt: { } acceptedAt, DeliveredAt: { } deliveredAt })
        {
            return View;
        }

        var timeline = new EventTimeline(CompletedAt, acceptedAt) { IsTyped = View.Type is not null };
        if (Unproven is null || earlier is { Outcome: null })
        {
            timeline = timeline with { DeliveredAt = deliveredAt };
        }
        else if (earlier is not null || JournalRecords.Replays.Contains(QueuedBy))
        {
            var first = earlier is { IsFiltered: false } ? earlier.DeliveredAt : null;
            timeline = timeline with { DeliveredAt = first, ReplayDeliveredAt = deliveredAt };
        }

        return View with { Delay = DelayRules.Summarize(timeline) };
    }
}
