using Webhook.Persistence;
using static Webhook.Tests.Clustering.TwoNodes;

namespace Webhook.Tests.Hosting;

public sealed class StoppedNodeTests
{
    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Stopped_members_can_be_garbage_collected(string provider)
    {
        // Libraries may keep the first node of a process.
        await new SharedNode().InitializeAsync();
        var nodes = await Task.Run(() => RunClusterAsync(provider));

        // A full collection pauses every test in this process, so poll rarely.
        using var poll = new PeriodicTimer(TimeSpan.FromSeconds(10));
        await Eventually.TrueAsync(
            async () =>
            {
                await poll.WaitForNextTickAsync();
                GC.Collect();
                return !nodes.Any(node => node.IsAlive);
            },
            "both nodes are collected");
    }

    private static async Task<WeakReference[]> RunClusterAsync(string provider)
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        var setups = Plan(2, await EmptyDatabase.CreateOnServerAsync(provider));
        await using LocalNode first = new(setups[0]), second = new(setups[1]);
        await first.StartAsync();
        await second.StartAsync();
        await QueueEventsAsync(second, endpoint);
        return [new(first.Services), new(second.Services)];
    }
}
