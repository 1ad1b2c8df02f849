using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using static Webhook.Cluster.Subscriptions.History.HistoryRecords;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>
/// Looks up individual events in the journal for one request. A lookup by sequence number costs about the same at any journal
/// size. A lookup by id reads backwards until the time limit.
/// </summary>
internal sealed class EventLookup
{
    /// <summary>The error detail for an event that is unknown or has expired.</summary>
    public const string NotFoundDetail =
        "No event with this id or sequence number was found. If it was discarded, or delivered before the retention period, its "
            + "payload has been deleted; check the delivery statement.";

    /// <summary>The reply if <see cref="StoppedEarly"/> is set and an event was not found.</summary>
    public static readonly CommandRejected Incomplete = new(
        CommandError.Conflict, CommandRejected.EventField,
        "The search reached its time limit before it got to the oldest events. Use the event's sequence number, such as #17, "
            + "instead of its id. To find the number, search the event list within a date range.");

    /// <summary>
    /// How far to follow a queued event past expired records, which may have recorded that it was parked. A full queue is
    /// delivered within this many records.
    /// </summary>
    private const int MaxWindowsAfterGap = 3;

    /// <summary>An event has up to two records, so this fills a page.</summary>
    private const int EventsPerQuery = 50;

    private static readonly string[] Drops = [JournalRecords.EventDropped, JournalRecords.EventsErased];
    private static readonly string[] Mentions =
        [.. JournalRecords.WithPersonalData.Except(JournalRecords.Summaries).Union(Drops)];

    private readonly JournalReader _journal;
    private readonly string _id;
    private readonly JournalScan _scan;
    private readonly EventNumberSearch _numbers;
    private readonly GenerationStart _start;
    private RecordRange _all;

    private EventLookup(JournalReader journal, string id, GenerationStart start, long latest, TimeSpan timeLimit)
    {
        (_journal, _id, _start, _all) = (journal, id, start, new RecordRange(start.Record, latest));
        _scan = new JournalScan(journal, id, timeLimit);
        _numbers = new EventNumberSearch(journal, _scan, id, _all);
    }

    public string SubscriptionId => _id;

    /// <summary>Whether the time limit left records unread. An event that was not found may then still exist.</summary>
    public bool StoppedEarly => _scan.StoppedEarly;

    /// <summary>Records that the search was not run, so that no event is reported as unknown.</summary>
    public void GiveUp() => _scan.StoppedEarly = true;

    public static async Task<EventLookup> CreateAsync(
        JournalReader journal, string id, GenerationStart start, TimeSpan timeLimit, CancellationToken cancellation) =>
        new(journal, id, start, (await journal.GetBoundsAsync(id, start.Record, cancellation)).Highest, timeLimit);

    /// <summary>Includes the deliveries and other outcomes that were recorded after this lookup was created.</summary>
    public async Task CatchUpAsync(CancellationToken cancellation) =>
        _all = _all with { Last = (await _journal.GetBoundsAsync(_id, _all.First, cancellation)).Highest };

    /// <summary>Maps each <see cref="EventReference"/> that was found to its event. Ids find no held events.</summary>
    public async Task<Dictionary<string, EventLocation>> FindAsync(
        IReadOnlyCollection<string> references, CancellationToken cancellation)
    {
        var found = new Dictionary<string, EventLocation>(StringComparer.Ordinal);
        var ids = references.Where(r => EventReference.ParseNumber(r) is null).ToHashSet(StringComparer.Ordinal);
        var numbers = references.Where(r => !ids.Contains(r)).ToLookup(r => EventReference.ParseNumber(r)!.Value);
        var expired = new HashSet<long>();
        foreach (var number in numbers.Select(group => group.Key))
        {
            if (await _numbers.FindAsync(number, cancellation) is { } accepted)
            {
                AddNumbered(accepted);
            }
            else
            {
                expired.Add(number);
            }
        }

        // The payload outlives its acceptance record if the event was replayed or delivered late.
        var digits = expired.Count == 1 ? Encoding.UTF8.GetBytes(expired.First().ToString(CultureInfo.InvariantCulture)) : null;
        await ScanAsync(FollowUpsFrom(_all.First), digits, expired, e => e.Number, AddNumbered, cancellation);
        await ScanAsync(
            [_all], ids.Count == 1 ? Quote(ids.First()) : null, ids, e => e.EventId, e => found[e.EventId] = e, cancellation);
        return found;

        void AddNumbered(EventLocation location)
        {
            foreach (var reference in numbers[location.Number])
            {
                found[reference] = location;
            }
        }
    }

