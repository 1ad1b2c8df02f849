using Webhook.Cluster.Hosting;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Subscriptions.History;

[Trait("Category", "Gate")]
public sealed class LateResultsTests
{
    [Fact]
    public async Task Acceptance_dates_find_the_late_results_that_delivery_dates_leave_out()
    {
        using var folder = new TempFolder();
        var database = folder.OpenDatabase();
        await SchemaCreationService.CreateAsync(database, CancellationToken.None);
        using var journal = new SimulatedJournal(database, "a");
        journal.Create();
        var friday = journal.Accept(2);
        journal.Deliver(friday[0]);
        journal.Now += TimeSpan.FromDays(3);
        journal.Deliver(friday[1]);
        journal.Deliver(journal.Accept(1));
        await journal.FlushAsync();
        var day = new EventFilter(EventFilter.Delivered, null, SimulatedJournal.Start, SimulatedJournal.Start.AddDays(1));

        var byDelivery = await ListAsync(day);
        var byAcceptance = await ListAsync(day with { By = EventTime.Accepted });

        Assert.Equal([friday[0].EventId], byDelivery.Select(e => e.EventId));
        Assert.Equal([friday[1].EventId, friday[0].EventId], byAcceptance.Select(e => e.EventId));
        Assert.Equal([true, false], byAcceptance.Select(e => e.Delay is { Late: true }));

        journal.Replay(friday[0]);
        journal.Deliver(journal.Held);
        await journal.FlushAsync();

        var replayed = (await ListAsync(day with { By = EventTime.Accepted }))[0].Delay!;
        Assert.False(replayed.Late);
        Assert.StartsWith("Replayed", replayed.Summary, StringComparison.Ordinal);

        async Task<IReadOnlyList<EventView>> ListAsync(EventFilter filter)
        {
            var history = JournalReaders.History(new JournalReader(database));
            return (await history.DeliveredAsync("a", new GenerationStart(1), filter, null, 10, CancellationToken.None)).Events;
        }
    }

    [Fact]
    public async Task Acceptance_dates_find_a_late_result_whose_acceptance_record_has_expired()
    {
        using var folder = new TempFolder();
        var database = folder.OpenDatabase();
        await SchemaCreationService.CreateAsync(database, CancellationToken.None);
        using var journal = new SimulatedJournal(database, "a");
        journal.Deliver(journal.Accept(1));
        var late = journal.Accept(1)[0];
        journal.Now += TimeSpan.FromDays(4);
        journal.Deliver(late);
        await journal.SweepAsync();
        var reader = new JournalReader(database);
        Assert.Empty(await reader.RowsAsync("a", [late.PayloadRecord]));
        var day = new EventFilter(EventFilter.Delivered, Until: SimulatedJournal.Start.AddDays(1)) { By = EventTime.Accepted };

        var page = await JournalReaders.History(reader)
            .DeliveredAsync("a", SubscriptionViews.StartOf(journal.State), day, null, 10, CancellationToken.None);

        Assert.Equal([late.EventId], page.Events.Select(e => e.EventId));
    }

    [Fact]
    public async Task Acceptance_dates_skip_later_days_but_find_their_late_and_replayed_results()
    {
        using var folder = new TempFolder();
        var database = folder.OpenDatabase();
        await SchemaCreationService.CreateAsync(database, CancellationToken.None);
        using var journal = new SimulatedJournal(database, "a");
        var friday = journal.Accept(4);
        journal.Deliver(friday[0], friday[1]);
        PassHours(5);
        journal.Deliver(friday[2]);
        PassHours(100);
        journal.Deliver(friday[3]);
        journal.SkipRecords(2_000);
        PassHours(100);
        journal.Replay(friday[0]);
        PassHours(5);
        journal.Deliver(journal.Held);
        PassHours(100);
        await journal.FlushAsync();

        var reader = new JournalReader(database, pageSize: 4);
        // Only the record limit may end a page, however slow the machine is.
        var limiter = new SearchLimiter { Timeout = TimeSpan.MaxValue };
        var history = new EventHistory(reader, new ReplayCache(reader), limiter, maxScannedRecords: 50);
        var filter = new EventFilter(EventFilter.All, Until: SimulatedJournal.Start.AddMinutes(1)) { By = EventTime.Accepted };
        var start = SubscriptionViews.StartOf(journal.State);
        var first = await history.DeliveredAsync("a", start, filter, null, 1, CancellationToken.None);
        var rest = await history.DeliveredAsync("a", start, filter, first.Next, 10, CancellationToken.None);

        Assert.Equal(["e1", "e4", "e3", "e2"], first.Events.Concat(rest.Events).Select(e => e.EventId));
        Assert.Null(rest.Next);

        void PassHours(int hours)
        {
            for (var hour = 0; hour < hours; hour++)
            {
                journal.Now += TimeSpan.FromHours(1);
                journal.Deliver(journal.Accept(1));
            }
        }
    }

