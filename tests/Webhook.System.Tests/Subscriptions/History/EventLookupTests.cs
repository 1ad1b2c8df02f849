using LinqToDB;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.History;

public sealed class EventLookupTests : IDisposable
{
    private const string Id = "a";

    private readonly TempFolder _folder = new();
    private Database _database = null!;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    [Trait("Category", "Gate")]
    public async Task Every_event_is_found_by_number_and_by_id_until_it_expires(string provider)
    {
        using var journal = await OpenAsync(provider);
        journal.Deliver(journal.Accept(3));
        var late = journal.Accept(1)[0];
        journal.Now += TimeSpan.FromDays(4);
        await journal.SweepAsync();
        var queued = journal.Accept(2, late);
        for (var i = 0; i < 12; i++)
        {
            queued = journal.Accept(1 + (i % 3), queued);
        }

        journal.Deliver(queued);
        await journal.SweepAsync();
        for (var number = 1; number <= journal.State.LastNumber + 1; number++)
        {
            var expected = number >= 4 && number <= journal.State.LastNumber ? $"e{number} #{number}" : "";
            Assert.Equal((expected, expected), (await ReadAsync(journal, $"#{number}"), await ReadAsync(journal, $"e{number}")));
        }

        Assert.Equal("e4 #4, e7 #7, e9 #9, e20 #20", await ReadAsync(journal, "#4", "e7", "#9", "e20", "#2", "other"));

        var window = await new JournalReader(_database).GetWindowAsync(Id, new RecordRange(1, long.MaxValue), 3, descending: true, CancellationToken.None);
        Assert.Equal(journal.State.LastRecord - 2, window.First);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task An_old_event_is_shown_with_all_its_replays_without_reading_the_records_between_or_after()
    {
        using var journal = await OpenAsync(DatabaseProvider.Sqlite);
        var e = journal.Accept(1)[0];
        journal.Park(e);
        var before = Pad(journal, 3_000);
        journal.Replay(e);
        journal.Deliver(journal.Held);
        var between = Pad(journal, 3_000);
        journal.Replay(e);
        journal.Deliver(journal.Held);
        var lastDelivery = journal.State.LastRecord;
        var after = Pad(journal, 1_000);
        await journal.FlushAsync();
        foreach (var (first, last) in new[] { before, between, after })
        {
            // These records mention the event, and throw if they are read.
            await _database.WriteAsync(c => JournalReader.RecordsOf(c, Id).Where(r => r.SequenceNumber > first + 500 && r.SequenceNumber <= last)
                .Set(r => r.Manifest, JournalRecords.AttemptFailed).Set(r => r.Message, "\"e1\""u8.ToArray()).UpdateAsync());
        }

        var trail = await ReadTrailAsync(await LookupAsync(journal), "#1");
        Assert.Equal([Outcome.Refused, Outcome.Delivered, Outcome.Delivered], trail.Attempts.Select(a => a.Outcome));
        Assert.Equal(lastDelivery, trail.Delivery!.Value.Record);
        Assert.Equal("e1 #1", await ReadAsync(journal, "#1"));

        // A page of the list that ends at the first delivery omits it, because the event was replayed later.
        var start = SubscriptionViews.StartOf(journal.State);
        var page = await JournalReaders.History(new JournalReader(_database))
            .DeliveredAsync(Id, start, new EventFilter(EventFilter.Delivered), between.First, limit: 1, CancellationToken.None);
        Assert.Empty(page.Events);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_parked_event_that_an_older_node_replayed_is_shown_as_delivered()
    {
        using var journal = await OpenAsync(DatabaseProvider.Sqlite);
        var e = journal.Accept(1)[0];
        journal.Park(e);
        Pad(journal, 500);
        journal.Replay(e);
        journal.Deliver(journal.Held);
        Pad(journal, JournalReader.Window);
        await journal.FlushAsync();
        var lookup = await JournalReaders.LookupAsync(new JournalReader(_database), Id, new GenerationStart(1));
        Assert.NotNull((await ReadTrailAsync(lookup, "#1")).Delivery);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_late_delivery_by_an_older_node_is_found_by_number_after_its_acceptance_has_expired()
    {
        using var journal = await OpenAsync(DatabaseProvider.Sqlite);
        var late = journal.Accept(1);
        journal.Now += TimeSpan.FromDays(4);
        journal.Deliver(late);
        await journal.SweepAsync();
        Pad(journal, JournalReader.Window);
        await journal.FlushAsync();
        foreach (var upgradedAt in new long?[] { null, journal.State.LastRecord })
        {
            var start = new GenerationStart(1) { FollowUpsFrom = upgradedAt, Latest = journal.State.LastRecord };
            var lookup = await JournalReaders.LookupAsync(new JournalReader(_database), Id, start);
            Assert.False((await ReadTrailAsync(lookup, "#1")).Payload.IsEmpty);
        }
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_replay_that_is_recorded_during_a_lookup_is_shown()
    {
        using var journal = await OpenAsync(DatabaseProvider.Sqlite);
        var e = journal.Accept(1)[0];
        journal.Deliver(e);
        Pad(journal, 200);
        var lookup = await LookupAsync(journal);
        journal.Replay(e);
        journal.Deliver(journal.Held);
        await journal.FlushAsync();

        await lookup.CatchUpAsync(CancellationToken.None);

        Assert.Equal(2, (await ReadTrailAsync(lookup, "#1")).Attempts.Count);
    }

    [Fact]
    public async Task An_event_that_stays_queued_long_after_a_gap_is_shown_with_its_latest_attempt()
    {
        using var journal = await OpenAsync(DatabaseProvider.Sqlite);
        var e = journal.Accept(1)[0];
        var last = 5 * JournalReader.Window;
        for (var record = 2 * JournalReader.Window; record < last; record++)
        {
            journal.Store(record, CommitBarrier.Create(journal.Now));
        }

        var attempt = new AttemptRecord(e.EventId, e.PayloadRecord, journal.Now, 0, Outcome.Failed, 500, "", "", TimedOut: false);
        journal.Store(last, new AttemptFailed(attempt, FailureConsequence.None, null, journal.Now));
        await journal.FlushAsync();
        var start = SubscriptionViews.StartOf(journal.State) with { Latest = last };
        var lookup = await EventLookup.CreateAsync(new JournalReader(_database), Id, start, TimeSpan.MaxValue, default);

        var trail = await lookup.ReadTrailAsync(new(e.EventId, 1, e.PayloadRecord, e.PayloadRecord), isHeld: true, default);

        Assert.Single(trail!.Attempts);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Dropped_and_erased_events_are_hidden_before_their_payloads_are_deleted()
    {
        using var journal = await OpenAsync(DatabaseProvider.Sqlite);
        var events = journal.Accept(3);
        journal.Deliver(events);
        journal.Replay(events[0]);
        journal.Write(new EventDropped("e1", journal.Now));
        journal.Write(new EventsErased(["e2"], journal.Now));
        Assert.Equal("e3 #3", await ReadAsync(journal, "#1", "#2", "#3"));
        Assert.Equal("e3 #3", await ReadAsync(journal, "e1", "e2", "e3"));
        Assert.True((await ReadTrailAsync(await LookupAsync(journal), "#2")).Payload.IsEmpty);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Events_that_share_an_id_are_told_apart_by_number()
    {
        using var journal = await OpenAsync(DatabaseProvider.Sqlite);
        journal.Deliver(journal.Accept(1));
        journal.Write(new EventAccepted("e1", journal.Now, "{}"u8.ToArray()) { Number = 2 });
        journal.Deliver(journal.Held);
        Assert.Equal("e1 #2", await ReadAsync(journal, "e1"));
        Assert.Equal(1, Assert.Single((await ReadTrailAsync(await LookupAsync(journal), "#1")).Attempts).Number);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_previous_owners_events_are_not_found()
    {
        using var journal = await OpenAsync(DatabaseProvider.Sqlite);
        journal.Deliver(journal.Accept(1));
        journal.Create();
        journal.Deliver(journal.Accept(1));
        Assert.Equal("e2 #2", await ReadAsync(journal, "#1", "e1", "#2"));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_date_filter_skips_newer_records()
    {
        using var journal = await OpenAsync(DatabaseProvider.Sqlite);
        for (var hour = 0; hour < 300; hour++, journal.Now += TimeSpan.FromHours(1))
        {
            journal.Deliver(journal.Accept(1));
        }

        await journal.FlushAsync();
        var filter = new EventFilter(EventFilter.Delivered, "learner", DateTimeOffset.MinValue, SimulatedJournal.Start.AddHours(2));
        var page = await JournalReaders.History(new JournalReader(_database), maxScannedRecords: 1)
            .DeliveredAsync(Id, new GenerationStart(1), filter, null, 25, CancellationToken.None);
        Assert.Equal(["e2", "e1"], page.Events.Select(e => e.EventId));
    }

    private static RecordRange Pad(SimulatedJournal journal, int records)
    {
        for (var i = 0; i < records; i++)
        {
            journal.Write(CommitBarrier.Create(journal.Now));
        }

        return new RecordRange(journal.State.LastRecord - records + 1, journal.State.LastRecord);
    }

    private static async Task<EventTrail> ReadTrailAsync(EventLookup lookup, string reference) =>
        (await lookup.ReadTrailAsync((await lookup.FindAsync([reference], CancellationToken.None))[reference], isHeld: false, CancellationToken.None))!;

    private async Task<SimulatedJournal> OpenAsync(string provider)
    {
        _database = await AnyDatabase.OpenEmptyAsync(provider, _folder);
        await SchemaCreationService.CreateAsync(_database, CancellationToken.None);
        return new SimulatedJournal(_database, Id);
    }

    private async Task<EventLookup> LookupAsync(SimulatedJournal journal)
    {
        await journal.FlushAsync();
        var start = SubscriptionViews.StartOf(journal.State);
        return await JournalReaders.LookupAsync(new JournalReader(_database), Id, start);
    }

    /// <summary>The events that a replay of these references would queue.</summary>
    private async Task<string> ReadAsync(SimulatedJournal journal, params string[] references)
    {
        var lookup = await LookupAsync(journal);
        var found = await lookup.FindAsync(references, CancellationToken.None);
        var events = await lookup.ReadPayloadsAsync([.. found.Values.OrderBy(e => e.Number)], CancellationToken.None).ToListAsync();
        return string.Join(", ", events.Select(e => $"{e.EventId} #{e.Number}"));
    }
}