    /// <summary>Returns the events with their payloads, except for those that have expired or were dropped or erased.</summary>
    public async IAsyncEnumerable<EventAccepted> ReadPayloadsAsync(
        IReadOnlyCollection<EventLocation> events, [EnumeratorCancellation] CancellationToken cancellation)
    {
        // Payloads are deleted shortly after a drop is recorded, so one may still be there.
        var dropped = new RemovedEvents();
        var oldest = events.Select(e => e.PayloadRecord).DefaultIfEmpty(long.MaxValue).Min();
        await foreach (var row in _scan.ReadBackwardsAsync(FollowUpsFrom(oldest), Drops, null, cancellation))
        {
            dropped.Add(row);
        }

        foreach (var chunk in events.Chunk(EventsPerQuery))
        {
            var numbers = chunk.SelectMany(e => new[] { e.Record, e.PayloadRecord }).Distinct().ToList();
            var records = (await _journal.RowsAsync(_id, numbers, cancellation))
                .Where(r => Mentions.Contains(r.Manifest))
                .ToDictionary(r => r.Record, ReadParts);
            foreach (var e in chunk)
            {
                var stored = FindPayload(records.GetValueOrDefault(e.PayloadRecord, []), e.EventId)
                    ?? FindPayload(records.GetValueOrDefault(e.Record, []), e.EventId);
                if (stored is not null && !dropped.Contains(e.EventId, stored.At, e.PayloadRecord))
                {
                    yield return stored with { Number = e.Number };
                }
            }
        }
    }

    /// <summary>Returns an event's drop within the retention period; null if there is none, or an erasure followed.</summary>
    public async Task<EventDropped?> FindDropAsync(string eventId, CancellationToken cancellation) =>
        await _scan.ReadBackwardsAsync(FollowUpsFrom(_all.First), Drops, Quote(eventId), cancellation)
            .Select(row => ReadParts(row)[0])
            .Where(part => RemovedEvents.KeysIn(part).Any(key => key.EventId == eventId))
            .FirstOrDefaultAsync(cancellation)
            as EventDropped;

    /// <summary>Reads an event's payload and attempts, including those of its replays. Null if no record has them.</summary>
    public async Task<EventTrail?> ReadTrailAsync(EventLocation location, bool isHeld, CancellationToken cancellation)
    {
        var accepted = location.Number > 0 ? await _numbers.FindAsync(location.Number, cancellation) : null;
        var from = accepted?.Record ?? (location.IsAcceptance ? location.Record : _all.First);
        RecordRange[] known =
        [
            new(from, from), new(location.PayloadRecord, location.PayloadRecord), new(location.Record, location.Record),
        ];
        var trail = await FollowAsync(location, from, [.. FollowUpsFrom(from), .. known], cancellation);
        // An event that left the queue without an outcome may have been queued for longer than it was followed past a gap.
        return isHeld || trail?.Outcome is not null || StoppedEarly
            ? trail
            : await FollowAsync(location, from, [_all], cancellation);
    }

    /// <summary>Records contain an event id as a JSON string, and ids have no characters that JSON escapes.</summary>
    private static byte[] Quote(string eventId) => Encoding.UTF8.GetBytes($"\"{eventId}\"");

    private static IEnumerable<EventLocation> LocationsIn(JournalRow row) =>
        ReadParts(row).Reverse().SelectMany(part => part switch
        {
            EventAccepted { IsFiltered: true, Payload.IsEmpty: false } e =>
                [new EventLocation(e.EventId, e.Number, row.Record, row.Record) { IsAcceptance = true }],
            EventsDelivered e => e.Deliveries.Reverse().Select(d =>
                new EventLocation(d.Attempt.EventId, d.Attempt.Number, d.Attempt.PayloadRecord, row.Record)),
            DeliveredEventReplayed e => [new EventLocation(e.EventId, e.Number, row.Record, row.Record)],
            SubscriptionCreated or SubscriptionRecreated or SettingsChanged or SubscriptionCancelled or SubscriptionPaused
                or SubscriptionResumed or CustomerPauseBegan or CustomerPauseEnded or EventAccepted or EventsAccepted
                or EventRefused or TransformationFailed or AttemptFailed or ParkedEventReplayed or EventDropped or EventsErased
                or EventsNumbered or EventsSummarized or OperatorsNotified => [],
        });

