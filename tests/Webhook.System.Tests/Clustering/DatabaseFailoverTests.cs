using System.Net;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Clustering;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Clustering;

/// <summary>PostgreSQL fails over while the node keeps running, and while an idle subscription in the same shard gets events.</summary>
public sealed class DatabaseFailoverTests
{
    private const string Customer = "customer";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <summary>Starting this subscription is a write by the shard of <see cref="Customer"/>.</summary>
    private static readonly string Neighbour = Enumerable.Range(0, 10_000).Select(i => $"neighbour-{i}").First(id => ShardOf(id) == ShardOf(Customer));

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Events_that_a_lagging_standby_lacks_survive_a_shard_restart_and_the_loss_is_reported()
    {
        await using var primary = await PostgresServer.StartNewAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        await using var node = await StartAsync(primary.Database, endpoint);
        await using var standby = await primary.StartStandbyAsync();
        await standby.StopAsync();
        var behindSince = DateTimeOffset.UtcNow;
        await node.HandOverUntilAcceptedAsync(Customer, "only-on-the-primary");
        await AwaitHeartbeatsAsync(primary);
        Assert.Null(LostSince(node));

        await primary.KillAsync();
        await RestartShardAsync(node);
        await primary.FailOverToAsync(standby, TimeSpan.Zero);

        // No request reaches the subscription until its records are back.
        await AwaitLogAsync(node, "records from memory");
        await AwaitLogAsync(node, "gone back in time");
        Assert.InRange(LostSince(node)!.Value, behindSince.AddMinutes(-1), behindSince);
        await DeliverAsync(node, endpoint, "only-on-the-primary");
    }

    [Fact]
    public async Task A_retried_event_gets_no_receipt_while_the_synchronous_standby_is_unavailable()
    {
        await using var primary = await PostgresServer.StartNewAsync();
        await using var standby = await primary.StartSynchronousStandbyAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        await using var node = await StartAsync(primary.Database, endpoint);
        await standby.StopAsync();

        // The write commits on the primary when it is cancelled, and the next incarnation recovers it.
        await Task.WhenAll(AssertUnavailableAsync(node, Customer, "retried"), RestartShardAsync(node));
        await Eventually.TrueAsync(
            async () =>
            {
                await AssertUnavailableAsync(node, Customer, "retried");
                using var found = await node.Api.GetAsync(new Uri($"/v1/subscriptions/{Customer}/events/retried", UriKind.Relative));
                return found.IsSuccessStatusCode;
            },
            () => $"the subscription has recovered the unconfirmed event:\n{node.Output}",
            Timeout);
        await AssertUnavailableAsync(node, Customer, "retried");

        await primary.FailOverToAsync(standby, TimeSpan.Zero);
        await node.HandOverUntilAcceptedAsync(Customer, "retried");
        await DeliverAsync(node, endpoint, "retried");
        await AwaitHeartbeatsAsync(primary);
        Assert.Null(LostSince(node));
    }

