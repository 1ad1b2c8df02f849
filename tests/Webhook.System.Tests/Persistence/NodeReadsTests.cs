using System.Globalization;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Sweeps;
using Webhook.Domain;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Persistence;
using Xunit.Abstractions;

namespace Webhook.Tests.Persistence;

/// <summary>Counts all that a node reads from its start to its shutdown, so that a new job or statement is covered too.</summary>
public sealed class NodeReadsTests(ITestOutputHelper output)
{
    /// <summary>Sizes are multiples of twelve, which gives each customer twelve summaries, whatever its size.</summary>
    private const int SmallCustomerEvents = 24;
    private const int OtherCustomerEvents = 600;

    private static readonly string SmallCustomer = EventIds.Subscription(1);

    /// <summary>Not the shared server, whose counters would include other tests.</summary>
    private static readonly Lazy<Task<MySqlServer>> MySql = TestRun.Share(() => MySqlServer.StartNewAsync());

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [Trait("Category", "Gate")]
    public async Task Jobs_and_everyday_requests_read_no_more_when_other_customers_grow(string provider)
    {
        var before = await CountReadsAsync(provider, OtherCustomerEvents);
        var after = await CountReadsAsync(provider, 10 * OtherCustomerEvents);

        // Heartbeats and gauges read more during a slower run. One pass over one other customer would add twice this margin.
        Assert.InRange(after, 1, before + (9 * OtherCustomerEvents));
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.MySql)]
    public Task Reads_do_not_grow_on_the_other_databases_either(string provider) =>
        Jobs_and_everyday_requests_read_no_more_when_other_customers_grow(provider);

    [Theory]
    [InlineData(DatabaseProvider.Sqlite, false)]
    [InlineData(DatabaseProvider.PostgreSql, false)]
    [InlineData(DatabaseProvider.PostgreSql, true)]
    [InlineData(DatabaseProvider.MySql, false)]
    public async Task Outdated_list_update_does_not_scan_the_journal(string provider, bool hasDefaultCollation)
    {
        using var folder = new TempFolder();
        var database = await SeedAsync(await CreateDatabaseAsync(provider, folder), OtherCustomerEvents);
        if (hasDefaultCollation)
        {
            // A journal that an early version created keeps the database's collation.
            await database.RunAsync("ALTER TABLE journal ALTER persistence_id TYPE text COLLATE \"default\"", default);
        }

        var table = new SubscriptionListTable(database);
        var outdated = new SubscriptionListRow(EventIds.Subscription(0), "example.com", nameof(Phase.Idle), 0, 0, null, 1, 1);
        var counter = new RowCounter(database);
        await counter.FlushAsync();

        var rows = await counter.CountAsync(() => table.UpsertAsync([outdated]));

        // Fewer than the customer's records. MySQL counts about 450 rows for showing its counters.
        Assert.InRange(rows, 1, 2 * OtherCustomerEvents);
    }

    private async Task<long> CountReadsAsync(string provider, int otherCustomerEvents)
    {
        using var folder = new TempFolder();
        var target = await CreateDatabaseAsync(provider, folder);
        // Creates the encryption key. A node that finds no key searches the whole SQLite file for secrets.
        await (await StartNodeAsync(target)).DisposeAsync();
        var database = await SeedAsync(target, otherCustomerEvents);
        var counter = new RowCounter(database);
        await counter.FlushAsync();

        var rows = await counter.CountAsync(async () =>
        {
            await using var node = await StartNodeAsync(target);
            await MakeEverydayRequestsAsync(node);
            await RunJobsAsync(node, database);
        });

        output.WriteLine($"Rows read with {otherCustomerEvents} events for each other customer: {rows}");
        return rows;
    }

    /// <summary>The mail settings only start the email job. No customer has a contact, so nothing is sent.</summary>
    private static Task<ApiNode> StartNodeAsync(NodeDatabase database) => ApiNode.StartAsync(
        $"--Webhook:Persistence:Provider={database.Provider}",
        $"--Webhook:Persistence:ConnectionString={database.ConnectionString}",
        "--Webhook:Http:PublicUrl=https://webhooks.example.com", "--Webhook:Mail:From=webhooks@example.com",
        "--Webhook:Mail:Host=127.0.0.1", $"--Webhook:Mail:Port={Ports.Free()}");

    private static async Task MakeEverydayRequestsAsync(ApiNode node)
    {
        var path = $"/v1/subscriptions/{SmallCustomer}";
        await node.OkAsync(HttpMethod.Post, $"{path}/pause");
        await node.SendAsync(SmallCustomer, "new");
        var yesterday = DateTime.UtcNow.AddDays(-1).ToString("O", CultureInfo.InvariantCulture);
        string[] routes =
        [
            "/v1/subscriptions", path, $"{path}/events", $"{path}/events?state=delivered", $"{path}/events/new",
            $"{path}/attempts", $"{path}/attempts?failed=true", $"{path}/rejections", $"{path}/statement?since={yesterday}",
            "/v1/cluster", "/metrics",
        ];
        foreach (var route in routes)
        {
            using var response = await node.Http.GetAsync(new Uri(route, UriKind.Relative));
            Assert.True(response.IsSuccessStatusCode, $"{route}: {await response.Content.ReadAsStringAsync()}");
        }
    }

    /// <summary>Runs the jobs that begin with a pause. Gauges, heartbeats and health checks run as the node starts.</summary>
    private static async Task RunJobsAsync(ApiNode node, Database database)
    {
        foreach (var job in node.Services.GetServices<IHostedService>().OfType<SweepService>())
        {
            await job.RunOnceAsync(CancellationToken.None);
        }

        var neverRun = $"SELECT id FROM {SweepTable.Name} WHERE due_at = 0 AND id <> {(int)Sweep.RetentionConfirmations}";
        await Eventually.TrueAsync(
            async () => await database.ReadAsync(connection => connection.QueryToListAsync<int>(neverRun)) is [],
            "every sweep has run");
    }

    private static async Task<NodeDatabase> CreateDatabaseAsync(string provider, TempFolder folder) =>
        provider == DatabaseProvider.MySql
            ? await (await MySql.Value).NewDatabaseAsync()
            : await EmptyDatabase.CreateAsync(provider, folder);

    /// <summary>Writes delivered, unexpired events. The small customer has neighbours on both sides in the index.</summary>
    private static async Task<Database> SeedAsync(NodeDatabase target, int otherCustomerEvents)
    {
        var database = Database.Open(target.Provider, target.ConnectionString);
        await SchemaCreationService.CreateAsync(database, CancellationToken.None);
        var shape = new HistoryShape(
            [otherCustomerEvents, SmallCustomerEvents, otherCustomerEvents], TimeSpan.FromDays(2), SummarizedPerEvent: 1);
        var settings = new SubscriptionSettings($"http://127.0.0.1:{Ports.Free()}/hook", null, 1, null, null, null);
        await HistorySeed.WriteAsync(database, shape, _ => settings, CancellationToken.None);
        // Makes every sweep due. The retention sweep skips a database that is younger than the retention period.
        await database.RunAsync($"UPDATE {SweepTable.Name} SET opened_at = 0, due_at = 0", CancellationToken.None);
        return database;
    }
}
