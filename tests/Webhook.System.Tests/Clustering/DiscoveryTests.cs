using Webhook.Harness.Nodes;

namespace Webhook.Tests.Clustering;

public sealed class DiscoveryTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    [Fact]
    public async Task Nodes_that_start_together_without_seed_nodes_form_one_cluster_that_outlives_them()
    {
        var database = await postgres.NewDatabaseAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using LocalNode first = NewNode(database), second = NewNode(database), later = NewNode(database);
        await Task.WhenAll(first.StartAsync(), second.StartAsync());
        await Eventually.TrueAsync(() => first.HasMembersAsync(2), "both nodes are in one cluster");
        await second.CreateSubscriptionAsync("acme", endpoint.UrlOf("acme"));

        await later.StartAsync();
        await first.StopAsync();
        await second.StopAsync();
        await later.HandOverUntilAcceptedAsync("acme", "event-1");
        await Eventually.TrueAsync(() => endpoint.Has("acme", "event-1"), "the remaining node delivers");
    }

    [Fact]
    public async Task Node_with_several_networks_announces_its_address_in_PublicNetwork()
    {
        const string networks = """
            ip link set lo up
            for n in 1 2 3; do
              ip link add eth$n type veth peer name peer$n && ip address add 10.$n.0.7/16 dev eth$n && ip link set peer$n up && ip link set eth$n up
              until ip link show eth$n | grep --quiet 'state UP'; do sleep 0.1; done
            done
            ip route add default via 10.1.0.1
            exec "$0" "$@"
            """;
        using var node = new NodeProcess(new NodeSetup
        {
            Launcher = [.. Linux.Unshare, "--net", "sh", "-ec", networks],
            Settings =
            [
                "--Webhook:Remoting:HostName=0.0.0.0", "--Webhook:Remoting:PublicNetwork=10.2.0.0/16",
                "--Webhook:Remoting:AllowPlaintext=true",
            ],
        });
        await node.StartAsync(untilReady: false);
        await Eventually.TrueAsync(
            () => node.Output.Contains("Node is ready", StringComparison.Ordinal),
            () => $"the node is ready; {node.Output}",
            seconds: 60);
        Assert.Contains($"Joining akka.tcp://webhook@10.2.0.7:{node.Setup.RemotingPort}", node.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Second_node_with_the_same_address_exits_and_names_the_setting_to_change()
    {
        using var folder = new TempFolder();
        var setup = new NodeSetup
        {
            Database = NodeDatabase.Sqlite(folder.File),
            Launcher = Linux.OwnNetwork,
            Settings = ["--Webhook:Cluster:Discovery=Database"],
        };
        using NodeProcess first = new(setup), second = new(setup);
        await first.StartAsync(untilReady: false);
        await Eventually.TrueAsync(
            () => first.Output.Contains("Node is ready", StringComparison.Ordinal),
            () => $"the first node is ready; {first.Output}",
            seconds: 60);

        await second.StartAsync(untilReady: false);
        Assert.Equal(1, await second.ExitedAsync(TimeSpan.FromMinutes(4)));
        Assert.Matches("same address.*HostName to 0.0.0.0", second.Output);
        Assert.DoesNotContain("Discovery to Database", second.Output, StringComparison.Ordinal);
        Assert.True(first.IsRunning);
    }

    [Fact]
    public async Task StableAfter_sets_the_timeouts_of_the_split_brain_resolver()
    {
        await using var node = await ApiNode.StartAsync("--Webhook:Cluster:StableAfter=14s");
        var resolver = node.System.Settings.Config.GetConfig("akka.cluster.split-brain-resolver");
        Assert.Equal(
            ("keep-majority", 27, 67.5),
            (resolver.GetString("active-strategy"), resolver.GetTimeSpan("stable-after").TotalSeconds,
                resolver.GetTimeSpan("down-all-when-unstable").TotalSeconds));
    }

    [Theory]
    [InlineData("Cluster:SeedNodes:0", "akka.tcp://webhook@127.0.0.1:4053", "Webhook:Cluster:Discovery ")]
    [InlineData("Remoting:HostName", "10.0.1.17", "Webhook:Persistence:Provider ")]
    public void Discovery_through_the_database_rules_out_seed_nodes_and_a_local_file(string key, string value, string setting) =>
        Assert.StartsWith(setting, Assert.Single(OptionsFaults.Of(("Cluster:Discovery", "database"), (key, value))), StringComparison.Ordinal);

    private static LocalNode NewNode(NodeDatabase database) =>
        new(new NodeSetup { Database = database, Settings = ["--Webhook:Cluster:Discovery=Database"] });
}
