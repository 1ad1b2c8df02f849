using System.Net;
using Akka.Actor;
using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain;
using Webhook.Harness.Nodes;
using Webhook.Persistence;
using Webhook.Persistence.Journal;

namespace Webhook.Tests.Actors;

/// <summary>
/// Records vanish behind the back of a running node, as they do when the database fails over to a standby that lagged behind.
/// </summary>
[Trait("Category", "Gate")]
public sealed class LostRecordsTests
    : IDisposable
{
    private const string Id = "customer";

    private readonly TempFolder _folder = new();

    public static TheoryData<string> Databases => new(DatabaseProvider.Sqlite, DatabaseProvider.PostgreSql, DatabaseProvider.MySql);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Databases))]
    public async Task Lost_events_are_restored_and_delivered_once_a_write_detects_the_loss(string provider)
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var database = await NewDatabaseAsync(provider);
        await using var node = await StartAsync(database);
        await HoldTwoEventsAsync(node, endpoint);
        await LoseAsync(database, r => r.SequenceNumber > 1);

        await SucceedAsync(node, HttpMethod.Post, "/resume");
        await endpoint.CountAsync(2);
        Assert.Equal(["event-1", "event-2"], endpoint.All.Select(post => post.WebhookId));
        await node.AwaitAsync(Id, view => view.GetProperty("delivered").GetInt32() == 2, "both are recorded as delivered");
        var found = await node.GetAsync($"/v1/subscriptions/{Id}/events/event-2");
        Assert.Equal("1", found.GetProperty("payload").GetProperty("user").GetProperty("id").GetString());
    }

    [Fact]
    public async Task A_subscription_whose_snapshot_is_ahead_of_its_journal_can_write_again()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var database = await NewDatabaseAsync(DatabaseProvider.Sqlite);
        await using var node = await StartAsync(database, "--Webhook:Cluster:PassivateAfter=01:00:00");
        await HoldTwoEventsAsync(node, endpoint);
        // The sweep saves a snapshot.
        await Webhook.Tests.Subscriptions.Retention.LaterSweep.RunAsync(node, TimeSpan.FromDays(5));
        await LoseAsync(database, r => r.SequenceNumber > 3);

        await SucceedAsync(node, HttpMethod.Post, "/resume");
        await node.AwaitAsync(Id, view => view.GetProperty("delivered").GetInt32() == 2, "both are recorded as delivered");
    }

    [Fact]
    public async Task An_idle_subscription_restores_lost_records_before_it_is_passivated()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var database = await NewDatabaseAsync(DatabaseProvider.Sqlite);
        await using var node = await StartAsync(database, "--Webhook:Cluster:PassivateAfter=01:00:00");
        await HoldTwoEventsAsync(node, endpoint);
        // All of them: the creation too.
        await LoseAsync(database, _ => true);
        // A real timeout could passivate the actor before the records are lost.
        node.System.ActorSelection($"/system/sharding/{SubscriptionMessageExtractor.TypeName}/*/{Id}")
            .Tell(ReceiveTimeout.Instance, ActorRefs.NoSender);

        await using var connection = Open(database).Connect();
        await Eventually.TrueAsync(() => RecordsOf(connection).AnyAsync(), "the records are back");
        await SucceedAsync(node, HttpMethod.Post, "/resume");
        await endpoint.CountAsync(2);
    }

    [Fact]
    public async Task A_quiet_subscription_does_not_reuse_the_sequence_numbers_of_lost_records()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var database = await NewDatabaseAsync(DatabaseProvider.Sqlite);
        await using (var node = await StartAsync(database))
        {
            await node.CreateAsync(Id, endpoint.Url);
        }

        await using (var node = await StartAsync(database))
        {
            await node.SendAsync(Id, "event-1");
            await node.SendAsync(Id, "event-2");
            await node.AwaitAsync(Id, view => view.GetProperty("delivered").GetInt32() == 2, "both are recorded as delivered");
            await LoseAsync(database, r => r.SequenceNumber > 1);
        }

        await using var next = await StartAsync(database);
        await next.SendAsync(Id, "event-3");
        await endpoint.CountAsync(3);
        Assert.Equal(3, (await next.GetAsync($"/v1/subscriptions/{Id}/events/event-3")).GetProperty("number").GetInt64());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_journal_gap_left_by_an_older_version_is_skipped(int missing)
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var database = await NewDatabaseAsync(DatabaseProvider.Sqlite);
        await using (var node = await StartAsync(database))
        {
            await HoldTwoEventsAsync(node, endpoint);
        }

        await LoseAsync(database, r => r.SequenceNumber == missing);
        await using var next = await StartAsync(database);
        await next.CreateAsync(Id, endpoint.Url);
        await next.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{Id}/resume");
        await next.SendAsync(Id, "later");
        await Eventually.TrueAsync(() => endpoint.All.Any(post => post.WebhookId == "later"), "a new event is delivered");
        await next.OkAsync(HttpMethod.Delete, $"/v1/subscriptions/{Id}");
    }

    [Theory]
    [MemberData(nameof(Databases))]
    public async Task A_list_row_that_is_ahead_of_the_journal_is_overwritten(string provider)
    {
        var database = Open(await NewDatabaseAsync(provider));
        await DatabaseSchema.CreateAsync(database, [SubscriptionListTable.Definition]);
        await using var connection = database.Connect();
        await connection.InsertAsync(new JournalRecord { PersistenceId = SubscriptionActor.PersistenceIdOf(Id), SequenceNumber = 3 });
        var table = new SubscriptionListTable(database);
        foreach (var (number, phase) in new[] { (9, "Idle"), (3, "Paused"), (2, "Suspended") })
        {
            await table.UpsertAsync([new SubscriptionListRow(Id, "example.com", phase, 1, 0, null, 1, number)]);
        }

        Assert.Equal(
            "Paused",
            Assert.Single(
                await new SubscriptionListSearch(table)
                    .PageAsync(new SubscriptionListFilter(), after: null, before: null, 10)).Phase);
    }

    [Theory]
    [MemberData(nameof(Databases))]
    public async Task Checks_that_share_a_query_each_get_the_end_of_their_own_journal(string provider)
    {
        var database = Open(await NewDatabaseAsync(provider));
        await DatabaseSchema.CreateAsync(database, []);
        await using var connection = database.Connect();
        foreach (var (id, number) in new[] { ("a", 1), ("a", 7), ("A", 2), ("b", 1), ("1200", 3) })
        {
            await connection.InsertAsync(new JournalRecord
            {
                PersistenceId = id,
                SequenceNumber = number,
                Writer = id == "A" ? null : $"w{number}",
                Created = 10 * number
            });
        }

        var last = new LastRecords(database);
        string[] ids = ["a", "A", "a", .. Enumerable.Range(1, 1200).Select(i => $"{i}")];
        LastRecord?[] expected = [new(7, "w7", 70), new(2, null, 20), new(7, "w7", 70), .. new LastRecord?[1199], new(3, "w3", 30)];
        Assert.Equal(expected, await Task.WhenAll(ids.Select(last.GetAsync)));
        Assert.Equal(["b"], await ExistingIds.FindAsync(database, ["B", "b"], default));
    }

    private static Task<ApiNode> StartAsync(NodeDatabase database, params string[] settings) => ApiNode.StartAsync(
        [$"--Webhook:Persistence:Provider={database.Provider}", $"--Webhook:Persistence:ConnectionString={database.ConnectionString}", .. settings]);

    /// <summary>Four records: it is created and paused, and takes two events.</summary>
    private static async Task HoldTwoEventsAsync(ApiNode node, ScriptedEndpoint endpoint)
    {
        await node.CreateAsync(Id, endpoint.Url);
        await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{Id}/pause");
        await node.SendAsync(Id, "event-1");
        await node.SendAsync(Id, "event-2");
    }

    private static Task SucceedAsync(ApiNode node, HttpMethod method, string path) => Eventually.TrueAsync(
        async () => (await node.CallAsync(method, $"/v1/subscriptions/{Id}{path}")).Status == HttpStatusCode.OK, "a repeated call succeeds");

    private static Database Open(NodeDatabase database) => Database.Open(database.Provider, database.ConnectionString);

    private static IQueryable<JournalRecord> RecordsOf(DataConnection connection) =>
        connection.GetTable<JournalRecord>().Where(r => r.PersistenceId == SubscriptionActor.PersistenceIdOf(Id));

    private static async Task LoseAsync(NodeDatabase database, System.Linq.Expressions.Expression<Func<JournalRecord, bool>> lost)
    {
        await using var connection = Open(database).Connect();
        await RecordsOf(connection).Where(lost).DeleteAsync();
    }

    private Task<NodeDatabase> NewDatabaseAsync(string provider) => EmptyDatabase.CreateAsync(provider, _folder);
}
