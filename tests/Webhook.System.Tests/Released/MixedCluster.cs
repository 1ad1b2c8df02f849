using Webhook.Harness.Nodes;

namespace Webhook.Tests.Released;

/// <summary>A rolling upgrade, step by step: a node of the previous release, which a node of this build joins.</summary>
internal sealed class MixedCluster : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private MixedCluster(NodeProcess previous, LocalNode current)
    {
        Previous = previous;
        Current = current;
    }

    public NodeProcess Previous { get; }

    /// <summary>Runs only after <see cref="StartUpgradeAsync"/>.</summary>
    public LocalNode Current { get; }

    private string Output => $"{Previous.Output}\n\n{Current.Output}";

    /// <summary>Starts only <see cref="Previous"/>. If it gets a single subscription, it keeps that during the upgrade.</summary>
    /// <param name="database">An empty database on a server.</param>
    /// <param name="settings">The command-line settings of both nodes.</param>
    public static async Task<MixedCluster> StartAsync(NodeDatabase database, params string[] settings)
    {
        var first = new NodeSetup { Database = database, Settings = settings, Program = await ReleasedNode.GetProgramAsync() };
        var second = new NodeSetup { Database = database, Settings = settings };
        string[] seeds = [first.ContactPoint, second.ContactPoint];
        var cluster = new MixedCluster(new(first with { SeedNodes = seeds }), new(second with { SeedNodes = seeds }));
        try
        {
            await cluster.Previous.StartAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Lets <see cref="Current"/> join. New shards then go to that node.</summary>
    public async Task StartUpgradeAsync()
    {
        await Current.StartAsync();
        await Eventually.TrueAsync(() => Previous.HasRegionsAsync(2), () => $"both nodes can host shards:\n{Output}", Timeout);
    }

    /// <summary>Stops <see cref="Previous"/>, and waits until it is no longer a member.</summary>
    public async Task FinishUpgradeAsync()
    {
        Previous.Terminate();
        await Previous.ExitedAsync();
        await Eventually.TrueAsync(() => Current.HasMembersAsync(1), () => $"the older node has left:\n{Output}", Timeout);
    }

    /// <summary>Lets <see cref="Previous"/> join again, after a finished upgrade. The shards stay on the newer node.</summary>
    public async Task StartRollbackAsync()
    {
        await Previous.StartAsync();
        await Eventually.TrueAsync(() => Current.HasMembersAsync(2), () => $"the older node is a member:\n{Output}", Timeout);
    }

    /// <summary>Replaces <see cref="Current"/> with <see cref="Previous"/>, after a finished upgrade.</summary>
    public async Task RollBackAsync()
    {
        await Previous.StartAsync();
        await Current.StopAsync();
    }

    /// <summary>Without this check, a test of the messages between versions could pass on one node.</summary>
    public async Task AssertPreviousHostsAsync(string id) =>
        Assert.Equal(Previous.ContactPoint, (await Previous.ReadSubscriptionAsync(id)).GetProperty("node").GetString());

    public async ValueTask DisposeAsync()
    {
        Previous.Dispose();
        await Current.DisposeAsync();
    }
}
