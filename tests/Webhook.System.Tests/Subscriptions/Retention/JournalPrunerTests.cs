using LinqToDB.Data;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Persistence;
using Webhook.Tests.Subscriptions.History;

namespace Webhook.Tests.Subscriptions.Retention;

[Trait("Category", "Gate")]
public sealed class JournalPrunerTests : IDisposable
{
    private const int Expired = 3_000;

    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;

    private readonly TempFolder _folder = new();
    private int _statements;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Retained_records_are_not_scanned()
    {
        var alone = await DeleteAsync("alone", staying: 1, tracksFollowUps: true);
        var busy = await DeleteAsync("busy", staying: 50_000, tracksFollowUps: true);
        Assert.Equal(alone, busy);
    }

    [Fact]
    public async Task Retained_records_of_an_older_version_are_scanned_once_regardless_of_how_many_expire()
    {
        var alone = await DeleteAsync("alone", staying: 1, tracksFollowUps: false);
        var busy = await DeleteAsync("busy", staying: 50_000, tracksFollowUps: false);
        // One scan takes eight windows of two statements. Scanning once per deleted page would take six times as many.
        Assert.InRange(busy - alone, 1, 16);
    }

    [Fact]
    public async Task Records_of_held_events_are_read_by_the_page()
    {
        const int Held = 1_000;
        var database = Database.Open(
            DatabaseProvider.Sqlite, $"Data Source={_folder.File}", () => Interlocked.Increment(ref _statements));
        await SchemaCreationService.CreateAsync(database, CancellationToken.None);
        using var journal = new SimulatedJournal(database, "a");
        for (var i = 0; i < Held; i++)
        {
            journal.Accept(1);
            journal.Deliver(journal.Accept(1));
        }

        await journal.FlushAsync();
        journal.Now += TimeSpan.FromDays(4);
        // The first sweep deletes the records between the held ones, and the second finds gaps there.
        for (var sweep = 0; sweep < 2; sweep++)
        {
            _statements = 0;
            await journal.SweepAsync();
            Assert.InRange(_statements, 1, Held / 8);
        }

        await using var connection = database.Connect();
        Assert.Equal(Held, await connection.ExecuteAsync<int>("SELECT COUNT(*) FROM journal WHERE manifest = 'ea4'"));
    }

    [Fact]
    public async Task Sweeps_keep_their_own_summaries_even_in_the_place_of_the_latest_record()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        using var journal = new SimulatedJournal(database, "a");
        journal.Deliver(journal.Accept(1));
        // More than a week later, so this record gets a summary of its own.
        journal.Now += TimeSpan.FromDays(10);
        journal.Write(new EventAccepted("e2", journal.Now, "{}"u8.ToArray()) { Number = 2, IsFiltered = true });

        foreach (var day in new[] { 14, 15, 89 })
        {
            journal.Now = SimulatedJournal.Start.AddDays(day);
            await journal.SweepAsync();

            var rows = await new JournalReader(database).ReadAsync(new("a", 1, long.MaxValue)).ToListAsync();
            Assert.Equal([1, journal.State.LastRecord], rows.Select(row => row.Record));
            Assert.All(rows, row => Assert.Contains(row.Manifest, JournalRecords.Summaries));
            var statement = await journal.ReadStatementAsync(SimulatedJournal.Start, journal.Now);
            Assert.Equal(["e1 delivered", "e2 filtered"], statement.Select(line => $"{line.Event.EventId} {line.State}"));
        }
    }

    /// <summary>Deletes <see cref="Expired"/> records of a subscription, and counts the statements.</summary>
    private async Task<int> DeleteAsync(string id, int staying, bool tracksFollowUps)
    {
        var database = Database.Open(DatabaseProvider.Sqlite, $"Data Source={_folder.File}", () => Interlocked.Increment(ref _statements));
        await DatabaseSchema.CreateAsync(database, []);
        await using var connection = database.Connect();
        await connection.ExecuteAsync(
            """
            INSERT INTO journal (persistence_id, sequence_number, created, message, manifest, identifier, writer_uuid, deleted)
            WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < @last)
            SELECT @id, n, CASE WHEN n <= @expired THEN 0 ELSE @now END, x'', 'sp1', 1, '', 0 FROM numbers
            """,
            new DataParameter("id", $"subscription-{id}"),
            new DataParameter("last", Expired + staying),
            new DataParameter("expired", Expired),
            new DataParameter("now", Now.UtcTicks));
        await connection.ExecuteAsync(
            "INSERT INTO snapshot (persistence_id, sequence_number, created, snapshot, manifest, serializer_id) VALUES (@id, @last, 0, x'', '', 1)",
            new DataParameter("id", $"subscription-{id}"),
            new DataParameter("last", Expired + staying));

        using var pruner = new JournalPruner(database, new DeliveryPolicy(TimeSpan.FromMinutes(5), 3, 10_000, TimeSpan.FromDays(3), AllowHttp: true));
        var start = new GenerationStart(0) { Latest = Expired + staying, FollowUpsFrom = tracksFollowUps ? 1 : null };
        _statements = 0;
        await pruner.RunAsync(new PayloadDeletion(id, Expired + staying, Now.AddDays(-1), [], EventQueue.None) { Start = start });
        Assert.Equal(
            staying,
            await connection.ExecuteAsync<int>(
                "SELECT COUNT(*) FROM journal WHERE persistence_id = @id", new DataParameter("id", $"subscription-{id}")));
        return _statements;
    }
}
