namespace Webhook.Cli.Demo;

/// <summary>Records the sender's receipts, and every POST that the demo's endpoint received for those events.</summary>
internal sealed class DemoLedger(DemoLog log)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Subscription, string EventId), LedgerEntry> _entries = [];

    /// <summary>Selects the subscriptions whose receipts and POSTs are printed.</summary>
    public Func<string, bool> IsShown { get; set; } = _ => false;

    /// <summary>Returns a note for an event's latest POST, or null.</summary>
    public Func<LedgerEntry, string?> ExplainPost { get; set; } = _ => null;

    public IReadOnlyList<LedgerEntry> Entries
    {
        get
        {
            lock (_gate)
            {
                return [.. _entries.Values];
            }
        }
    }

    /// <summary>Whether every sent event has a receipt, and every accepted event has been delivered.</summary>
    public bool IsSettled => Entries.All(e => e.Receipt is not null && (!e.IsAccepted || e.Deliveries > 0));

    /// <summary>The totals, such as <c>5 accepted, 5 delivered, 0 lost</c>.</summary>
    public string Totals
    {
        get
        {
            var accepted = Entries.Where(e => e.IsAccepted).ToList();
            var delivered = accepted.Count(e => e.Deliveries > 0);
            return $"{accepted.Count} accepted, {delivered} delivered, {accepted.Count - delivered} lost";
        }
    }

    /// <summary>Starts tracking an event. All other events are ignored, so that endless traffic takes no memory.</summary>
    public void Track(string subscription, string eventId)
    {
        lock (_gate)
        {
            _entries.Add((subscription, eventId), new LedgerEntry(subscription, eventId, log.Elapsed));
        }
    }

    public void RecordReceipt(string subscription, string eventId, string receipt) =>
        Record(
            subscription, eventId, e => e with { Receipt = receipt, ReceiptWait = log.Elapsed - e.SentAt },
            "receipt", _ => receipt, receipt == "Accepted" ? "blue" : "red");

    public void RecordPost(string subscription, string eventId, int status)
    {
        var isDelivered = status is >= 200 and <= 299;
        Record(
            subscription, eventId,
            e => isDelivered
                ? e with { Posts = e.Posts + 1, Deliveries = e.Deliveries + 1, DeliveredAt = e.DeliveredAt ?? log.Elapsed }
                : e with { Posts = e.Posts + 1 },
            "POST", e => $"HTTP {status}  {ExplainPost(e)}".TrimEnd(), isDelivered ? "green" : "yellow");
    }

    /// <summary>Describes each event that was sent but has not reached the endpoint.</summary>
    public IEnumerable<string> DescribeMissing() =>
        Entries.Where(e => e.Deliveries == 0)
            .Select(e => $"{e.Subscription}/{e.EventId} is missing. Receipt: {e.Receipt ?? "none"}, POSTs: {e.Posts}.");

    private void Record(
        string subscription, string eventId, Func<LedgerEntry, LedgerEntry> change, string topic,
        Func<LedgerEntry, string> describe, string style)
    {
        lock (_gate)
        {
            if (!_entries.TryGetValue((subscription, eventId), out var entry))
            {
                return;
            }

            entry = change(entry);
            _entries[(subscription, eventId)] = entry;
            if (IsShown(subscription))
            {
                log.Print(topic, $"{subscription}/{eventId}: {describe(entry)}", style);
            }
        }
    }
}

/// <summary>What happened to one event. Times count from the start of the demo.</summary>
internal sealed record LedgerEntry(string Subscription, string EventId, TimeSpan SentAt)
{
    public string? Receipt { get; init; }

    public TimeSpan ReceiptWait { get; init; }

    public int Posts { get; init; }

    public int Deliveries { get; init; }

    public TimeSpan? DeliveredAt { get; init; }

    public bool IsAccepted => Receipt is "Accepted" or "Duplicate";
}
