using System.Globalization;

namespace Webhook.Chaos.Ledger;

/// <summary>One line of a sender's ledger.</summary>
/// <param name="At">When the line was written.</param>
/// <param name="Subscription">The subscription's id.</param>
/// <param name="EventId">The event's id.</param>
/// <param name="Result"><c>Committed</c>, a receipt's type, <c>Rejected:reason</c> or <c>Error:exception</c>.</param>
/// <param name="Waited">The time from sending to the receipt.</param>
internal sealed record LedgerEntry(DateTimeOffset At, string Subscription, string EventId, string Result, TimeSpan Waited)
{
    /// <summary>The event was committed to the outbox, or passed to the direct sender.</summary>
    public const string Committed = "Committed";

    public const string NoSubscription = "Rejected:NoSubscription";

    /// <summary>Whether the cluster confirmed that it has the event.</summary>
    public bool Accepted => Result is "Accepted" or "Duplicate";

    /// <summary>Whether this is a rejection or an error. Only an empty database may cause a rejection.</summary>
    public bool Failed => Result != Committed && !Accepted;

    public static string IdOf(long number) => $"event-{number}";

    public static long NumberOf(string eventId) => long.Parse(eventId.AsSpan(eventId.IndexOf('-', StringComparison.Ordinal) + 1), CultureInfo.InvariantCulture);

    public string ToLine() => string.Create(CultureInfo.InvariantCulture, $"{At:O}\t{Subscription}\t{EventId}\t{Result}\t{Waited.TotalMilliseconds:0}");

    public static IEnumerable<LedgerEntry> ReadAll(string file) => File.Exists(file) ? File.ReadLines(file).Select(Parse).OfType<LedgerEntry>() : [];

    /// <summary>Returns null for a line that was truncated because its writer was killed.</summary>
    public static LedgerEntry? Parse(string line) =>
        line.Split('\t') is [var at, var subscription, var eventId, var result, var waited]
            && DateTimeOffset.TryParse(at, CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind, out var time)
            && double.TryParse(waited, NumberStyles.Float, CultureInfo.InvariantCulture, out var milliseconds)
                ? new LedgerEntry(time, subscription, eventId, result, TimeSpan.FromMilliseconds(milliseconds))
                : null;
}
