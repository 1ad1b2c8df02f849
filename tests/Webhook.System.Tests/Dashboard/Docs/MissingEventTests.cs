using System.Data.Common;
using System.Globalization;
using Microsoft.Data.Sqlite;
using MySqlConnector;
using Npgsql;
using Webhook.Persistence;

namespace Webhook.Tests.Dashboard.Docs;

/// <summary>Runs the SQL that <c>docs/receiver-reference.md</c> provides for detecting missing events.</summary>
[Trait("Category", "Gate")]
public sealed class MissingEventTests(SharedNode shared, SharedPostgres postgres, SharedMariaDb mariaDb)
    : IClassFixture<SharedNode>, IClassFixture<SharedPostgres>, IClassFixture<SharedMariaDb>
{
    private const string Id = "forgetful-receiver";
    private const string Heading = "Check for missing events";

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task The_query_reports_every_gap_up_to_the_watermark_and_nothing_else(string provider)
    {
        await using DbConnection database = provider switch
        {
            DatabaseProvider.Sqlite => new SqliteConnection("Data Source=:memory:"),
            DatabaseProvider.PostgreSql => new NpgsqlConnection((await postgres.NewDatabaseAsync()).ConnectionString),
            _ => new MySqlConnection((await mariaDb.NewDatabaseAsync()).ConnectionString),
        };
        await CreateTableAsync(database);
        (string Loss, int Sent, (long First, long Last)[] Gaps)[] cases =
        [
            ("nothing sent", 0, []),
            ("nothing lost", 20, []),
            ("one event", 20, [(7, 7)]),
            ("the first events", 20, [(1, 2)]),
            ("the last events", 20, [(19, 20)]),
            ("all events", 20, [(1, 20)]),
            ("an early event of an import", 1_300, [(50, 50)]),
            ("a long outage", 1_120, [(11, 1_110)]),
            ("several gaps", 20, [(1, 1), (3, 5), (20, 20)]),
        ];
        foreach (var (loss, sent, gaps) in cases)
        {
            await StoreAsync(database, Enumerable.Range(1, sent).Where(n => !gaps.Any(gap => n >= gap.First && n <= gap.Last)).Select(n => ($"e{n}", (long)n)));
            Assert.Equal($"{loss}: {string.Join(' ', gaps)}", $"{loss}: {string.Join(' ', await FindGapsAsync(database, completeUntil: sent))}");
        }

        // Event 3 is still being retried, and number 2 is a duplicate of event 1.
        await StoreAsync(database, [("e1", 1), ("e1", 2), ("e4", 4)]);
        Assert.Empty(await FindGapsAsync(database, completeUntil: 2));

        await StoreAsync(database, [("e7", 7), ("e501", 501), ("e503", 503)]);
        Assert.Equal([(502, 502)], await FindGapsAsync(database, completeUntil: 503, accountedFor: 500));
    }

    [Fact]
    public async Task A_missing_event_can_be_found_by_its_sequence_number_and_replayed_with_that_number()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync(Id, endpoint.Url);
        for (var i = 1; i <= 6; i++)
        {
            await shared.Node.SendAsync(Id, $"event-{i}");
            await shared.Node.AwaitAsync(Id, view => view.GetProperty("delivered").GetInt32() == i, "it is delivered");
        }

        Assert.Equal([1, 2, 3, 4, 5, 6], endpoint.All.Select(r => Number(r, "webhook-sequence")));
        Assert.Equal([0, 1, 2, 3, 4, 5], endpoint.All.Select(r => Number(r, "webhook-complete-until")));

        // The last event is missing too, which only a test request's watermark reveals.
        var test = await shared.Node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{Id}/test");
        var latest = endpoint.All[^1];
        Assert.Equal((0, 6), (Number(latest, "webhook-sequence"), Number(latest, "webhook-complete-until")));
        Assert.Contains("\"webhook-complete-until\"", test.GetRawText(), StringComparison.Ordinal);
        await using var sqlite = new SqliteConnection("Data Source=:memory:");
        await CreateTableAsync(sqlite);
        await StoreAsync(
            sqlite,
            endpoint.All.Where(r => r.WebhookId is "event-1" or "event-2" or "event-4" or "event-5")
                .Select(r => (r.WebhookId, Number(r, "webhook-sequence"))));
        Assert.Equal([(3, 3), (6, 6)], await FindGapsAsync(sqlite, completeUntil: 6));

        var found = await shared.Node.GetAsync($"/v1/subscriptions/{Id}/events?state=all&search=%233");
        var lost = Assert.Single(found.GetProperty("events").EnumerateArray());
        Assert.Equal(("event-3", 3), (lost.GetProperty("event_id").GetString(), lost.GetProperty("number").GetInt32()));
        var detail = await shared.Node.GetAsync($"/v1/subscriptions/{Id}/events/event-3");
        Assert.All(
            new[] { "curl", "powershell" },
            command => Assert.Matches(
                "webhook-sequence\\W+3\\W.*\n?.*webhook-complete-until\\W+6\\W", detail.GetProperty(command).GetString()));

        await shared.Node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{Id}/replay", """{"events":["event-3"]}""");
        await endpoint.CountAsync(8);
        var again = endpoint.All[^1];
        Assert.Equal(("event-3", 3, 6), (again.WebhookId, Number(again, "webhook-sequence"), Number(again, "webhook-complete-until")));
    }

    private static async Task CreateTableAsync(DbConnection database)
    {
        await database.OpenAsync();
        await ExecuteAsync(database, GuideText.Samples(Heading)[0].Code);
    }

    /// <summary>Replaces all rows.</summary>
    private static Task StoreAsync(DbConnection database, IEnumerable<(string Id, long Number)> requests)
    {
        var rows = string.Join(", ", requests.Select(r => $"('{r.Id}', {r.Number}, NULL)"));
        return ExecuteAsync(database, "DELETE FROM events;" + (rows.Length == 0 ? "" : $"INSERT INTO events VALUES {rows};"));
    }

    private static async Task ExecuteAsync(DbConnection database, string sql)
    {
        await using var command = database.CreateCommand();
        command.CommandText = sql;
        await command.ExecuteNonQueryAsync();
    }

    private static async Task<List<(long First, long Last)>> FindGapsAsync(DbConnection database, long completeUntil, long accountedFor = 0)
    {
        await using var command = database.CreateCommand();
        command.CommandText = GuideText.Samples(Heading)[1].Code
            .Replace("0", $"{accountedFor}", StringComparison.Ordinal).Replace(":until", $"{completeUntil}", StringComparison.Ordinal);
        await using var rows = await command.ExecuteReaderAsync();
        var gaps = new List<(long, long)>();
        while (await rows.ReadAsync())
        {
            gaps.Add((rows.GetInt64(0), rows.GetInt64(1)));
        }

        gaps.Sort();
        return gaps;
    }

    private static long Number(Received request, string header) => long.Parse(request.Headers[header], CultureInfo.InvariantCulture);
}
