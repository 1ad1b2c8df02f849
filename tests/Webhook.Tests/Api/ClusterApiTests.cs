using System.Net;
using System.Text.Json;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Api;

[HasSystemTests]
public sealed class ClusterApiTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Theory]
    [InlineData("", HttpStatusCode.BadRequest, null)]
    [InlineData("[]", HttpStatusCode.BadRequest, null)]
    [InlineData("{}", HttpStatusCode.UnprocessableEntity, "address")]
    [InlineData("""{"address":7}""", HttpStatusCode.UnprocessableEntity, "address")]
    [InlineData("""{"address":"\ud800"}""", HttpStatusCode.UnprocessableEntity, "address")]
    [InlineData("""{"address":""}""", HttpStatusCode.NotFound, "address")]
    [InlineData("""{"address":"127.0.0.1:1"}""", HttpStatusCode.NotFound, "address")]
    [InlineData("""{"address":"127.0.0.1:1","force":true}""", HttpStatusCode.UnprocessableEntity, "force")]
    public async Task Leave_and_down_reject_a_body_that_names_no_member(string body, HttpStatusCode expected, string? field)
    {
        foreach (var verb in new[] { "leave", "down" })
        {
            var (status, problem) = await shared.Node.CallAsync(HttpMethod.Post, $"/v1/cluster/{verb}", body);
            Assert.Equal((expected, field), (status, problem.TryGetProperty("field", out var named) ? named.GetString() : null));
        }
    }

    [Fact]
    public async Task Last_member_cannot_leave_and_the_responding_node_cannot_be_downed()
    {
        var body = BodyOf(shared.Node.Address);
        Assert.Equal(HttpStatusCode.Conflict, (await shared.Node.CallAsync(HttpMethod.Post, "/v1/cluster/leave", body)).Status);
        Assert.Equal(HttpStatusCode.Conflict, (await shared.Node.CallAsync(HttpMethod.Post, "/v1/cluster/down", body)).Status);
    }

    [Fact]
    public async Task A_member_is_found_by_its_address_whatever_the_case()
    {
        // The member is found, but cannot leave because it is the last one.
        var (status, _) = await shared.Node.CallAsync(HttpMethod.Post, "/v1/cluster/leave", BodyOf(shared.Node.Address.ToUpperInvariant()));
        Assert.Equal(HttpStatusCode.Conflict, status);
    }

    [Fact]
    public async Task Regions_can_be_omitted_and_an_invalid_flag_is_rejected()
    {
        var cluster = await shared.Node.GetAsync("/v1/cluster?regions=false");
        Assert.Equal(JsonValueKind.Null, cluster.GetProperty("regions").ValueKind);
        Assert.Equal(shared.Node.Address, cluster.GetProperty("self").GetString());
        var (status, problem) = await shared.Node.CallAsync(HttpMethod.Get, "/v1/cluster?regions=maybe");
        Assert.Equal((HttpStatusCode.UnprocessableEntity, "regions"), (status, problem.GetProperty("field").GetString()));
    }

    [Fact]
    [SystemTest]
    public async Task Killed_member_is_unreachable_cannot_leave_and_is_removed_when_downed()
    {
        using var folder = new TempFolder();
        // By default, the killed member would be evicted a few seconds after it becomes unreachable.
        await using var first = await ApiNode.StartAsync(folder, "--Webhook:Cluster:StableAfter=00:02:00");
        using var second = new NodeProcess(
            $"--Webhook:Cluster:SeedNodes:0={first.Address}",
            $"--Webhook:Persistence:ConnectionString=Data Source={folder.File}");
        await second.StartAsync();
        await Eventually.TrueAsync(async () => await RegionsAsync(first) == 2, "both nodes hold a region");
        second.Kill();
        await second.ExitedAsync();
        var cluster = await first.GetAsync("/v1/cluster");
        Assert.Equal((2, JsonValueKind.Null), (cluster.GetProperty("members").GetArrayLength(), cluster.GetProperty("regions").ValueKind));
        await Eventually.TrueAsync(async () => await ReachableAsync(first, second.ContactPoint) == false, "the killed member is unreachable");

        Assert.Equal(HttpStatusCode.Conflict, (await first.CallAsync(HttpMethod.Post, "/v1/cluster/leave", BodyOf(second.ContactPoint))).Status);
        await first.OkAsync(HttpMethod.Post, "/v1/cluster/down", BodyOf(second.ContactPoint));
        await Eventually.TrueAsync(async () => await ReachableAsync(first, second.ContactPoint) is null, "the dead member is gone");
    }

    private static string BodyOf(string address) => JsonSerializer.Serialize(new { address });

    /// <summary>The number of nodes with a shard region; null if a node does not respond.</summary>
    private static async Task<int?> RegionsAsync(ApiNode node) =>
        (await node.GetAsync("/v1/cluster")).GetProperty("regions") is { ValueKind: JsonValueKind.Array } regions ? regions.GetArrayLength() : null;

    /// <summary>Whether the member is reachable; null when it is no member.</summary>
    private static async Task<bool?> ReachableAsync(ApiNode node, string contactPoint) =>
        (await node.GetAsync("/v1/cluster?regions=false")).GetProperty("members").EnumerateArray()
            .Where(m => m.GetProperty("address").GetString()!.EndsWith($"@{contactPoint}", StringComparison.Ordinal))
            .Select(m => (bool?)m.GetProperty("reachable").GetBoolean())
            .FirstOrDefault();
}
