using LinqToDB.Data;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.History;

public sealed class EarlierOutcomeScanTests
{
    [Fact]
    public async Task A_first_delivery_is_found_without_reading_the_backlog_before_the_event_or_the_records_after_it()
    {
        using var folder = new TempFolder();
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, folder);
        using var journal = new SimulatedJournal(database, "a");
        journal.Deliver(journal.Accept(1));
        var backlog = journal.Accept(1)[0];
        journal.Accept(1);
        journal.Now += TimeSpan.FromHours(1);
        var replayed = journal.Accept(1)[0];
        journal.Deliver(replayed);
        var deliveredAt = journal.Now;
        journal.Now += TimeSpan.FromHours(12);
        var later = journal.Accept(1)[0];
        journal.Replay(replayed);
        await journal.FlushAsync();
        // Reading either of these records would throw.
        var corrupted = 0;
        await database.WriteAsync(async connection => corrupted = await connection.ExecuteAsync(
            $"UPDATE journal SET message = x'00' WHERE sequence_number IN ({backlog.PayloadRecord}, {later.PayloadRecord})"));
        Assert.Equal(2, corrupted);

        var found = await new EarlierOutcomeScan(new JournalReader(database), "a", creationRecord: 1).FindAsync(
            [new Queueing(replayed.Number, replayed.AcceptedAt, journal.State.LastRecord)], CancellationToken.None);

        Assert.Equal(deliveredAt, found[replayed.Number].DeliveredAt);
    }

    [Fact]
    public async Task An_acceptance_is_found_in_a_summary_that_has_taken_the_place_of_its_record()
    {
        using var folder = new TempFolder();
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, folder);
        using var journal = new SimulatedJournal(database, "a");
        // More than a week after the subscription was created, so this record starts a summary.
        journal.Now += TimeSpan.FromDays(10);
        var late = journal.Accept(1)[0];
        journal.Now += TimeSpan.FromDays(5);
        journal.Deliver(late);
        await journal.SweepAsync();

        var found = await new EarlierOutcomeScan(new JournalReader(database), "a", creationRecord: 1).FindAsync(
            [new Queueing(late.Number, late.AcceptedAt, late.PayloadRecord)], CancellationToken.None);

        Assert.Equal((late.AcceptedAt, null), (found[late.Number].AcceptedAt, found[late.Number].Outcome));
    }
}
