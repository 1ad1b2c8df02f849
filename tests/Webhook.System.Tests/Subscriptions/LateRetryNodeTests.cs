using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text.Json;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Hosting;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Subscriptions;

/// <summary>Late retries of passivated subscriptions. Reading a subscription would wake it, so the tests avoid that.</summary>
public sealed class LateRetryNodeTests(SharedPostgres postgres) : IDisposable, IClassFixture<SharedPostgres>
{
    private const string Id = "customer-1";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private static readonly string[] Settings =
        ["--Webhook:Cluster:PassivateAfter=1s", "--Webhook:Delivery:Retries=0", "--Webhook:Delivery:RetrySuspendedFor=3d"];

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    [Trait("Category", "Gate")]
    public async Task The_sweep_wakes_a_late_retry_which_counts_neither_as_forgotten_nor_as_late()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        await SuspendAsync(endpoint, [Id]);
        var clock = new LaterClock(TimeSpan.FromDays(4));
        await using var node = await ApiNode.StartAsync(_folder, clock.AddTo, Settings);
        var meters = node.Services.GetRequiredService<IMeterFactory>();
        using var woken = new MetricCollector<long>(meters, WebhookMeter.Name, "webhook.subscriptions.woken");
        using var lateness = new MetricCollector<double>(meters, WebhookMeter.Name, "webhook.attempt.lateness");

        await SweepAsync(node, clock);
        await AwaitPassivationAsync(node, endpoint, posts: 2);

        Assert.Empty(lateness.GetMeasurementSnapshot());
        Assert.Equal(0, woken.GetMeasurementSnapshot().Sum(m => m.Value));
        Assert.Matches("late_retries +none left", await ShowAsync(node));

        await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{Id}/resume");
        await node.AwaitAsync(Id, view => view.GetProperty("next_due_at").ValueKind != JsonValueKind.Null, "a new period");
        Assert.Single(lateness.GetMeasurementSnapshot());
        Assert.Matches(@"(?s)next_due_at +\d.*late_retries +until at least \d", await ShowAsync(node));
    }

    [Fact]
    public async Task After_an_outage_of_the_cluster_each_sweep_starts_at_most_1000_late_retries_and_100_a_second()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        await SuspendAsync(endpoint, [.. Enumerable.Range(0, 1_020).Select(i => $"customer-{i}")]);
        var clock = new LaterClock(TimeSpan.FromDays(1));
        await using var node = await ApiNode.StartAsync(_folder, clock.AddTo, Settings);

        while (endpoint.All.Count is < 2 * 1_020 and var before)
        {
            var start = Stopwatch.GetTimestamp();
            await SweepAsync(node, clock);
            var seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
            await AwaitPassivationAsync(node, endpoint, posts: before + 1);

            // Timers can fire slightly early.
            Assert.InRange(endpoint.All.Count - before, 1, Math.Min(1_000, 120 * seconds));
        }

        Assert.All(endpoint.All.CountBy(post => post.Subscription), posts => Assert.Equal(2, posts.Value));
    }

    [Fact]
    public async Task The_late_retry_of_a_large_backlog_waits_for_memory_and_then_drains_the_queue()
    {
        const int Limit = 1_000_000;
        const int Events = 200;
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        await SuspendAsync(endpoint, [Id], Events);
        var posts = endpoint.All.Count;
        endpoint.Answer = _ => 200;
        var memory = new MemoryBudget(Limit);
        var others = new MemoryBudget.Share(memory);
        others.Hold(EventQueue.None, Limit / 100 * 75);
        var clock = new LaterClock(TimeSpan.FromHours(2));
        await using var node = await ApiNode.StartAsync(_folder, s => clock.AddTo(s.AddSingleton(memory)), Settings);

        await SweepAsync(node, clock);
        var view = await node.GetAsync($"/v1/subscriptions/{Id}");
        Assert.Equal("Suspended", view.GetProperty("phase").GetString());
        Assert.True(view.GetProperty("next_due_at").GetDateTimeOffset() < clock.GetUtcNow());
        Assert.Equal(posts, endpoint.All.Count);

        others.Release();
        await Eventually.TrueAsync(() => endpoint.Distinct == Events, () => $"{endpoint.Distinct} deliveries", Timeout);
    }

    [Fact]
    public async Task Another_node_makes_the_late_retries_of_a_node_that_was_killed()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        var setup = new NodeSetup
        {
            Database = await postgres.NewDatabaseAsync(),
            Settings = [.. Settings, "--Webhook:Delivery:Interval=2s"],
        };
        using var killed = new NodeProcess(setup with { SeedNodes = [setup.ContactPoint] });
        await killed.StartAsync();
        await using var survivor = new LocalNode(
            new NodeSetup { Database = setup.Database, Settings = setup.Settings, SeedNodes = [setup.ContactPoint] });
        await survivor.StartAsync();
        var ids = Enumerable.Range(0, 10).Select(i => $"customer-{i}").ToList();
        var owners = new HashSet<string?>();
        foreach (var id in ids)
        {
            await survivor.CreateSubscriptionAsync(id, endpoint.UrlOf(id));
            await survivor.HandOverUntilAcceptedAsync(id, "event-1");
            await Eventually.TrueAsync(
                async () => (await survivor.ReadSubscriptionAsync(id)).GetProperty("phase").GetString() == "Suspended", id);
            owners.Add((await survivor.ReadSubscriptionAsync(id)).GetProperty("node").GetString());
        }

        Assert.Contains(killed.ContactPoint, owners);
        killed.Kill();
        endpoint.Answer = _ => 200;

        await Eventually.TrueAsync(() => endpoint.Distinct == ids.Count, () => $"all deliveries:\n{survivor.Output}", Timeout);
    }

    /// <summary>Leaves a database in which the subscriptions are suspended, and sharding remembers none of them.</summary>
    private async Task SuspendAsync(ScriptedEndpoint endpoint, string[] ids, int events = 1)
    {
        await using var node = await ApiNode.StartAsync(_folder, Settings);
        await Parallel.ForEachAsync(ids, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (id, _) =>
        {
            await node.CreateAsync(id, endpoint.UrlOf(id));
            for (var i = 0; i < events; i++)
            {
                await node.SendAsync(id, $"event-{i}");
            }
        });
        await AwaitPassivationAsync(node, endpoint, ids.Length);
    }

    /// <summary>Runs the wake sweep once, and keeps it from running by itself.</summary>
    private static async Task SweepAsync(ApiNode node, LaterClock clock)
    {
        var sweep = node.Services.GetServices<IHostedService>().OfType<WakeSweep>().Single();
        await sweep.StopAsync(CancellationToken.None);
        clock.Later += WakeSweep.Interval;
        await sweep.RunOnceAsync(CancellationToken.None);
    }

    private static Task AwaitPassivationAsync(ApiNode node, ScriptedEndpoint endpoint, int posts)
    {
        var region = node.Services.GetRequiredService<IRequiredActor<SubscriptionActor>>().ActorRef;
        return Eventually.TrueAsync(
            async () => endpoint.All.Count >= posts
                && (await region.Ask<ShardRegionStats>(GetShardRegionStats.Instance, Timeout)).Stats.Values.Sum() == 0,
            () => $"{posts} POSTs and no actor; there were {endpoint.All.Count} POSTs",
            Timeout);
    }

    private static async Task<string> ShowAsync(ApiNode node) =>
        (await CommandRunner.RunAsync("subscription", "show", Id, "--url", $"{node.Http.BaseAddress}")).Output;
}
