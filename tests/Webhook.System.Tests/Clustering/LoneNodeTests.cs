using Webhook.Harness.Nodes;

namespace Webhook.Tests.Clustering;

/// <summary>Nodes without seed nodes on one database.</summary>
public sealed class LoneNodeTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    [Fact]
    public Task Second_single_node_never_becomes_ready_and_exits_with_advice_even_with_the_same_address() =>
        Task.WhenAll(EndsOnAnotherPortAsync(), EndsInAnotherContainerAsync());

    [Fact]
    public async Task Replacement_starts_immediately_on_the_same_port_and_otherwise_after_the_heartbeat_stops()
    {
        Linux.Require("/proc");
        var shared = await postgres.NewDatabaseAsync();
        using var first = NodeOn(shared);
        await using var second = LocalNodeOn(shared);
        await first.StartAsync();
        first.Kill();
        await first.ExitedAsync();
        await first.StartAsync();
        Assert.DoesNotContain("before taking over", first.Output, StringComparison.Ordinal);

        first.Kill();
        await first.ExitedAsync();
        await second.StartAsync();
        Assert.Contains("before taking over", second.Output, StringComparison.Ordinal);

        await using var third = LocalNodeOn(shared);
        var starting = third.StartAsync();
        await Eventually.TrueAsync(
            () => third.Output.Contains("Another node is using the same database", StringComparison.Ordinal),
            () => $"the third waits; {third.Output}",
            seconds: 60);
        Assert.False(await third.IsReadyAsync());
        await second.StopAsync();
        await starting;
    }

    private async Task EndsOnAnotherPortAsync()
    {
        var shared = await postgres.NewDatabaseAsync();
        await using var first = LocalNodeOn(shared);
        using var second = NodeOn(shared);
        await first.StartAsync();
        await EndsUnreadyAsync(second);
        Assert.True(await first.IsReadyAsync());
    }

    private static async Task EndsInAnotherContainerAsync()
    {
        using var folder = new TempFolder();
        var setup = new NodeSetup
        {
            Database = NodeDatabase.Sqlite(folder.File),
            // Gives each node its own loopback interface, as in containers.
            Launcher = Linux.OwnNetwork,
        };
        using var first = new NodeProcess(setup);
        using var second = new NodeProcess(setup);
        await first.StartAsync(untilReady: false);
        await Eventually.TrueAsync(
            () => first.Output.Contains("forming a new cluster", StringComparison.Ordinal),
            () => $"the first works; {first.Output}",
            seconds: 60);
        await EndsUnreadyAsync(second);
        Assert.True(first.IsRunning);
    }

    private static NodeProcess NodeOn(NodeDatabase shared) => new(new NodeSetup { Database = shared });

    private static LocalNode LocalNodeOn(NodeDatabase shared) => new(new NodeSetup { Database = shared });

    private static async Task EndsUnreadyAsync(NodeProcess second)
    {
        await second.StartAsync(untilReady: false);
        Assert.Equal(1, await second.ExitedAsync(TimeSpan.FromSeconds(120)));
        Assert.DoesNotContain("is JOINING", second.Output, StringComparison.Ordinal);
        Assert.Contains("SeedNodes", second.Output, StringComparison.Ordinal);
        Assert.Contains("strategy: Recreate", second.Output, StringComparison.Ordinal);
    }
}
