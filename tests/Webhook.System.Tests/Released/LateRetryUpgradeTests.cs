using System.Text.Json;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Released;

public sealed class LateRetryUpgradeTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    private const string Setting = "--Webhook:Delivery:RetrySuspendedFor=3d";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);
    private static readonly string[] ShortRetries = ["--Webhook:Delivery:Interval=0.2s", "--Webhook:Delivery:Retries=1"];

    [Fact]
    public async Task The_previous_release_refuses_the_setting()
    {
        using var old = new NodeProcess(new NodeSetup { Program = await ReleasedNode.GetProgramAsync(), Settings = [Setting] });
        await old.StartAsync(untilReady: false);

        Assert.NotEqual(0, await old.ExitedAsync());
        Assert.Contains("RetrySuspendedFor", old.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rolling_upgrade_and_a_rollback_lose_no_event_and_repeat_no_notification()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        await using var operators = await ScriptedEndpoint.StartAsync();
        var first = new NodeSetup { Database = await postgres.NewDatabaseAsync(), Settings = ShortRetries };
        var second = new NodeSetup { Database = first.Database, Settings = [.. ShortRetries, Setting] };
        string[] seeds = [first.ContactPoint, second.ContactPoint];
        using var old = new NodeProcess(first with { Program = await ReleasedNode.GetProgramAsync(), SeedNodes = seeds });
        await using var current = new LocalNode(second with { SeedNodes = seeds });
        await old.StartAsync();
        await old.CreateSubscriptionAsync("_operations", operators.Url);
        await SuspendAsync(old, "earlier");

        // In the mixed cluster, new shards go to the newer node.
        await current.StartAsync();
        await Eventually.TrueAsync(() => old.HasRegionsAsync(2), () => $"both regions:\n{current.Output}", Timeout);
        await SuspendAsync(old, "mixed");
        Assert.Equal(second.ContactPoint, (await old.ReadSubscriptionAsync("mixed")).GetProperty("node").GetString());
        await AwaitLateRetriesAsync("mixed");
        Assert.True(HasNextAttempt(await old.ReadSubscriptionAsync("mixed")));

        old.Terminate();
        await old.ExitedAsync();
        Assert.False(HasNextAttempt(await current.ReadSubscriptionAsync("earlier")));
        await current.CommandAsync("earlier", "resume");
        await AwaitLateRetriesAsync("earlier");

        await old.StartAsync();
        await current.StopAsync();
        endpoint.Answer = _ => 200;
        foreach (var id in new[] { "earlier", "mixed" })
        {
            var view = await old.ReadSubscriptionAsync(id);
            Assert.Equal(("Suspended", false), (view.GetProperty("phase").GetString(), HasNextAttempt(view)));
            await old.HandOverUntilAcceptedAsync(id, "event-2");
        }

        await Eventually.TrueAsync(() => (endpoint.Distinct, operators.Distinct) == (4, 4), () => old.Output, Timeout);
        Assert.Equal(
            ["earlier:recovered", "earlier:suspended", "mixed:recovered", "mixed:suspended"],
            operators.All.Select(post => post.WebhookId).Distinct().Select(id => id.Split(':')).Select(id => $"{id[0]}:{id[2]}")
                .Order(StringComparer.Ordinal));

        async Task SuspendAsync(INode node, string id)
        {
            await node.CreateSubscriptionAsync(id, endpoint.UrlOf(id));
            await node.HandOverUntilAcceptedAsync(id, "event-1");
            await Eventually.TrueAsync(
                async () => (await node.ReadSubscriptionAsync(id)).GetProperty("phase").GetString() == "Suspended", id);
        }

        // Three further POSTs are more than the regular retry explains.
        Task AwaitLateRetriesAsync(string id)
        {
            var before = CountPosts();
            return Eventually.TrueAsync(() => CountPosts() >= before + 3, () => $"late retries:\n{current.Output}", Timeout);

            int CountPosts() => endpoint.All.Count(post => post.Subscription == id);
        }
    }

    private static bool HasNextAttempt(JsonElement view) => view.GetProperty("next_due_at").ValueKind != JsonValueKind.Null;
}
