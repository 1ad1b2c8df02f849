using Webhook.Harness.Nodes;

namespace Webhook.Tests.Clustering;

/// <summary>One test's subscriptions and endpoint on a three-node cluster. The endpoint outlives the nodes.</summary>
internal sealed class ThreeNodes : IAsyncDisposable
{
    private static int _tests;

    private readonly int _test = Interlocked.Increment(ref _tests);
    private readonly NodeTrio _trio;

    private ThreeNodes(NodeTrio trio, ScriptedEndpoint endpoint)
    {
        _trio = trio;
        Endpoint = endpoint;
    }

    public IReadOnlyList<NodeProcess> Nodes => _trio.Nodes;

    public ScriptedEndpoint Endpoint { get; }

    public string Output => _trio.Output;

    /// <summary>Uses the shared nodes, once all of them are up.</summary>
    public static async Task<ThreeNodes> TakeAsync(NodeTrio trio, TimeSpan endpointDelay = default)
    {
        await trio.MakeWholeAsync();
        return new ThreeNodes(trio, await ScriptedEndpoint.StartAsync(delay: endpointDelay));
    }

    /// <summary>Creates <paramref name="count"/> subscriptions, round-robin across the nodes, and returns their ids.</summary>
    public async Task<IReadOnlyList<string>> SubscribeAsync(int count)
    {
        var ids = Enumerable.Range(0, count).Select(i => $"customer-{_test}-{i}").ToList();
        for (var i = 0; i < count; i++)
        {
            await Nodes[i % Nodes.Count].CreateSubscriptionAsync(ids[i], Endpoint.UrlOf(ids[i]));
        }

        return ids;
    }

    /// <summary>The subscriptions among <paramref name="ids"/> that <paramref name="node"/> hosts.</summary>
    public async Task<List<string>> HeldByAsync(NodeProcess node, IReadOnlyList<string> ids)
    {
        var places = await Task.WhenAll(ids.Select(PlaceOfAsync));
        return [.. ids.Where((_, i) => places[i] == node.ContactPoint)];
    }

    /// <summary>The node, other than the oldest, that hosts most of <paramref name="ids"/>. A node that just joined may host none.</summary>
    public async Task<NodeProcess> BusiestAsync(IReadOnlyList<string> ids)
    {
        var places = await Task.WhenAll(ids.Select(PlaceOfAsync));
        return Nodes.Where(n => n != _trio.Oldest).MaxBy(n => places.Count(p => p == n.ContactPoint))!;
    }

    public async ValueTask DisposeAsync() => await Endpoint.DisposeAsync();

    private async Task<string> PlaceOfAsync(string id) =>
        (await Nodes[0].ReadSubscriptionAsync(id)).GetProperty("node").GetString()!;
}
