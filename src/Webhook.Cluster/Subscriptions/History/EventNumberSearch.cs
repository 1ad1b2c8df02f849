using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;
using Webhook.Domain.Events;
using static Webhook.Cluster.Subscriptions.History.HistoryRecords;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Finds an event's acceptance record by binary search, since sequence numbers grow along the journal.</summary>
internal sealed class EventNumberSearch(JournalReader journal, JournalScan scan, string subscriptionId, RecordRange records)
{
    /// <summary>Summaries are included so that a probe among expired records does not have to skip them all.</summary>
    private static readonly string[] Numbered = [.. JournalRecords.Acceptances, .. JournalRecords.Summaries];

    /// <summary>Searches for several numbers share most of their probes.</summary>
    private readonly Dictionary<RecordRange, Probe?> _probes = [];

    /// <summary>Returns null if the number was never assigned, or if its event has expired or was dropped or erased.</summary>
    public async Task<EventLocation?> FindAsync(long number, CancellationToken cancellation)
    {
        var (low, high) = records;
        while (low <= high)
        {
            var upper = new RecordRange(low + ((high - low) / 2), high);
            if (!_probes.TryGetValue(upper, out var probe))
            {
                _probes[upper] = probe = await ProbeAsync(upper, cancellation);
            }

            if (probe?.EventIds.GetValueOrDefault(number) is { } eventId)
            {
                return eventId.Length == 0 ? null : new EventLocation(eventId, number, probe.Record, probe.Record);
            }

            (low, high) = probe is not null && probe.Highest < number ? (probe.Record + 1, high) : (low, upper.First - 1);
        }

        return null;
    }

    /// <summary>Reads the first record in <paramref name="range"/> that accepts or summarizes an event.</summary>
    private async Task<Probe?> ProbeAsync(RecordRange range, CancellationToken cancellation)
    {
        // The record is usually among the first few, and then one query is enough.
        const int nearby = 100;
        var near = range with { Last = Math.Min(range.Last, range.First + nearby) };
        var probe = await ProbeWindowAsync(near, cancellation);
        if (probe is null)
        {
            await foreach (var window in scan.WindowsAsync(range with { First = near.Last + 1 }, descending: false, cancellation))
            {
                if ((probe = await ProbeWindowAsync(window, cancellation)) is not null)
                {
                    break;
                }
            }
        }

        return probe;
    }

    private async Task<Probe?> ProbeWindowAsync(RecordRange window, CancellationToken cancellation)
    {
        var query = new JournalQuery(subscriptionId, window.First, window.Last, Numbered) { Paging = new(1, 1) };
        await foreach (var row in journal.ReadAsync(query, cancellation))
        {
            var parts = ReadParts(row);
            var accepted = parts.OfType<EventAccepted>().Where(e => e.Number > 0).ToDictionary(e => e.Number, e => e.EventId);
            var summarized = parts.OfType<EventsSummarized>().SelectMany(s => s.Events).Where(e => e.AcceptedAt is not null);
            if (accepted.Keys.Concat(summarized.Select(e => e.Number)).DefaultIfEmpty().Max() is > 0 and var highest)
            {
                return new Probe(row.Record, highest, accepted);
            }
        }

        return null;
    }

    /// <param name="Record">The record's position in the journal.</param>
    /// <param name="Highest">The highest sequence number that the record accepts or summarizes.</param>
    /// <param name="EventIds">The accepted events by sequence number. A tombstone has an empty id.</param>
    private sealed record Probe(long Record, long Highest, Dictionary<long, string> EventIds);
}
