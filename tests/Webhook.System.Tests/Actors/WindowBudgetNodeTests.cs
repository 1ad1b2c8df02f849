using System.Diagnostics.Metrics;
using System.Net;
using LinqToDB;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;
using Webhook.Persistence;
using Webhook.Persistence.Journal;

namespace Webhook.Tests.Actors;

/// <summary>A whole node whose subscriptions' deduplication windows do not fit into its budget.</summary>
public sealed class WindowBudgetNodeTests : IDisposable
{
    /// <summary>Room for about ten windows that have one id each.</summary>
    private const int Budget = 2_000;

    private static readonly string[] Ids = [.. Enumerable.Range(1, 40).Select(i => $"customer-{i}")];

    private readonly TempFolder _folder = new();
    private MemoryBudget _memory = null!;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task An_export_reads_every_subscription_and_duplicates_are_still_recognized()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await StartAsync();
        await SendToAllAsync(node, endpoint);
        await endpoint.CountAsync(Ids.Length);

        var page = await node.OkAsync(HttpMethod.Post, "/v1/export/secrets");

        Assert.Equal(Ids.Length, page.GetProperty("subscriptions").GetArrayLength());
        await AwaitWithinBudgetAsync();
        foreach (var id in Ids)
        {
            // Each duplicate loads a window, and is rejected if the unloads have fallen behind.
            await Eventually.TrueAsync(() => !_memory.AreWindowsUsedUp, "there is room for another window");
            await node.SendAsync(id, "event-1");
            var view = await node.AwaitAsync(id, view => view.GetProperty("undelivered").GetInt32() == 0, "nothing is queued");
            Assert.Equal(1, view.GetProperty("delivered").GetInt32());
        }
    }

    [Fact]
    public async Task Waiting_subscriptions_are_unloaded_and_all_deliver_after_a_restart()
    {
        string[] settings = ["--Webhook:Delivery:Interval=00:00:02", "--Webhook:Delivery:Retries=20"];
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        await using (var node = await StartAsync(settings))
        {
            await SendToAllAsync(node, endpoint);
            await AwaitWithinBudgetAsync();
        }

        endpoint.Answer = _ => 200;
        await using var restarted = await StartAsync(settings);

        await Eventually.TrueAsync(() => endpoint.Distinct == Ids.Length, "every event is delivered");
        await AwaitWithinBudgetAsync();
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_subscription_restores_lost_records_before_it_makes_room()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await StartAsync();
        await node.CreateAsync("paused", endpoint.Url);
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/paused/pause");
        await node.SendAsync("paused", "event-1");
        await using var connection = node.Services.GetRequiredService<Database>().Connect();
        await connection.GetTable<JournalRecord>()
            .Where(record => record.PersistenceId == SubscriptionActor.PersistenceIdOf("paused") && record.SequenceNumber > 2)
            .DeleteAsync();

        new MemoryBudget.Share(_memory).Hold(EventQueue.None, 0, Budget);
        await Eventually.TrueAsync(() => _memory.WindowsUsed == 1, "the subscription has left memory");

        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/paused/resume");
        await endpoint.CountAsync(1);
    }

    [Theory]
    [InlineData(1.25, "late")]
    [InlineData(1.5, "are rejected")]
    [Trait("Category", "Gate")]
    public async Task The_node_is_ready_but_degraded_while_windows_delay_or_reject_work(double share, string effect)
    {
        await using var node = await StartAsync();
        new MemoryBudget.Share(_memory).Hold(EventQueue.None, 0, (long)(Budget * share));

        using var ready = await node.Http.GetAsync(new Uri("/healthz/ready", UriKind.Relative));
        // A scrape would also see the gauges of other tests' nodes in this process.
        using var used = new MetricCollector<double>(
            node.Services.GetRequiredService<IMeterFactory>(), WebhookMeter.Name, "webhook.memory.deduplication_used");
        used.RecordObservableInstruments();

        Assert.Equal(HttpStatusCode.OK, ready.StatusCode);
        Assert.Matches($"(?s)Degraded.*memory.*{effect}", await ready.Content.ReadAsStringAsync());
        Assert.Equal(share, used.LastMeasurement?.Value);
    }

    [Fact]
    public async Task Suspended_subscriptions_notify_the_operators_and_leave_a_full_node()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var operators = await ScriptedEndpoint.StartAsync();
        await using var node = await StartAsync("--Webhook:Delivery:Retries=0");
        await node.CreateAsync("_operations", operators.Url);
        await node.CreateAsync("failing", endpoint.Url);
        var others = new MemoryBudget.Share(_memory);
        endpoint.Answer = _ =>
        {
            others.Hold(EventQueue.None, 0, 2 * Budget);
            return 504;
        };

        await node.SendAsync("failing", "event-1");

        await operators.CountAsync(1);
        await Eventually.TrueAsync(() => _memory.WindowsUsed == 2, "both subscriptions have left memory");
    }

    private static async Task SendToAllAsync(ApiNode node, ScriptedEndpoint endpoint)
    {
        foreach (var id in Ids)
        {
            await node.CreateAsync(id, endpoint.UrlOf(id));
            await node.SendAsync(id, "event-1");
        }
    }

    private Task<ApiNode> StartAsync(params string[] settings)
    {
        _memory = new MemoryBudget(long.MaxValue, Budget);
        return ApiNode.StartAsync(_folder, services => services.AddSingleton(_memory), settings);
    }

    private Task AwaitWithinBudgetAsync() =>
        Eventually.TrueAsync(() => _memory.WindowsUsed is > 0 and <= 1, "the windows fit into their budget");
}
