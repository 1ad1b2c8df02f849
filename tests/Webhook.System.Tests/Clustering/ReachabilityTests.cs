using System.Net;
using Webhook.Harness.Nodes;
using Webhook.Tests.Messages;
using static Webhook.Tests.Clustering.TwoNodes;

namespace Webhook.Tests.Clustering;

/// <summary>A node with a network fault stays out of the cluster, and says what to fix.</summary>
public sealed class ReachabilityTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Node_stays_out_until_it_reaches_every_member_or_the_hidden_member_is_stopped(bool stopsMember)
    {
        var setups = Plan(3, await postgres.NewDatabaseAsync());
        await using var seed = new LocalNode(setups[0]);
        using var firewall = OpenPort(setups[1]);
        await using var hidden = new LocalNode(ClosePort(setups[1]));
        await using var added = new LocalNode(setups[2]);
        await Task.WhenAll(seed.StartAsync(), hidden.StartAsync());
        firewall.IsCut = true;

        var starting = added.StartAsync();

        await StaysOutAsync(added, $"not replying to this node: {hidden.ContactPoint}.");
        Assert.True(await seed.HasMembersAsync(2));
        if (stopsMember)
        {
            await hidden.StopAsync();
        }
        else
        {
            firewall.IsCut = false;
        }

        await starting;
        await AwaitMembersAsync(seed, stopsMember ? 2 : 3);
    }

    [Fact]
    public async Task Node_stays_out_until_its_own_port_is_open_and_does_not_blame_the_seed_nodes()
    {
        var setups = Plan(2, await postgres.NewDatabaseAsync());
        await using var seed = new LocalNode(setups[0]);
        await using var added = new LocalNode(ClosePort(setups[1]));
        await seed.StartAsync();
        await seed.CreateSubscriptionAsync("customer", "http://127.0.0.1:1/");

        var starting = added.StartAsync();

        await StaysOutAsync(added, $"connect to this node at {added.ContactPoint}");
        // Sharding complains only while it is buffering a message.
        using var response = await added.HandOverAsync("customer", "event-1");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.DoesNotContain("Probably, no seed-nodes", added.Output, StringComparison.Ordinal);
        Assert.Contains("ConnectionRefused", added.Output, StringComparison.Ordinal);
        Assert.True(await seed.HasMembersAsync(1));
        using var port = OpenPort(setups[1]);
        await starting;
        await added.StopAsync();
    }

    [Fact]
    public async Task Node_that_the_resolver_downs_names_the_unreachable_member()
    {
        var setups = Plan(2, await postgres.NewDatabaseAsync());
        using TcpRelay toKept = OpenPort(setups[0]), toDowned = OpenPort(setups[1]);
        await using var kept = new LocalNode(ClosePort(setups[0]));
        await using var downed = new LocalNode(ClosePort(setups[1]));
        await Task.WhenAll(kept.StartAsync(), downed.StartAsync());

        foreach (var relay in new[] { toKept, toDowned })
        {
            relay.IsCut = true;
            relay.BreakConnections();
        }

        await Eventually.TrueAsync(
            () => downed.Output.Contains($"were unreachable: akka.tcp://webhook@{kept.ContactPoint}", StringComparison.Ordinal),
            () => $"the node explains its exit; {downed.Output}",
            seconds: 60);
    }

    /// <summary>The node listens on another loopback address than the one that it announces.</summary>
    private static NodeSetup ClosePort(NodeSetup node) =>
        node with { Settings = ["--Webhook:Remoting:HostName=127.0.0.2", "--Webhook:Remoting:PublicHostName=127.0.0.1"] };

    private static TcpRelay OpenPort(NodeSetup node) =>
        new(node.RemotingPort, new IPEndPoint(IPAddress.Parse("127.0.0.2"), node.RemotingPort));

    /// <summary>The reason is logged only once it has lasted for several seconds.</summary>
    private static Task StaysOutAsync(LocalNode node, string reason) => Eventually.TrueAsync(
        async () => node.Output.Contains(reason, StringComparison.Ordinal)
            && await ReadProblemAsync(node) is { } problem
            && problem.Contains(reason, StringComparison.Ordinal)
            && problem.Contains("firewall", StringComparison.Ordinal)
            && problem.Contains("stopping that member", StringComparison.Ordinal),
        () => $"the log and readiness say \"{reason}\"; {node.Output}",
        seconds: 60);

    private static async Task<string?> ReadProblemAsync(LocalNode node)
    {
        try
        {
            using var response = await node.Api.GetAsync(new Uri("/healthz/ready", UriKind.Relative));
            Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
            return await response.Content.ReadAsStringAsync();
        }
        catch (HttpRequestException)
        {
            // The node starts to join before it listens for HTTP.
            return null;
        }
    }
}
