using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cli;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting;

namespace Webhook.Tests.Cli;

[HasSystemTests]
public sealed class ClusterCommandTests
{
    [Fact]
    [SystemTest]
    public async Task Cluster_commands_show_members_leader_and_shards_and_remove_a_node()
    {
        using var folder = new TempFolder();
        await using var first = await ApiNode.StartAsync(folder, "--Webhook:Cluster:Roles:0=web", "--Webhook:Cluster:Roles:1=jobs");
        await using var second = await ApiNode.StartAsync(folder, $"--Webhook:Cluster:SeedNodes:0={first.Address}");
        await Eventually.TrueAsync(async () => (await ShowAsync(first)).Count(l => l.Contains("| up |", StringComparison.Ordinal)) == 2, "both are up");

        var lines = await ShowAsync(first);
        Assert.Contains(lines, l => l.StartsWith($"{first.Address} | [jobs, web] | up |  | ", StringComparison.Ordinal));
        Assert.Contains(lines, l => l.StartsWith($"{second.Address} | [] | up |  | ", StringComparison.Ordinal));
        Assert.Equal("Count: 2 nodes", lines[^1]);
        Assert.StartsWith($"{second.Address} | [] | up |", await OkAsync(second, "cluster", "status"), StringComparison.Ordinal);
        Assert.Contains(await OkAsync(second, "cluster", "leader"), new[] { first.Address, second.Address });

        await first.CreateAsync("shown-1", "https://example.com/hook");
        var region = await OkAsync(first, "cluster-sharding", "regions");
        string[] stats = [];
        await Eventually.TrueAsync(
            async () => (stats = (await OkAsync(first, "cluster-sharding", "region-stats", "-r", region)).Split('\n')).Length > 2,
            "the second node's region has registered");
        Assert.Contains(stats, l => l.StartsWith($"{first.Address} | shards: ", StringComparison.Ordinal));
        Assert.Contains(stats, l => l.StartsWith($"{second.Address} | shards: ", StringComparison.Ordinal));
        Assert.StartsWith("Count: 2 regions, ", stats[^1], StringComparison.Ordinal);
        Assert.EndsWith(" 1 entities", stats[^1], StringComparison.Ordinal);

        Assert.Equal($"{second.Address} is leaving the cluster", await OkAsync(first, "cluster", "leave", "-a", second.Address));
        await Eventually.TrueAsync(async () => (await ShowAsync(first))[^1] == "Count: 1 nodes", "the second left", seconds: 60);
    }

    [Fact]
    public async Task Rejected_command_prints_the_reason_and_exits_with_1()
    {
        await using var node = await ApiNode.StartAsync();
        await FailsAsync(node, "404 address: No member has this address", "cluster", "leave", "akka.tcp://webhook@127.0.0.1:1");
        await FailsAsync(node, "409 address: This is the last member", "cluster", "leave", node.Address);
        await FailsAsync(node, "409 address: A node cannot mark itself", "cluster", "down", node.Address);
        await FailsAsync(node, "409 address: A node cannot mark itself", "cluster", "down", "-a", node.Address);
    }

    [Fact]
    public async Task Losses_prints_the_result_and_what_a_repair_does_not_bring_back()
    {
        await using var node = await ApiNode.StartAsync();
        Assert.StartsWith("No running node", await OkAsync(node, "cluster", "losses"), StringComparison.Ordinal);
        var losses = node.Services.GetRequiredService<DatabaseLosses>();
        var noon = new DateTimeOffset(2026, 3, 1, 12, 0, 7, TimeSpan.Zero);
        losses.Report(new DatabaseLoss(noon, noon, IsExact: true));
        Assert.Matches("from 2026-03-01T12:00:07Z to .* is incomplete", await OkAsync(node, "cluster", "losses"));

        var found = Assert.Single(losses.Results);
        losses.Update(found, found with { Missing = Missing.Nothing, IsFinal = true });

        Assert.Matches("(?s)is repaired.*rejections.*lesson_outbox", await OkAsync(node, "cluster", "losses"));
    }

    [Theory]
    [InlineData("cluster leave", "address")]
    [InlineData("cluster down a:1 -a b:2", "address")]
    [InlineData("cluster-sharding region-stats -r other", SubscriptionMessageExtractor.TypeName)]
    public void Missing_or_conflicting_address_and_unknown_region_are_usage_errors(string command, string keyWord) =>
        Assert.Contains(
            keyWord, UsageErrors.Format(CommandLine.Create(new NodeHost()).Parse(command)).First(), StringComparison.Ordinal);

    [Fact]
    public async Task Down_unreachable_downs_every_unreachable_member_and_no_other()
    {
        await using var node = await PartitionedNode.StartAsync();
        var (code, output, error) = await CommandRunner.RunAsync("cluster", "down-unreachable", "--url", node.Url);
        Assert.Equal((0, ""), (code, error));
        Assert.Equal(["b:4053", "c:4053"], node.Downed);
        Assert.Equal(node.Downed, output.TrimEnd().Split('\n').Select(line => line.Split(' ')[0]));
    }

    [Fact]
    public async Task Unreachable_node_error_mentions_the_url_option()
    {
        var (code, output, error) = await CommandRunner.RunAsync("cluster", "show", "--url", "http://127.0.0.1:1");
        Assert.Equal((1, ""), (code, output));
        Assert.Contains("--url", error, StringComparison.Ordinal);
    }

    private static async Task<string[]> ShowAsync(ApiNode node) => (await OkAsync(node, "cluster", "show")).Split('\n');

    private static async Task<string> OkAsync(ApiNode node, params string[] arguments)
    {
        var (code, output, error) = await CommandRunner.RunAsync([.. arguments, "--url", node.Http.BaseAddress!.ToString()]);
        Assert.True(code == 0, error);
        return output.TrimEnd();
    }

    private static async Task FailsAsync(ApiNode node, string reason, params string[] arguments)
    {
        var (code, output, error) = await CommandRunner.RunAsync([.. arguments, "--url", node.Http.BaseAddress!.ToString()]);
        Assert.Equal((1, ""), (code, output));
        Assert.StartsWith(reason, error, StringComparison.Ordinal);
    }

    /// <summary>Reports two unreachable members. A real cluster would down them by itself within seconds.</summary>
    private sealed class PartitionedNode : LoopbackServer
    {
        private PartitionedNode()
        {
            Routes.MapGet("/v1/cluster", () => new ClusterView("a:4053", [Member("a:4053", true), Member("b:4053", false), Member("c:4053", false)], null));
            Routes.MapPost("/v1/cluster/down", (JsonElement body) =>
            {
                Downed.Enqueue(body.GetProperty("address").GetString()!);
                return body;
            });

            static MemberView Member(string address, bool isReachable) => new(address, [], "Up", isReachable, "0.6.0", false);
        }

        public ConcurrentQueue<string> Downed { get; } = new();

        public string Url => Address;

        public static Task<PartitionedNode> StartAsync() => StartAsync(new PartitionedNode());
    }
}
