using Webhook.Harness.Nodes;

namespace Webhook.Tests.Released;

public sealed class LateRetryUpgradeTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task Late_retries_continue_across_an_upgrade_and_a_rollback_and_repeat_no_notification()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        await using var operators = await ScriptedEndpoint.StartAsync();
        await using var cluster = await MixedCluster.StartAsync(
            await postgres.NewDatabaseAsync(),
            "--Webhook:Delivery:Interval=0.2s", "--Webhook:Delivery:Retries=1", "--Webhook:Delivery:RetrySuspendedFor=3d");
        await cluster.Previous.CreateSubscriptionAsync("_operations", operators.Url);
        await SuspendAsync(cluster.Previous, "earlier");

        await cluster.StartUpgradeAsync();
        await cluster.FinishUpgradeAsync();
        await SuspendAsync(cluster.Current, "later");
        var before = CountPosts("earlier");
        await Eventually.TrueAsync(() => CountPosts("earlier") > before, () => cluster.Current.Output, Timeout);

        await cluster.RollBackAsync();
        endpoint.Answer = _ => 200;

        await Eventually.TrueAsync(
            () => (endpoint.Distinct, operators.Distinct) == (2, 4), () => cluster.Previous.Output, Timeout);
        Assert.Equal(
            ["earlier:recovered", "earlier:suspended", "later:recovered", "later:suspended"],
            operators.All.Select(post => post.WebhookId).Distinct().Select(id => id.Split(':')).Select(id => $"{id[0]}:{id[2]}")
                .Order(StringComparer.Ordinal));

        async Task SuspendAsync(INode node, string id)
        {
            await node.CreateSubscriptionAsync(id, endpoint.UrlOf(id));
            await node.HandOverUntilAcceptedAsync(id, "event-1");
            await Eventually.TrueAsync(
                async () => (await node.ReadSubscriptionAsync(id)).GetProperty("phase").GetString() == "Suspended", id);
        }

        int CountPosts(string id) => endpoint.All.Count(post => post.Subscription == id);
    }
}