    private List<RecordRange> FollowUpsFrom(long record) =>
        FollowUpScan.GetRanges(_start, _all with { First = Math.Max(record, _all.First) });

    /// <summary>Finds the newest outcome or replay for each key in <paramref name="missing"/>, and removes that key.</summary>
    private async Task ScanAsync<TKey>(
        IEnumerable<RecordRange> ranges, byte[]? bytes, HashSet<TKey> missing, Func<EventLocation, TKey> key,
        Action<EventLocation> found, CancellationToken cancellation)
    {
        if (missing.Count == 0)
        {
            return;
        }

        string[] manifests = [.. WithOutcomes, JournalRecords.NumberedEventReplayed];
        await foreach (var row in _scan.ReadBackwardsAsync(ranges, manifests, bytes, cancellation))
        {
            foreach (var location in LocationsIn(row).Where(location => missing.Remove(key(location))))
            {
                found(location);
            }

            if (missing.Count == 0)
            {
                return;
            }
        }
    }

    /// <summary>Reads every record while the event is queued, and otherwise only those in <paramref name="ranges"/>.</summary>
    private async Task<EventTrail?> FollowAsync(
        EventLocation location, long from, List<RecordRange> ranges, CancellationToken cancellation)
    {
        var (trails, isQueued) = (new EventTrails(keepsPayloads: true), false);
        var bytes = Quote(location.EventId);
        var unread = new PriorityQueue<RecordRange, long>(ranges.Select(r => (r, r.First)));
        while (unread.TryDequeue(out var range, out _))
        {
            var rest = range with { First = Math.Max(from, range.First) };
            await foreach (var window in _scan.WindowsAsync(rest, descending: false, cancellation))
            {
                // The event was queued at its payload record, even if that record has expired.
                isQueued |= location.PayloadRecord >= window.First && location.PayloadRecord <= window.Last;
                await ReadAsync(window);
            }

            var windowsAfterGap = 0;
            if (isQueued && !StoppedEarly)
            {
                await foreach (var window in _scan.WindowsAsync(_all with { First = from }, descending: false, cancellation))
                {
                    await ReadAsync(window);
                    windowsAfterGap += windowsAfterGap > 0 || window.Last - window.First >= JournalReader.Window ? 1 : 0;
                    if (isQueued && windowsAfterGap > MaxWindowsAfterGap + 1)
                    {
                        // If the event is still queued after all, its latest attempts are among the newest records.
                        var newest = _all with { First = _all.Last - JournalReader.Window + 1 };
                        unread.Enqueue(newest, newest.First);
                        isQueued = false;
                    }

                    if (!isQueued)
                    {
                        break;
                    }
                }
            }
        }

        return trails.Find(location.EventId, location.Number);

        async Task ReadAsync(RecordRange window)
        {
            var query = new JournalQuery(_id, window.First, window.Last, Mentions) { Containing = bytes };
            await foreach (var row in _journal.ReadAsync(query, cancellation))
            {
                foreach (var entry in HistoryEntry.In(row).Where(entry => entry.EventId == location.EventId))
                {
                    if (trails.Add(entry, row.Record) is not null && entry.Place is { } place)
                    {
                        isQueued = place == EventPlace.Queue;
                    }
                }
            }

            from = window.Last + 1;
        }
    }
}

/// <summary>Where an event is in the journal.</summary>
/// <param name="EventId">The event id.</param>
/// <param name="Number">The event's sequence number; 0 if unknown.</param>
/// <param name="PayloadRecord">The record that queued the event, which may have expired.</param>
/// <param name="Record">The record in which the event was found.</param>
internal sealed record EventLocation(string EventId, long Number, long PayloadRecord, long Record)
{
    /// <summary>Whether <see cref="Record"/> is known to be the event's first record.</summary>
    public bool IsAcceptance { get; init; }
}
