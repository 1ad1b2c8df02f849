using System.Net.Sockets;
using System.Text;
using Xunit.Abstractions;

namespace Webhook.Tests.Clustering;

[Collection(nameof(SharedCluster))]
public sealed class DownedNodeTests(NodeTrio trio, ITestOutputHelper output)
{
    [Fact]
    [Trait("Category", "Gate")]
    public async Task Node_that_was_downed_while_paused_exits_on_resume_and_loses_no_events()
    {
        await using var cluster = await ThreeNodes.TakeAsync(trio);
        var ids = await cluster.SubscribeAsync(30);
        await using var load = Load.Start(cluster, ids);
        await load.MoreAsync(150, cluster);
        var frozen = await cluster.BusiestAsync(ids);
        frozen.Freeze();
        await trio.UntilMembersAsync(cluster.Nodes.First(n => n != frozen), 2);
        await load.MoreAsync(100, cluster);
        frozen.Thaw();
        var code = await frozen.ExitedAsync();
        Assert.Equal(137, code);
        Assert.Contains("This node was paused for", frozen.Output, StringComparison.Ordinal);
        await load.SettleAsync(cluster);
        output.WriteLine($"{load.Receipts.Count} receipts, {cluster.Endpoint.Duplicates} duplicates");
        // One event per subscription may have been in flight when the node was paused.
        Assert.InRange(cluster.Endpoint.Duplicates, 0, ids.Count);
    }

    [Fact]
    public async Task Downed_node_exits_with_an_error_code_despite_a_hanging_request_and_can_rejoin()
    {
        await using var cluster = await ThreeNodes.TakeAsync(trio);
        var downed = cluster.Nodes[1];
        using var hanging = new TcpClient("127.0.0.1", downed.Setup.HttpPort);
        await hanging.GetStream().WriteAsync(Encoding.ASCII.GetBytes(
            "POST /v1/subscriptions/a/events HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nIdempotency-Key: a\r\n"
                + $"Authorization: Bearer {downed.Setup.OperatorKey}\r\nContent-Length: 200000\r\nExpect: 100-continue\r\n\r\n"));
        using var response = new StreamReader(hanging.GetStream());
        Assert.Equal("HTTP/1.1 100 Continue", await response.ReadLineAsync());
        // Half of the body keeps the average above Kestrel's minimum data rate for minutes.
        await hanging.GetStream().WriteAsync(Encoding.ASCII.GetBytes(new string(' ', 100_000)));

        using var answer = await cluster.Nodes[0].Api.PostAsJsonAsync("/v1/cluster/down", new { address = downed.ContactPoint });
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        var code = await downed.ExitedAsync();
        Assert.True(code == 3, $"exit code {code}; {cluster.Output}");
        Assert.Contains("Shutdown did not finish", downed.Output, StringComparison.Ordinal);
        await trio.StartAgainAsync(downed);
        await trio.UntilMembersAsync(downed, 3);
    }
}
