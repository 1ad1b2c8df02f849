using LinqToDB.Data;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.History;

/// <summary>
/// History of events that share records: event 2 was accepted in the record of event 1's delivery, events 3 and 4 in the record of
/// event 2's delivery, and events 5 and 6 in a separate record.
/// </summary>
public sealed class EventHistoryTests : IAsyncLifetime, IDisposable
{
    private static readonly DateTimeOffset At = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    private static readonly EventFilter Everything = new(EventFilter.Delivered);

    private readonly TempFolder _folder = new();
    private readonly SearchLimiter _limiter = new();
    private Database _database = null!;
    private JournalReader _journal = null!;
    private EventHistory _history = null!;

    private PastEvents Past => JournalReaders.Past(_journal);

    public async Task InitializeAsync()
    {
        _database = _folder.OpenDatabase();
        await SchemaCreationService.CreateAsync(_database, CancellationToken.None);
        await WriteAsync(
            "a",
            from: 1,
            new EventAccepted("event-1", At, "1"u8.ToArray()),
            new EventsAccepted(Delivered("event-1", 1, second: 1), [new EventAccepted("event-2", At.AddSeconds(2), "2"u8.ToArray())]),
            new EventsAccepted(Delivered("event-2", 2, second: 3), [Accepted("event-3", second: 4), Accepted("event-4", second: 4)]),
            Delivered("event-4", 3, second: 5),
            new EventsAccepted(null, [Accepted("event-5", second: 6), Accepted("event-6", second: 6)]),
            Delivered("event-6", 5, second: 7),
            // Event 7 was parked and replayed, and its acceptance record has expired. Event 8 was delivered, replayed and dropped.
            new ParkedEventReplayed("event-7", At.AddSeconds(8), "7"u8.ToArray()),
            Delivered("event-7", 7, second: 9),
            Accepted("event-8", second: 10),
            Delivered("event-8", 9, second: 11),
            new DeliveredEventReplayed("event-8", At.AddSeconds(12), "8"u8.ToArray()),
            new EventDropped("event-8", At.AddSeconds(13)),
            // Its POST was in flight during the drop, and succeeded.
            Delivered("event-8", 11, second: 14),
            // Event 9 was dropped, and its id was then reused.
            new EventAccepted("event-9", At.AddSeconds(15), "8"u8.ToArray()),
            new EventDropped("event-9", At.AddSeconds(16)),
            Accepted("event-9", second: 17),
            Delivered("event-9", 16, second: 18),
            // Event 10 was delivered so late that its acceptance record has expired.
            new EventsDelivered(
                [
                    Delivered("event-10", 1, second: 19).Deliveries[0] with
                    {
                        Late = new LatePayload(At.AddDays(-4), "10"u8.ToArray())
                    }
                ],
                At.AddSeconds(19)));
        _journal = new JournalReader(_database);
        _history = new EventHistory(_journal, new ReplayCache(_journal), _limiter);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Delivered_events_are_listed_page_by_page()
    {
        var newest = await _history.DeliveredAsync("a", new GenerationStart(1), Everything, null, limit: 1, CancellationToken.None);
        Assert.Equal(["event-10"], newest.Events.Select(e => e.EventId));
        var rest = await _history.DeliveredAsync("a", new GenerationStart(1), Everything, newest.Next, limit: 10, CancellationToken.None);
        Assert.Equal(["event-9", "event-8", "event-7", "event-6", "event-4", "event-2", "event-1"], rest.Events.Select(e => e.EventId));
        Assert.Null(rest.Next);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Replayed_event_is_listed_once_by_its_latest_delivery_with_its_original_acceptance_time(bool isOtherNodeForEachPage)
    {
        await WriteAsync(
            "b",
            from: 1,
            new EventsAccepted(
                null,
                [
                    Accepted("event-1", second: 0),
                    Accepted("event-2", second: 0),
                    Accepted("event-3", second: 0),
                    Accepted("event-4", second: 0)
                ]),
            Delivered("event-1", 1, second: 1),
            Delivered("event-2", 1, second: 2),
            Delivered("event-3", 1, second: 3),
            Delivered("event-4", 1, second: 4),
            new DeliveredEventReplayed("event-1", At.AddSeconds(5), "1"u8.ToArray()) { AcceptedAt = At },
            Delivered("event-1", 6, second: 6),
            // Version 0.3.0 did not store the acceptance time.
            new DeliveredEventReplayed("event-2", At.AddSeconds(7), "2"u8.ToArray()),
            Delivered("event-2", 8, second: 8),
            // Its learner was erased.
            new DeliveredEventReplayed("event-3", At.AddSeconds(9), ReadOnlyMemory<byte>.Empty) { AcceptedAt = At },
            Delivered("event-3", 10, second: 10),
            // This event is still queued.
            new DeliveredEventReplayed("event-4", At.AddSeconds(11), "4"u8.ToArray()) { AcceptedAt = At });
        Assert.Equal(["event-3 - +10", "event-2 - +8", "event-1 +0 +6"], await ListAsync(Everything));
        Assert.Equal(
            ["event-4 +0 +4", "event-3 +0 +3", "event-2 +0 +2", "event-1 +0 +1"],
            await ListAsync(Everything with { Until = At.AddSeconds(5) }));
        Assert.Equal(
            ["event-2 - +8", "event-1 +0 +6", "event-4 +0 +4", "event-3 +0 +3"],
            await ListAsync(Everything with { Until = At.AddSeconds(9) }));
        Assert.Equal(["event-1 +0 +6"], await ListAsync(Everything with { Search = "event-1" }));

        await WriteAsync(
            "b",
            from: 13,
            Delivered("event-4", 12, second: 12),
            new DeliveredEventReplayed("event-1", At.AddSeconds(13), "1"u8.ToArray()) { AcceptedAt = At });
        Assert.Equal(["event-4 +0 +12", "event-3 - +10", "event-2 - +8"], await ListAsync(Everything));

        async Task<List<string>> ListAsync(EventFilter filter)
        {
            List<string> listed = [];
            for (long? before = long.MaxValue; before is not null;)
            {
                var history = isOtherNodeForEachPage ? JournalReaders.History(_journal) : _history;
                var page = await history.DeliveredAsync("b", new GenerationStart(1), filter, before, limit: 1, CancellationToken.None);
                listed.AddRange(page.Events.Select(e => $"{e.EventId} {Second(e.AcceptedAt)} {Second(e.DeliveredAt)}"));
                before = page.Next;
            }

            return listed;
        }

        static string Second(DateTimeOffset? time) => time is null ? "-" : $"+{(time.Value - At).TotalSeconds}";
    }

    [Fact]
    public async Task Search_that_hits_its_limit_reports_how_far_it_got_and_resumes_there()
    {
        var history = JournalReaders.History(_journal, maxScannedRecords: 1);
        var page = await history.DeliveredAsync(
            "a", new GenerationStart(1), Everything with { Until = At.AddSeconds(2) }, null, limit: 1, CancellationToken.None);
        Assert.Equal((0, At.AddSeconds(19)), (page.Events.Count, page.SearchedBackTo));
        for (var pages = 1; page.Events.Count == 0; pages++)
        {
            Assert.InRange(pages, 1, 12);
            page = await history.DeliveredAsync(
                "a", new GenerationStart(1), Everything with { Until = At.AddSeconds(2) }, page.Next, limit: 1,
                CancellationToken.None);
        }

        Assert.Equal("event-1", Assert.Single(page.Events).EventId);
    }

    [Theory]
    [InlineData("event-1", "1")]
    [InlineData("event-2", "2")]
    [InlineData("event-4", "4")]
    [InlineData("event-6", "6")]
    [InlineData("event-7", "7")]
    [InlineData("event-9", "9")]
    [InlineData("event-10", "10")]
    public async Task Each_event_is_found_with_its_own_payload(string eventId, string payload)
    {
        var found = await Past.DeliveredByIdAsync("a", new Dictionary<string, long> { [eventId] = 1 }, default).SingleAsync();
        Assert.Equal((eventId, payload), (found.EventId, System.Text.Encoding.UTF8.GetString(found.Payload.Span)));
    }

    [Fact]
    public async Task Time_range_contains_the_events_delivered_in_it()
    {
        var all = await Past.ReplayableAsync("a", new(1), new(At, At.AddMinutes(1)), _ => false, default)
            .Select(e => e.Event.EventId).ToListAsync();
        Assert.Equal(["event-1", "event-2", "event-4", "event-6", "event-7", "event-9", "event-10"], all);
        var first = await Past.ReplayableAsync("a", new(1), new(At, At.AddSeconds(2)), _ => false, default)
            .Select(e => e.Event.EventId).ToListAsync();
        Assert.Equal(["event-1"], first);
    }

    [Theory]
    [InlineData("event-1", 1, 0, 1)]
    [InlineData("event-2", 2, 2, 3)]
    [InlineData("event-4", 3, 4, 5)]
    [InlineData("event-6", 5, 6, 7)]
    [InlineData("event-7", 1, 8, 9)]
    [InlineData("event-9", 14, 17, 18)]
    public async Task Event_details_include_acceptance_and_delivery_times(string eventId, long payloadRecord, int acceptedSecond, int deliveredSecond)
    {
        var trail = await ReadTrailAsync(eventId, payloadRecord);
        Assert.Equal((At.AddSeconds(acceptedSecond), At.AddSeconds(deliveredSecond)), (trail.At, trail.Delivery!.Value.Attempt.EndedAt));
        Assert.Equal(eventId, Assert.Single(trail.Attempts).EventId);
    }

    [Fact]
    public async Task Dropped_event_is_neither_shown_nor_replayed_even_if_it_was_delivered_earlier()
    {
        var dropped = await new FollowUpScan(_journal, "a", new GenerationStart(1)).FindRemovedAsync(1, CancellationToken.None);
        Assert.Equal(
            [0, 0, 0, 0, 0, 0, 0, 11, 14],
            Enumerable.Range(1, 9)
                .Select(e => Enumerable.Range(1, 20).Count(record => dropped.Contains($"event-{e}", null, record))));
        var records = new Dictionary<string, long> { ["event-8"] = 1 };
        Assert.Empty(await Past.DeliveredByIdAsync("a", records, CancellationToken.None).ToListAsync());
        Assert.True((await ReadTrailAsync("event-8", 1)).Payload.IsEmpty);
    }

    [Fact]
    public async Task An_erased_filtered_event_is_not_replayed_even_before_its_payload_is_deleted()
    {
        await WriteAsync(
            "b",
            from: 1,
            Accepted("event-1", second: 0) with { Number = 1, IsFiltered = true },
            Accepted("event-2", second: 1) with { Number = 2, IsFiltered = true },
            new EventsErased([], At.AddSeconds(2)) { Events = [new("event-1", At)] });

        var replayable = await Past.ReplayableAsync("b", new(1), new(At, At.AddMinutes(1)), _ => false, default)
            .ToListAsync();

        Assert.Equal("event-2", Assert.Single(replayable).Event.EventId);
    }

    [Fact]
    public async Task Filtered_events_are_listed_and_replayed_without_reading_deliveries()
    {
        await WriteAsync(
            "b",
            from: 1,
            Accepted("event-1", second: 0) with { Number = 1, IsFiltered = true },
            Accepted("event-2", second: 1) with { Number = 2 },
            Delivered("event-2", 2, second: 2),
            new EventsAccepted(null, [Accepted("event-3", second: 3) with { Number = 3, IsFiltered = true }]),
            Delivered("event-2", 2, second: 4));
        await using var connection = _database.Connect();
        await connection.ExecuteAsync("UPDATE journal SET message = x'00' WHERE manifest = 'ed1'");
        var filter = new EventFilter(EventFilter.Filtered);
        var range = new ReplayRange(At, At.AddMinutes(1), OnlyFiltered: true);

        var newest = await _history.DeliveredAsync("b", new(1), filter, null, limit: 1, default);
        var rest = await _history.DeliveredAsync("b", new(1), filter, newest.Next, limit: 10, default);
        var replayable = await Past.ReplayableAsync("b", new(1), range, _ => false, default).ToListAsync();

        Assert.Equal(["event-3", "event-1"], newest.Events.Concat(rest.Events).Select(e => e.EventId));
        Assert.Null(rest.Next);
        Assert.Equal(["event-1", "event-3"], replayable.Select(e => e.Event.EventId));
    }

    [Fact]
    public async Task A_search_for_a_filtered_event_continues_after_its_time_limit()
    {
        await WriteAsync("b", from: 1, Accepted("event-1", second: 0) with { IsFiltered = true });
        await using var connection = _database.Connect();
        await connection.ExecuteAsync(
            """
            WITH RECURSIVE later(number) AS (SELECT 2 UNION ALL SELECT number + 1 FROM later WHERE number < 60000)
            INSERT INTO journal (persistence_id, sequence_number, created, message, manifest, identifier, writer_uuid, deleted)
            SELECT 'subscription-b', number, @created, x'00', 'ed1', 1, '', 0 FROM later
            """,
            new DataParameter("created", At.UtcTicks));
        _limiter.Timeout = TimeSpan.Zero;
        var filter = new EventFilter(EventFilter.Filtered);

        var first = await _history.DeliveredAsync("b", new(1), filter, null, limit: 10, default);
        var rest = await _history.DeliveredAsync("b", new(1), filter, first.Next, limit: 10, default);

        Assert.Empty(first.Events);
        Assert.Equal(At, first.SearchedBackTo);
        Assert.Equal("event-1", Assert.Single(rest.Events).EventId);
    }

    private async Task<EventTrail> ReadTrailAsync(string eventId, long payloadRecord)
    {
        var lookup = await JournalReaders.LookupAsync(_journal, "a", new GenerationStart(1));
        return (await lookup.ReadTrailAsync(new EventLocation(eventId, 0, payloadRecord, payloadRecord), isHeld: false, CancellationToken.None))!;
    }

    private static EventAccepted Accepted(string eventId, int second) => new(eventId, At.AddSeconds(second), System.Text.Encoding.UTF8.GetBytes(eventId[^1..]));

    private static EventsDelivered Delivered(string eventId, long payloadRecord, int second) =>
        new(
            [
                new EventDelivered(
                    new AttemptRecord(
                        eventId, payloadRecord, At.AddSeconds(second), 0, Outcome.Delivered, 200, null, null, false),
                    false)
            ],
            At.AddSeconds(second));

    private async Task WriteAsync(string subscriptionId, long from, params SubscriptionEvent[] records)
    {
        await using var connection = _database.Connect();
        for (var i = 0; i < records.Length; i++)
        {
            await connection.ExecuteAsync(
                """
                INSERT INTO journal (persistence_id, sequence_number, created, message, manifest, identifier, writer_uuid, deleted)
                VALUES (@id, @number, @created, @message, @manifest, 1, '', 0)
                """,
                new DataParameter("id", $"subscription-{subscriptionId}"),
                new DataParameter("number", from + i),
                new DataParameter("created", records[i].At.UtcTicks),
                new DataParameter("message", JournalRecords.Table.Write(records[i])),
                new DataParameter("manifest", JournalRecords.Table.ManifestOf(records[i])));
        }
    }
}
