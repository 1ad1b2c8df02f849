namespace Webhook.Domain.Commands;

/// <summary>Asks which of the events are queued, parked or in the deduplication window.</summary>
public sealed record FindAcceptedEvents(string SubscriptionId, IReadOnlyList<string> EventIds)
    : SubscriptionQuery(SubscriptionId), ISubscriptionMessage<AcceptedEvents>;

public sealed record AcceptedEvents(IReadOnlyList<string> EventIds) : ISubscriptionReply
{
    /// <summary>When each of <see cref="EventIds"/> was last accepted.</summary>
    public IReadOnlyList<DateTimeOffset>? AcceptedAt { get; init; }

    /// <summary>For each of <see cref="EventIds"/>, the journal record that has its payload, unless that was deleted.</summary>
    public IReadOnlyList<long>? PayloadRecords { get; init; }

    internal static AcceptedEvents Find(SubscriptionState state, IEnumerable<string> eventIds)
    {
        var known = eventIds.Where(id => AcceptanceRules.IsKnown(state, id)).ToList();
        return new AcceptedEvents(known)
        {
            AcceptedAt = known.ConvertAll(id => state.Deduplication.Find(id)?.AcceptedAt ?? state.Held.Find(id)!.AcceptedAt),
            PayloadRecords = known.ConvertAll(
                id => state.Held.Find(id)?.PayloadRecord ?? state.Deduplication.Find(id)!.PayloadRecord),
        };
    }
}
