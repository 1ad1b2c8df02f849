using Webhook.Messages;

namespace Webhook.Outbox;

/// <summary>
/// Applies a typed row's <see cref="RejectReason.NoSubscription"/> to the other rows of that type, so that a bulk of unwanted
/// events does not hold up a customer's lessons.
/// </summary>
/// <remarks>
/// An instance serves the rows of one subscription from one read. They were all committed before the receipt was given, so a
/// customer who selects the type afterwards misses no later event.
/// </remarks>
internal sealed class UnwantedTypes
{
    private Dictionary<string, Rejected>? _receipts;

    /// <summary>Returns null if the row must be sent.</summary>
    public Receipt? FindReceipt(StoredEvent row)
    {
        // The cluster can take a resent event whatever the list says: as a duplicate, or as an event that a failover has lost.
        if (_receipts is null || row.Type is null || row.IsResent || !_receipts.TryGetValue(row.Type, out var rejected))
        {
            return null;
        }

        // The sender of an invalid event is always told.
        return EventCheck.Check(row.Event).Fault is null ? rejected with { EventId = row.Event.EventId } : null;
    }

    public void Observe(StoredEvent row, Receipt receipt)
    {
        if (row.Type is not null && receipt is Rejected { Reason: RejectReason.NoSubscription } rejected)
        {
            _receipts ??= new Dictionary<string, Rejected>(StringComparer.Ordinal);
            _receipts[row.Type] = rejected;
        }
    }
}