    [Fact]
    public async Task A_change_that_a_read_already_shows_is_not_confirmed_while_the_synchronous_standby_is_unavailable()
    {
        await using var primary = await PostgresServer.StartNewAsync();
        await using var standby = await primary.StartSynchronousStandbyAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        await using var node = await StartAsync(primary.Database, endpoint);
        await standby.StopAsync();

        var pause = SendAsync(HttpMethod.Post, "/pause");
        await RestartShardAsync(node);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await pause).Status);
        await Eventually.TrueAsync(
            async () => (await SendAsync(HttpMethod.Get, "")).Body.Contains("\"Paused\"", StringComparison.Ordinal),
            () => $"the subscription has recovered the unconfirmed pause:\n{node.Output}",
            Timeout);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await SendAsync(HttpMethod.Post, "/confirm")).Status);

        await primary.FailOverToAsync(standby, TimeSpan.Zero);
        await Eventually.TrueAsync(
            async () => (await SendAsync(HttpMethod.Post, "/confirm")).Status == HttpStatusCode.OK,
            () => $"the subscription is confirmed:\n{node.Output}",
            Timeout);

        async Task<(HttpStatusCode Status, string Body)> SendAsync(HttpMethod method, string route)
        {
            using var request = new HttpRequestMessage(method, $"/v1/subscriptions/{Customer}{route}");
            using var response = await node.Api.SendAsync(request);
            return (response.StatusCode, await response.Content.ReadAsStringAsync());
        }
    }

    [Fact]
    public async Task A_node_that_reaches_only_the_old_primary_accepts_nothing_and_is_not_ready()
    {
        await using var primary = await PostgresServer.StartNewAsync();
        await using var standby = await primary.StartStandbyAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        await using var node = await StartAsync(primary.WithStandby(standby), endpoint);
        await primary.StopAsync();
        await standby.PromoteAsync();
        await node.HandOverUntilAcceptedAsync(Customer, "after-the-failover");

        await standby.StopAsync();
        await primary.StartAsync();
        await Eventually.TrueAsync(
            async () =>
            {
                using var ready = await node.Api.GetAsync(new Uri("/healthz/ready", UriKind.Relative));
                return !ready.IsSuccessStatusCode && (await ready.Content.ReadAsStringAsync()).Contains("fence", StringComparison.Ordinal);
            },
            () => "the node says why it is not ready",
            Timeout);
        await Task.WhenAll(AssertUnavailableAsync(node, Customer, "fenced"), AssertUnavailableAsync(node, "newer-customer", "fenced"));

        await standby.StartAsync();
        await DeliverAsync(node, endpoint, "after-the-failover");
        Assert.Null(LostSince(node));
    }

    [Fact]
    public async Task Late_retries_continue_on_a_standby_that_lacks_the_latest_one()
    {
        await using var primary = await PostgresServer.StartNewAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        await using var node = new LocalNode(new NodeSetup
        {
            Database = primary.Database,
            Settings =
            [
                "--Webhook:Cluster:PassivateAfter=1s", "--Webhook:Delivery:Interval=2s", "--Webhook:Delivery:Retries=0",
                "--Webhook:Delivery:RetrySuspendedFor=1h",
            ],
        });
        await node.StartAsync();
        await node.CreateSubscriptionAsync(Customer, endpoint.UrlOf(Customer));
        await node.HandOverUntilAcceptedAsync(Customer, "first");
        await AwaitPassivationAsync(posts: 1);
        await using var standby = await primary.StartStandbyAsync();
        await standby.StopAsync();
        await AwaitPassivationAsync(posts: endpoint.All.Count + 1);

        await primary.FailOverToAsync(standby, TimeSpan.Zero);
        endpoint.Answer = _ => 200;

        await Eventually.TrueAsync(() => endpoint.Has(Customer, "first"), () => $"a late retry:\n{node.Output}", Timeout);

        Task AwaitPassivationAsync(int posts) => Eventually.TrueAsync(
            async () => endpoint.All.Count >= posts && await CountActorsAsync(node) == 0, () => "passivation", Timeout);
    }

    /// <summary>Starts a node on which the customer is waiting for a retry, and its neighbour is passivated.</summary>
    private static async Task<LocalNode> StartAsync(NodeDatabase database, ScriptedEndpoint endpoint)
    {
        var node = new LocalNode(new NodeSetup { Database = database, Settings = ["--Webhook:Cluster:PassivateAfter=00:00:01"] });
        await node.StartAsync();
        await node.CreateSubscriptionAsync(Neighbour, endpoint.UrlOf(Neighbour));
        await node.CreateSubscriptionAsync(Customer, endpoint.UrlOf(Customer));
        await node.HandOverUntilAcceptedAsync(Customer, "first");
        await endpoint.CountAsync(1);
        await Eventually.TrueAsync(async () => await CountActorsAsync(node) == 1, () => "the neighbour is passivated", Timeout);
        return node;
    }

    private static async Task<int> CountActorsAsync(LocalNode node)
    {
        var region = node.Services.GetRequiredService<IRequiredActor<SubscriptionActor>>().ActorRef;
        return (await region.Ask<ShardRegionStats>(GetShardRegionStats.Instance, Timeout)).Stats.Values.Sum();
    }

    private static async Task RestartShardAsync(LocalNode node)
    {
        await AssertUnavailableAsync(node, Neighbour, "during-the-fault");
        await AwaitLogAsync(node, "restarting shard");
    }

    private static async Task AssertUnavailableAsync(LocalNode node, string subscription, string eventId)
    {
        using var response = await node.HandOverAsync(subscription, eventId);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
    }

    private static Task DeliverAsync(LocalNode node, ScriptedEndpoint endpoint, string eventId)
    {
        endpoint.Answer = _ => 200;
        return Eventually.TrueAsync(
            async () =>
            {
                using var resumed = await node.Api.PostAsync(new Uri($"/v1/subscriptions/{Customer}/resume", UriKind.Relative), null);
                return endpoint.Has(Customer, eventId);
            },
            () => $"{eventId} is delivered:\n{node.Output}",
            Timeout);
    }

    /// <summary>Waits for two new heartbeats, so that the node has seen the first one confirmed.</summary>
    private static async Task AwaitHeartbeatsAsync(PostgresServer server)
    {
        await using var connection = new NpgsqlConnection($"{server.ConnectionString};Pooling=false");
        await connection.OpenAsync();
        await using var read = new NpgsqlCommand("SELECT seen_at FROM webhook_members", connection);
        var seen = new HashSet<object?>();
        await Eventually.TrueAsync(async () => seen.Add(await read.ExecuteScalarAsync()) && seen.Count == 3, () => "two heartbeats", Timeout);
    }

    private static Task AwaitLogAsync(LocalNode node, string text) =>
        Eventually.TrueAsync(() => Task.FromResult(node.Output.Contains(text, StringComparison.Ordinal)), () => $"'{text}' in:\n{node.Output}", Timeout);

    private static DateTimeOffset? LostSince(LocalNode node) => node.Services.GetRequiredService<DatabaseLosses>().Since;

    private static string ShardOf(string id) => new SubscriptionMessageExtractor().ShardId(id);
}
