using System.Net;
using Webhook.Harness.Nodes;
using Xunit.Abstractions;

namespace Webhook.Tests.Clustering;

[Collection(nameof(SharedCluster))]
public sealed class NodeLossTests(NodeTrio trio, ITestOutputHelper output)
{
    private const int Subscriptions = 30;

    [Fact]
    public async Task After_the_oldest_node_is_killed_its_subscriptions_deliver_again_and_nothing_is_lost()
    {
        await using var cluster = await ThreeNodes.TakeAsync(trio);
        var ids = await cluster.SubscribeAsync(Subscriptions);
        var victim = trio.Oldest;
        var orphans = await cluster.HeldByAsync(victim, ids);
        Assert.NotEmpty(orphans);
        await using var load = Load.Start(cluster, ids);
        await Eventually.TrueAsync(() => orphans.TrueForAll(id => cluster.Endpoint.OrderOf(id).Count >= 10), "each has delivered ten", seconds: 90);
        victim.Kill();
        Assert.Equal(137, await victim.ExitedAsync());
        var watch = System.Diagnostics.Stopwatch.StartNew();
        var before = orphans.ToDictionary(id => id, id => cluster.Endpoint.OrderOf(id).Count);
        await Eventually.TrueAsync(
            () => orphans.TrueForAll(id => cluster.Endpoint.OrderOf(id).Count > before[id]), () => $"orphans deliver again; {cluster.Output}", seconds: 90);
        output.WriteLine($"all {orphans.Count} subscriptions of the killed node delivered again after {watch.Elapsed.TotalSeconds:0.0} s");
        await load.SettleAsync(cluster);
        // Each subscription had ten deliveries before the kill, and a few of them may not have been recorded.
        Assert.InRange(cluster.Endpoint.Duplicates, 0, orphans.Count * 4);
    }

    [Fact]
    public async Task One_of_three_nodes_takes_over_alone_and_nothing_is_lost()
    {
        await using var cluster = await ThreeNodes.TakeAsync(trio);
        var ids = await cluster.SubscribeAsync(Subscriptions);
        await using var load = Load.Start(cluster, ids);
        await load.MoreAsync(50, cluster);
        var survivor = cluster.Nodes.Last(n => n != trio.Oldest);
        foreach (var victim in cluster.Nodes.Where(n => n != survivor))
        {
            victim.Kill();
        }

        var watch = System.Diagnostics.Stopwatch.StartNew();
        await trio.UntilMembersAsync(survivor, 1);
        output.WriteLine($"removed after {watch.Elapsed.TotalSeconds:0.0} s");
        await load.SettleAsync(cluster);
        output.WriteLine($"all events arrived after {watch.Elapsed.TotalSeconds:0.0} s");
        Assert.True(survivor.IsRunning, cluster.Output);
    }

    [Fact]
    public async Task Rolling_restart_under_load_causes_no_loss_duplicates_or_sender_errors()
    {
        await using var cluster = await ThreeNodes.TakeAsync(trio);
        var ids = await cluster.SubscribeAsync(Subscriptions);
        await using var load = Load.Start(cluster, ids);
        // The oldest node hands off the coordinator; the other node hands off only its shards.
        foreach (var node in new[] { await cluster.BusiestAsync(ids), trio.Oldest })
        {
            await load.MoreAsync(100, cluster);
            var watch = System.Diagnostics.Stopwatch.StartNew();
            node.Terminate();
            var code = await node.ExitedAsync();
            Assert.True(code == 0, $"exit code {code}; {cluster.Output}");
            output.WriteLine($"left within {watch.Elapsed.TotalSeconds:0.0} s, {load.Receipts.Count} receipts");
            await trio.StartAgainAsync(node);
            await trio.UntilMembersAsync(node, 3);
        }

        await load.MoreAsync(100, cluster);
        await load.SettleAsync(cluster);
        output.WriteLine($"{load.Receipts.Count} receipts, {cluster.Endpoint.Duplicates} duplicates");
        Assert.Equal(0, cluster.Endpoint.Duplicates);
    }

    [Fact]
    public async Task While_a_node_hands_off_its_http_port_says_not_ready_and_sends_events_elsewhere()
    {
        await using var cluster = await ThreeNodes.TakeAsync(trio, endpointDelay: TimeSpan.FromSeconds(3));
        var ids = await cluster.SubscribeAsync(Subscriptions);
        var leaving = await cluster.BusiestAsync(ids);
        // The hand-off lasts only while a POST is in flight, so one is sent last and held until the port has been checked.
        var held = (await cluster.HeldByAsync(leaving, ids)).FirstOrDefault(ids[^1]);
        using var released = new ManualResetEventSlim();
        cluster.Endpoint.Answer = post => post.Subscription != held || released.Wait(TimeSpan.FromMinutes(1)) ? 200 : 500;
        await Task.WhenAll(ids.Where(id => id != held).Select(id => leaving.HandOverUntilAcceptedAsync(id, "event-0")));
        await leaving.HandOverUntilAcceptedAsync(held, "event-0");
        leaving.Terminate();
        await Eventually.TrueAsync(async () => (await leaving.Api.GetAsync("/healthz/ready")).StatusCode == HttpStatusCode.ServiceUnavailable, "503");
        using (var turnedAway = await leaving.HandOverAsync(ids[0], "event-1"))
        {
            Assert.Equal(HttpStatusCode.ServiceUnavailable, turnedAway.StatusCode);
            Assert.NotNull(turnedAway.Headers.RetryAfter);
        }

        released.Set();
        using (var repeated = await cluster.Nodes.First(n => n != leaving).HandOverAsync(ids[0], "event-1"))
        {
            Assert.Equal(HttpStatusCode.Accepted, repeated.StatusCode);
        }

        Assert.Equal(0, await leaving.ExitedAsync());
        await Eventually.TrueAsync(
            () => cluster.Endpoint.Distinct == ids.Count + 1,
            () =>
                $"all arrived but those of {string.Join(' ', ids.Where(id => !cluster.Endpoint.Has(id, "event-0")))}; {cluster.Output}",
            seconds: 60);
        Assert.Equal(0, cluster.Endpoint.Duplicates);
    }
}
