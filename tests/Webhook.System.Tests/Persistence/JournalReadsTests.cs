using System.Net;
using System.Text;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Harness.Databases;
using Webhook.Messages;
using Webhook.Persistence;
using Webhook.Tests.Subscriptions.History;
using Webhook.Tests.Subscriptions.Retention;
using Xunit.Abstractions;

namespace Webhook.Tests.Persistence;

/// <summary>How many rows a node reads in a journal that belongs almost entirely to three busy subscriptions.</summary>
public sealed class JournalReadsTests(SharedPostgres postgres, ITestOutputHelper output) : IClassFixture<SharedPostgres>
{
    private const int RecordsOfEach = 20_000;
    private const int ExpiredEventsOfEach = 30;

    private const string Columns =
        "persistence_id, sequence_number, created, message, manifest, identifier, writer_uuid, deleted";

    private static readonly string[] Busy = ["busy-0", "busy-1", "busy-2"];

    /// <summary>Not the shared server, whose counters would include other tests.</summary>
    private static readonly Lazy<Task<MySqlServer>> MySql = TestRun.Share(() => MySqlServer.StartNewAsync());

    public static IEnumerable<object[]> Cases() =>
        from provider in DatabaseProvider.All
        from ids in new[] { 3, 3_000 }
        from hasFreshStatistics in new[] { true, false }
        select new object[] { provider, ids, hasFreshStatistics };

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Accepting_waking_and_sweeping_do_not_scan_the_journal(string provider, int ids, bool hasFreshStatistics)
    {
        await using var node = await StartAsync(provider);
        var database = node.Services.GetRequiredService<Database>();
        await GrowAsync(node, database, ids, hasFreshStatistics);
        var counter = new RowCounter(database);

        var accepting = await counter.CountAsync(async () =>
        {
            await SendToUnknownAsync(node, "nobody");
            await Task.WhenAll(Busy.Select(id => node.SendAsync(id, "new")));
        });
        await new SubscriptionListTable(database).UpsertAsync(
            [.. Busy.Select(id => new SubscriptionListRow(id, "example.com", nameof(Phase.Paused), 0, 0, null, 1, 1))]);
        await counter.FlushAsync();
        var overdue = node.Services.GetRequiredService<OverdueSearch>();
        var searching = await counter.CountAsync(() => overdue.PageAsync("", 100, DateTimeOffset.UtcNow, CancellationToken.None));
        var sweeping = await counter.CountAsync(() => LaterSweep.RunAsync(node, TimeSpan.FromDays(4)));
        var summaries = 0L;
        var scanning = await counter.CountAsync(async () => summaries = await database.ReadAsync(
            connection => connection.ExecuteAsync<long>("SELECT COUNT(*) FROM journal WHERE manifest = 'es1'")));

        output.WriteLine($"Rows read: accepting {accepting}, searching {searching}, sweeping {sweeping}, a scan {scanning}");
        Assert.Equal(Busy.Length, summaries);
        Assert.InRange(scanning, RecordsOfEach, long.MaxValue);
        Assert.InRange(accepting, 1, RecordsOfEach / 10);
        Assert.InRange(searching, 1, RecordsOfEach / 10);
        Assert.InRange(sweeping, 1, (RecordsOfEach / 5) + (4 * ids));
    }

    private async Task<ApiNode> StartAsync(string provider)
    {
        if (provider == DatabaseProvider.Sqlite)
        {
            return await ApiNode.StartAsync();
        }

        var database = provider == DatabaseProvider.PostgreSql
            ? await postgres.NewDatabaseAsync()
            : await (await MySql.Value).NewDatabaseAsync();
        return await ApiNode.StartAsync(
            $"--Webhook:Persistence:Provider={provider}", $"--Webhook:Persistence:ConnectionString={database.ConnectionString}");
    }

    /// <summary>Stale statistics and cached plans date from before the busy subscriptions' records were added.</summary>
    private static async Task GrowAsync(ApiNode node, Database database, int ids, bool hasFreshStatistics)
    {
        var (freezeStatistics, analyze) = database.Provider switch
        {
            DatabaseProvider.PostgreSql => ("ALTER TABLE journal SET (autovacuum_enabled = false)", "ANALYZE journal"),
            DatabaseProvider.MySql => ("ALTER TABLE journal STATS_AUTO_RECALC = 0", "ANALYZE TABLE journal"),
            _ => ("SELECT 1", "ANALYZE journal"),
        };
        await RunAsync(freezeStatistics);
        foreach (var id in Busy)
        {
            await WriteHistoryAsync(database, id);
        }

        // Copies of a recent record. Nothing wakes the quiet subscriptions, and snapshots cover the busy ones' copies.
        var copied = (2 * ExpiredEventsOfEach) + 2;
        var rest = $"j.created, j.message, j.manifest, j.identifier, j.writer_uuid, j.deleted "
            + $"FROM {Numbers()} CROSS JOIN journal j WHERE j.sequence_number = {copied}";
        await RunAsync(
            $"INSERT INTO journal ({Columns}) SELECT CONCAT('subscription-quiet-', n), 1, {rest} "
            + $"AND j.persistence_id = 'subscription-busy-0' AND n <= {ids - Busy.Length}");
        await RunAsync(analyze);
        // PostgreSQL caches a statement's plan after five executions.
        for (var i = 0; i < 8; i++)
        {
            await SendToUnknownAsync(node, $"nobody-{i}");
        }

        await RunAsync($"INSERT INTO journal ({Columns}) SELECT j.persistence_id, {copied} + n, {rest} ORDER BY n");
        if (hasFreshStatistics)
        {
            await RunAsync(analyze);
        }

        Task RunAsync(string statement) => database.Reserved.WriteAsync(async connection =>
        {
            await connection.ExecuteAsync(statement);
            if (database.Provider == DatabaseProvider.PostgreSql)
            {
                // Otherwise the session may report these reads seconds later, during a count.
                await connection.ExecuteAsync("SELECT pg_stat_force_next_flush()");
            }
        });
    }

    /// <summary>Writes events that the sweep will find expired, and leaves a gap for recent records. Nothing is POSTed.</summary>
    private static async Task WriteHistoryAsync(Database database, string id)
    {
        using var journal = new SimulatedJournal(database, id) { Now = DateTimeOffset.UtcNow };
        for (var i = 0; i < ExpiredEventsOfEach; i++)
        {
            journal.Deliver(journal.Accept(1));
        }

        journal.Now += TimeSpan.FromDays(2);
        journal.Write(new SubscriptionPaused(journal.Now));
        journal.SkipRecords(RecordsOfEach);
        await journal.SaveSnapshotAsync();
        journal.Accept(1);
        await journal.FlushAsync();
    }

    /// <summary>A table of the numbers <c>n</c> from 1 to <see cref="RecordsOfEach"/>, for any of the databases.</summary>
    private static string Numbers()
    {
        return $"(SELECT 1 + a.n + 100 * b.n AS n FROM {Below(100)} a CROSS JOIN {Below(RecordsOfEach / 100)} b) numbers";

        static string Below(int end) =>
            $"({string.Join(" UNION ALL ", Enumerable.Range(0, end).Select(n => $"SELECT {n} AS n"))})";
    }

    private static async Task SendToUnknownAsync(ApiNode node, string id)
    {
        var payload = Encoding.UTF8.GetString(LessonPayload.Render(Lessons.Sample(id, "new")));
        var (status, _) = await node.CallAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/events", payload, "new");
        Assert.Equal(HttpStatusCode.NotFound, status);
    }
}
