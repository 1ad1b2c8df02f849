using System.Text;
using LinqToDB.Data;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Persistence;
using Webhook.Tests.Subscriptions.History;

namespace Webhook.Tests.Subscriptions.Retention;

public sealed class SweptRecordTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_previous_owners_events_expire_without_a_summary()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        using var journal = new SimulatedJournal(database, "a");
        journal.Deliver(journal.Accept(1));
        journal.Create();
        journal.Deliver(journal.Accept(1));
        journal.Now += TimeSpan.FromDays(5);

        await journal.SweepAsync();

        var summarized = (await ReadAsync(database)).Where(row => JournalRecords.Summaries.Contains(row.Manifest))
            .SelectMany(row => RecordSummaries.From(row).Events);
        Assert.Equal(["e2"], summarized.Select(e => e.EventId));
    }

    [Fact]
    public async Task An_expired_payload_is_deleted_even_if_its_record_changes_during_the_sweep()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        using var journal = new SimulatedJournal(database, "a");
        journal.Deliver(journal.Accept(2)[0]);
        journal.Now += TimeSpan.FromDays(5);
        // The record's first two updates change no row, as when other deletions have rewritten it since it was read.
        await database.WriteAsync(connection => connection.ExecuteAsync(
            $"""
            CREATE TABLE conflicts (record INTEGER);
            CREATE TRIGGER conflicting BEFORE UPDATE ON journal
            WHEN OLD.sequence_number = {journal.Held[0].PayloadRecord} AND (SELECT COUNT(*) FROM conflicts) < 2
            BEGIN
                INSERT INTO conflicts VALUES (OLD.sequence_number);
                SELECT RAISE(IGNORE);
            END
            """));

        await journal.SweepAsync();

        var stored = string.Concat((await ReadAsync(database)).Select(row => Encoding.UTF8.GetString(row.Message)));
        Assert.DoesNotContain("learner-1", stored, StringComparison.Ordinal);
        Assert.Contains("learner-2", stored, StringComparison.Ordinal);
    }

    private static ValueTask<List<JournalRow>> ReadAsync(Database database) =>
        new JournalReader(database).ReadAsync(new("a", 1, long.MaxValue)).ToListAsync();
}
