using System.Net;
using System.Net.Http.Json;
using MySqlConnector;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using static Webhook.Tests.Documentation.OperatorShell;

namespace Webhook.Tests.Clustering;

/// <summary>MySQL has a semi-synchronous replica, set up with the statements in <c>docs/failover.md</c>.</summary>
public sealed class MySqlReplicaTests
{
    private const string Sending = "sending";
    private const string Replaying = "replaying";

    private const int ThreeCommandTimeouts = 45;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    [Fact]
    [OnlyWithVariable("MYSQL_BIN")]
    public async Task No_event_revocation_or_retried_replay_is_confirmed_while_the_MySQL_replica_is_unavailable()
    {
        await using var primary = await MySqlServer.StartPrimaryAsync();
        await using var replica = await primary.StartReplicaAsync();
        await primary.RunAsync(Block("failover.md", "INSTALL PLUGIN rpl_semi_sync_source"));
        await replica.RunAsync(Block("failover.md", "INSTALL PLUGIN rpl_semi_sync_replica"));
        using var links = new DatabaseLinks(primary.Database);
        links.Second.TargetPort = (int)new MySqlConnectionStringBuilder(replica.Database.ConnectionString).Port;
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 200);
        await using var node = new LocalNode(new NodeSetup { Database = links.BothHosts });
        await node.StartAsync();
        await CreatePausedSubscriptionsAsync(node, endpoint);
        await node.HandOverUntilAcceptedAsync(Sending, "confirmed");
        Func<Task<HttpResponseMessage>>[] requests =
        [
            () => node.HandOverAsync(Sending, "retried"),
            () => node.Api.DeleteAsync(new Uri($"/v1/subscriptions/{Sending}/links", UriKind.Relative)),
            () => node.Api.PostAsJsonAsync($"/v1/subscriptions/{Replaying}/replay", new { events = (string[])["delivered"] }),
        ];

        await replica.RunAsync("STOP REPLICA IO_THREAD");
        await Task.WhenAll(requests.Select(request => Eventually.TrueAsync(
            async () =>
            {
                Assert.Equal(HttpStatusCode.ServiceUnavailable, await GetStatusAsync(request));
                return await GetLongestWaitAsync(primary) > ThreeCommandTimeouts;
            },
            () => $"a commit has waited for three command timeouts:\n{node.Output}",
            Timeout)));

        links.First.Silence();
        await PromoteAsync(replica);
        await Task.WhenAll(requests.Select(request => Eventually.TrueAsync(
            async () => await GetStatusAsync(request) < HttpStatusCode.MultipleChoices,
            () => $"the new primary confirms the request:\n{node.Output}",
            Timeout)));
        Assert.Equal(2, await CountQueuedAsync(node, Sending));
        Assert.Equal(1, await CountQueuedAsync(node, Replaying));
        Assert.DoesNotContain("gone back in time", node.Output, StringComparison.Ordinal);
    }

    private static async Task CreatePausedSubscriptionsAsync(LocalNode node, ScriptedEndpoint endpoint)
    {
        await node.CreateSubscriptionAsync(Sending, endpoint.UrlOf(Sending));
        await node.CreateSubscriptionAsync(Replaying, endpoint.UrlOf(Replaying));
        await node.HandOverUntilAcceptedAsync(Replaying, "delivered");
        await Eventually.TrueAsync(async () => await CountQueuedAsync(node, Replaying) == 0, "the event is delivered");
        await node.CommandAsync(Sending, "pause");
        await node.CommandAsync(Replaying, "pause");
    }

    private static async Task PromoteAsync(MySqlServer replica)
    {
        const string Applied = "SELECT 1 FROM information_schema.processlist WHERE state LIKE '%has read all relay log%'";
        await Eventually.TrueAsync(async () => await replica.RunAsync(Applied) is not null, "the relay log is applied");
        await replica.RunAsync("STOP REPLICA; SET GLOBAL read_only = OFF");
    }

    /// <summary>The seconds for which the oldest commit has been waiting for the replica.</summary>
    private static async Task<int> GetLongestWaitAsync(MySqlServer primary) => (int?)await primary.RunAsync(
        "SELECT time FROM information_schema.processlist WHERE state LIKE 'Waiting for semi-sync%' ORDER BY time DESC") ?? 0;

    private static async Task<HttpStatusCode> GetStatusAsync(Func<Task<HttpResponseMessage>> request)
    {
        using var response = await request();
        return response.StatusCode;
    }

    private static async Task<int> CountQueuedAsync(LocalNode node, string id) =>
        (await node.ReadSubscriptionAsync(id)).GetProperty("undelivered").GetInt32();
}
