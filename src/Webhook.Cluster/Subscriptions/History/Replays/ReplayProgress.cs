using System.Collections.Concurrent;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>What a time range replay has queued and left out so far.</summary>
internal sealed class ReplayProgress
{
    private readonly ConcurrentDictionary<(string EventId, long Number), bool> _expired = new();

    public int Queued { get; set; }

    /// <summary>How many events the current filter has left out.</summary>
    public int Filtered { get; set; }

    public DateTimeOffset? UncountedUntil { get; set; }

    public DateTimeOffset? OldestFilteredAt { get; set; }

    /// <summary>Says what the current filter left out of a replay; null if nothing.</summary>
    public static string? DescribeFiltered(Replayed replayed) => replayed.Filtered switch
    {
        0 => null,
        1 => "The current filter leaves out 1 event in this range.",
        var count => $"The current filter leaves out {count:N0} events in this range.",
    };

    /// <summary>Says what a replay left out; null if nothing expired.</summary>
    public static string? DescribeExpired(Replayed replayed)
    {
        var count = replayed.Expired >= Replayer.MaxCount || replayed.UncountedUntil is not null ? "At least " : "";
        return replayed switch
        {
            { Expired: 1 } => $"{count}1 event in this range cannot be replayed, because its payload has expired.",
            { Expired: > 1 } =>
                $"{count}{replayed.Expired:N0} events in this range cannot be replayed, because their payloads have expired.",
            { UncountedUntil: { } until } =>
                $"Events delivered before {until.UtcDateTime:yyyy-MM-dd HH:mm} UTC may have expired, and cannot be replayed.",
            _ => null,
        };
    }

    public void AddExpired(string eventId, long number)
    {
        if (_expired.Count < Replayer.MaxCount)
        {
            _expired[(eventId, number)] = true;
        }
    }

    public void RemoveExpired(string eventId, long number) => _expired.TryRemove((eventId, number), out _);

    /// <param name="more">Explains why the count is not final; null if it is.</param>
    public Replayed ToReply(string? more = null)
    {
        var reply = new Replayed(Queued, [])
        {
            Expired = _expired.Count,
            Filtered = Filtered,
            UncountedUntil = UncountedUntil,
            OldestFilteredAt = OldestFilteredAt,
            HasMore = more is not null,
        };
        var detail = string.Join(' ', new[] { DescribeExpired(reply), DescribeFiltered(reply), more }.OfType<string>());
        return reply with { Detail = detail.Length > 0 ? detail : null };
    }
}