    [Fact]
    public async Task List_event_learner_search_and_statement_agree_on_lateness_before_and_after_sweeps()
    {
        using var folder = new TempFolder();
        var database = folder.OpenDatabase();
        await SchemaCreationService.CreateAsync(database, CancellationToken.None);
        using var journal = new SimulatedJournal(database, "a");
        var reader = new JournalReader(database);
        var history = JournalReaders.History(reader);
        var replayWaited = journal.Accept(1)[0];
        var replayWasParked = journal.Accept(1)[0];
        var waited = journal.Accept(1)[0];
        var wasParked = journal.Accept(1)[0];
        var lateAndReplayed = journal.Accept(1)[0];
        journal.Deliver(replayWaited, replayWasParked);
        journal.Park(wasParked);
        journal.Now += TimeSpan.FromHours(3);
        journal.Deliver(lateAndReplayed);
        journal.Now += TimeSpan.FromHours(12);
        journal.Replay(replayWaited);
        journal.Replay(lateAndReplayed);
        journal.Replay(replayWasParked);
        journal.Park(journal.State.Held.Find(replayWasParked.EventId)!);
        journal.Now = SimulatedJournal.Start.AddDays(3);
        journal.Replay(replayWasParked);
        journal.Replay(wasParked);
        journal.Deliver(journal.Held);
        var start = SubscriptionViews.StartOf(journal.State);
        long[] late = [waited.Number, wasParked.Number, lateAndReplayed.Number];

        // The first sweep deletes nothing, the second the first deliveries, and the third the first replays.
        for (var sweep = 0; sweep < 3; sweep++)
        {
            await journal.SweepAsync();
            var statement = await journal.ReadStatementAsync(SimulatedJournal.Start, journal.Now);
            foreach (var row in await ListAsync())
            {
                var line = statement.Single(line => line.Event.Number == row.Number).Event;
                Assert.Equal(late.Contains(row.Number), line.DeliveredAt - line.AcceptedAt >= DelayRules.MinDelay);
                Assert.Equal(late.Contains(row.Number), row.Delay?.Late);
                Assert.Equal(row.Delay, await OpenAsync(row));
                Assert.Equal(row.Delay, await SearchLearnerAsync(row));
            }

            journal.Now += TimeSpan.FromHours(12);
        }

        // Without the summary, no first delivery is known.
        await journal.DeleteRecordsAsync(1, start.Latest!.Value - 3);
        foreach (var row in await ListAsync())
        {
            Assert.Null(row.Delay?.Late);
            Assert.Equal(row.Delay, await OpenAsync(row));
            Assert.Equal(row.Delay, await SearchLearnerAsync(row));
        }

        async Task<IReadOnlyList<EventView>> ListAsync()
        {
            var page = await history.DeliveredAsync("a", start, new(EventFilter.All), null, 10, CancellationToken.None);
            Assert.Equal(5, page.Events.Count);
            return page.Events;
        }

        async Task<EventDelay?> OpenAsync(EventView row)
        {
            var lookup = await JournalReaders.LookupAsync(reader, "a", start);
            var location = (await lookup.FindAsync([row.EventId], CancellationToken.None))[row.EventId];
            var trail = (await lookup.ReadTrailAsync(location, isHeld: false, CancellationToken.None))!;
            Queueing[] unproven = trail.Unproven is { } queueing ? [queueing] : [];
            var earlier = await new EarlierOutcomeScan(reader, "a", start.Record).FindAsync(unproven, CancellationToken.None);
            return Summarize(trail, earlier.GetValueOrDefault(row.Number));
        }

        async Task<EventDelay?> SearchLearnerAsync(EventView row)
        {
            var trails = new LearnerTrails(new LearnerRecords(new LearnerKey(Email: null, Id: $"learner-{row.Number}")));
            var steps = new LearnerJournal(database, reader).ReadAsync("a", 0, trails, CancellationToken.None);
            await foreach (var step in steps.Where(step => step.Row is not null))
            {
                trails.Add(step.Row!);
            }

            return Summarize(Assert.Single(trails.Matches).Trail, earlier: null);
        }

        EventDelay? Summarize(EventTrail trail, EventSummary? earlier) =>
            DelayRules.Summarize(trail.GetTimeline(EventFilter.Delivered, completedAt: null, trail.At, journal.Now, earlier));
    }
}
