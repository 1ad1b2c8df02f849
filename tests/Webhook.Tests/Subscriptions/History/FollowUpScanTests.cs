using Webhook.Cluster.Hosting;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Tests.Subscriptions.History;

public sealed class FollowUpScanTests
{
    /// <summary>Every record from 2 to 9 erases an event, so the result shows which records were read.</summary>
    [Theory]
    [InlineData(1, 2L, 9L, "5 6")]
    [InlineData(6, 2L, 9L, "6")]
    [InlineData(1, 4L, 9L, "2 3 5 6")]
    [InlineData(1, 2L, 7L, "5 6 8 9")]
    [InlineData(1, null, 9L, "2 3 4 5 6 7 8 9")]
    [InlineData(3, 2L, null, "3 4 5 6 7 8 9")]
    public async Task Scan_reads_the_follow_ups_and_the_records_that_the_state_does_not_account_for(
        long from, long? trackedFrom, long? latest, string expected)
    {
        using var folder = new TempFolder();
        var database = folder.OpenDatabase();
        await SchemaCreationService.CreateAsync(database, CancellationToken.None);
        using var journal = new SimulatedJournal(database, "a");
        var records = Enumerable.Range(2, 8).ToList();
        records.ForEach(record => journal.Store(record, new EventsErased([$"e{record}"], journal.Now)));
        await journal.FlushAsync();
        var start = new GenerationStart(1) { FollowUps = [new RecordRange(5, 6)], FollowUpsFrom = trackedFrom, Latest = latest };

        var removed = await new FollowUpScan(new JournalReader(database), "a", start)
            .FindRemovedAsync(from, CancellationToken.None);

        Assert.Equal(expected, string.Join(' ', records.Where(record => removed.Contains($"e{record}", null, record: 1))));
    }

    [Fact]
    public void Any_record_of_a_former_generation_can_be_a_follow_up()
    {
        var now = SimulatedJournal.Start;
        var settings = new SubscriptionSettings("https://example.com/hook", null, 1, null, null, null);
        SubscriptionEvent[] records =
        [
            new SubscriptionCreated(1, settings, now), new EventsErased(["e1"], now), new SubscriptionCreated(2, settings, now),
            CommitBarrier.Create(now), new EventsErased(["e2"], now), CommitBarrier.Create(now),
        ];
        var start = SubscriptionViews.StartOf(records.Aggregate(SubscriptionState.Initial, SubscriptionRules.Apply));

        Assert.Equal([new RecordRange(1, 3), new RecordRange(5, 5)], FollowUpScan.GetRanges(start, new RecordRange(1, 6)));
        Assert.Equal([new RecordRange(2, 2)], FollowUpScan.GetRanges(start, new RecordRange(2, 2)));
    }
}
