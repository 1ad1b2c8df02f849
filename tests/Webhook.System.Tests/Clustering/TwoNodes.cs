using Webhook.Harness.Nodes;

namespace Webhook.Tests.Clustering;

/// <summary>Steps of the tests in which one of two nodes fails.</summary>
internal static class TwoNodes
{
    public static readonly string[] Customers = ["customer-1", "customer-2", "customer-3", "customer-4"];

    /// <summary>Nodes in the order of their addresses. The first bootstraps the cluster.</summary>
    public static List<NodeSetup> Plan(int count, NodeDatabase database)
    {
        var setups = Enumerable.Range(0, count).Select(_ => new NodeSetup { Database = database }).OrderBy(s => s.RemotingPort).ToList();
        return setups.ConvertAll(s => s with { SeedNodes = [setups[0].ContactPoint] });
    }

    public static async Task QueueEventsAsync(INode node, ScriptedEndpoint endpoint)
    {
        await AwaitMembersAsync(node, 2);
        foreach (var id in Customers)
        {
            await node.CreateSubscriptionAsync(id, endpoint.UrlOf(id));
            await node.HandOverUntilAcceptedAsync(id, "before");
        }
    }

    /// <summary>Checks that every subscription accepts a new event, and still has the one that was queued.</summary>
    public static async Task DeliverAsync(LocalNode node, ScriptedEndpoint endpoint)
    {
        endpoint.Answer = _ => 200;
        await Task.WhenAll(Customers.Select(async id =>
        {
            await node.HandOverUntilAcceptedAsync(id, "after");
            await Eventually.TrueAsync(
                async () =>
                {
                    using var resumed = await node.Api.PostAsync(new Uri($"/v1/subscriptions/{id}/resume", UriKind.Relative), null);
                    return endpoint.Has(id, "before") && endpoint.Has(id, "after");
                },
                () => $"{id} delivers; {node.Output}",
                seconds: 60);
        }));
    }

    public static Task AwaitMembersAsync(INode node, int count) =>
        Eventually.TrueAsync(() => node.HasMembersAsync(count), () => $"{count} members; {node.Output}", seconds: 60);
}
