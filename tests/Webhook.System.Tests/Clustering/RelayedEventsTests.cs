using System.Text.Json;
using System.Text.RegularExpressions;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Clustering;

[Collection(nameof(SharedCluster))]
public sealed partial class RelayedEventsTests(NodeTrio trio)
{
    [Fact]
    public async Task Nodes_that_started_at_once_on_an_empty_database_share_the_subscriptions_and_relay_their_events_once_and_in_order()
    {
        await using var cluster = await ThreeNodes.TakeAsync(trio);
        var ids = await cluster.SubscribeAsync(30);
        Assert.True((await cluster.HeldByAsync(trio.Oldest, ids)).Count < ids.Count, "other nodes hold some of them");
        JsonElement regions = default;
        await Eventually.TrueAsync(
            async () =>
            {
                regions = (await NodeTrio.LookAsync(trio.Oldest)).GetProperty("regions");
                return regions.ValueKind == JsonValueKind.Array;
            },
            "every region replies in time");
        Assert.All(regions.EnumerateArray(), r => Assert.NotEqual(0, r.GetProperty("entities").GetInt32()));
        var before = await RelayedAsync(cluster.Nodes);
        await using var load = Load.Start(cluster, ids);
        await Eventually.TrueAsync(async () => await RelayedAsync(cluster.Nodes) > before, "events are relayed");
        await load.SettleAsync(cluster);
        Assert.Equal(0, cluster.Endpoint.Duplicates);
    }

    private static async Task<long> RelayedAsync(IEnumerable<NodeProcess> nodes)
    {
        var sum = 0L;
        foreach (var node in nodes)
        {
            sum += long.Parse(
                Relayed().Match(await node.Api.GetStringAsync(new Uri("/metrics", UriKind.Relative))).Groups[1].Value,
                System.Globalization.CultureInfo.InvariantCulture);
        }

        return sum;
    }

    [GeneratedRegex(@"(?m)^webhook_events_relayed_total(?:\{[^}]*\})? (\d+)")]
    private static partial Regex Relayed();
}
