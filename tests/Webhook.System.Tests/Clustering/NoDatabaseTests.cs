using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Repair;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Persistence;
using static Webhook.Tests.Clustering.TwoNodes;

namespace Webhook.Tests.Clustering;

/// <summary>Members that stay without a database. <see cref="SilentFaultTests"/> has the member that leaves.</summary>
public sealed class NoDatabaseTests
{
    public NoDatabaseTests() => Linux.Require("socket filters");

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Node_that_misses_a_failover_stays_until_it_has_checked_the_new_primary(string provider)
    {
        await using var servers =
            await (provider == DatabaseProvider.MySql ? ServerPair.StartMySqlAsync() : ServerPair.StartPostgreSqlAsync());
        await servers.StartStandbyAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        var (setups, links) = (Plan(2, servers.Direct), servers.AddLinks());
        await using var cut = new LocalNode(setups[0] with { Database = links.BothHosts });
        await using var peer = new LocalNode(setups[1] with { Database = servers.AddLinks().BothHosts });
        await cut.StartAsync();
        await peer.StartAsync();
        await QueueEventsAsync(peer, endpoint);
        var system = cut.Services.GetRequiredService<ActorSystem>();

        links.Silence();
        servers.SilencePrimary();
        await servers.PromoteAsync();

        await AwaitReadinessAsync(cut, "stays in the cluster");
        var tracker = peer.Services.GetRequiredService<PeerTracker>();
        var longEnough = tracker.CommittedFor + EvictionRules.DatabaseGracePeriod + TimeSpan.FromSeconds(3);
        await Eventually.TrueAsync(() => tracker.CommittedFor > longEnough, () => peer.Output, seconds: 120);
        Assert.True(await peer.HasMembersAsync(2), cut.Output);

        links.First.TargetPort = null;
        links.First.Restart();
        links.Second.Restart();
        await DeliverAsync(peer, endpoint);
        var rounds = cut.Services.GetRequiredService<RepairRounds>();
        await Eventually.TrueAsync(() => rounds is { Current: > 0, Status.IsCheckingStates: false }, () => cut.Output);
        links.Second.TargetPort = null;
        links.Second.Restart();
        await Eventually.TrueAsync(() => system.WhenTerminated.IsCompleted, () => $"the node exits; {cut.Output}", seconds: 60);
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql, 2)]
    [InlineData(DatabaseProvider.MySql, 1)]
    public async Task Both_sides_name_the_members_whose_lost_database_keeps_a_healthy_node_out(string provider, int count)
    {
        await using var joining = await StoredNode.CreateAsync(provider);
        using var links = new DatabaseLinks(joining.Setup.Database!);
        var setups = Plan(2, links.SingleHost);
        await using LocalNode first = new(setups[0]), second = new(setups[1]);
        var members = new[] { first, second }[..count];
        await Task.WhenAll(members.Select(member => member.StartAsync()));
        joining.Setup = joining.Setup with { SeedNodes = [first.ContactPoint, joining.Setup.ContactPoint] };
        var port = links.First.TargetPort;

        links.First.TargetPort = null;
        links.First.Restart();
        await joining.StartAsync(health: "cannot admit");

        string[] advice = ["Restore their access", "stop them", .. members.Select(member => member.ContactPoint)];
        await Task.WhenAll(members.Append<INode>(joining).Select(node => AwaitReadinessAsync(node, advice)));
        links.First.TargetPort = port;
        await Task.WhenAll(members.Append<INode>(joining).Select(node => AwaitReadinessAsync(node, "Healthy")));
    }

    private static Task AwaitReadinessAsync(INode node, params string[] words)
    {
        var text = "";
        return Eventually.TrueAsync(
            async () =>
            {
                using var response = await node.Api.GetAsync(new Uri("/healthz/ready", UriKind.Relative));
                text = await response.Content.ReadAsStringAsync();
                return words.All(word => text.Contains(word, StringComparison.Ordinal));
            },
            () => $"readiness says {string.Join(", ", words)}; it says {text}; {node.Output}",
            seconds: 60);
    }
}
