using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Repair;
using Webhook.Domain;
using Webhook.Messages;
using Webhook.Persistence;
using Webhook.Tests.Domain;

namespace Webhook.Tests.Actors;

[Trait("Category", "Gate")]
public sealed class FailoverRepairTests
{
    private const string Id = TestSubscription.Id;

    [Fact]
    public async Task A_running_subscription_restores_its_records_when_the_heartbeat_shows_a_loss()
    {
        await using var node = await ApiNode.StartAsync();
        await CreatePausedAsync(node);
        await node.SendAsync(Id, "lost");
        var database = node.Services.GetRequiredService<Database>();
        var heartbeats = new HashSet<long>();
        await Eventually.TrueAsync(
            async () => heartbeats.Add(await ReadAsync("SELECT max(seen_at) FROM webhook_members")) && heartbeats.Count == 2,
            "a heartbeat");

        await database.WriteAsync(connection => connection.ExecuteAsync(
            $"DELETE FROM journal WHERE persistence_id = 'subscription-{Id}'; UPDATE webhook_members SET seen_at = seen_at - 60000"));
        await Eventually.TrueAsync(
            async () => await ReadAsync($"SELECT count(*) FROM journal WHERE persistence_id = 'subscription-{Id}'") > 0,
            "the records are back");
        var rounds = node.Services.GetRequiredService<RepairRounds>();
        await Eventually.TrueAsync(() => rounds is { Current: 1, Status.IsCheckingStates: false }, "the repair has ended");

        Task<long> ReadAsync(string query) => database.ReadAsync(connection => connection.ExecuteAsync<long>(query));
    }

    /// <summary>A standby that lagged by under a second can have the last heartbeat, and still lack records.</summary>
    [Fact]
    public async Task A_running_subscription_restores_its_records_when_the_heartbeat_reaches_another_server()
    {
        await using var node = await ApiNode.StartAsync();
        await CreatePausedAsync(node);
        await using var connection = node.Services.GetRequiredService<Database>().Connect();
        var records = $"journal WHERE persistence_id = 'subscription-{Id}'";
        await connection.ExecuteAsync($"DELETE FROM {records}");

        node.Services.GetRequiredService<HeartbeatEvidence>().Writing(new ServerIdentity("former"), CancellationToken.None);

        await Eventually.TrueAsync(
            async () => await connection.ExecuteAsync<long>($"SELECT count(*) FROM {records}") > 0, "the records are back");
    }

    [Fact]
    public async Task A_customers_pause_that_a_failover_has_lost_is_restored_and_survives_a_restart()
    {
        const string path = $"/v1/subscriptions/{Id}";
        using var folder = new TempFolder();
        await using (var node = await ApiNode.StartAsync(folder))
        {
            await node.OkAsync(HttpMethod.Put, path, """{"callback_url":"http://127.0.0.1:1/hook","customer":"acme"}""");
            await node.OkAsync(HttpMethod.Post, $"{path}/customer-pause");
            await using var connection = node.Services.GetRequiredService<Database>().Connect();
            Assert.Equal(1, await connection.ExecuteAsync("DELETE FROM journal WHERE manifest = 'pb1'"));

            node.Services.GetRequiredService<HeartbeatEvidence>().Writing(new ServerIdentity("former"), CancellationToken.None);

            var rounds = node.Services.GetRequiredService<RepairRounds>();
            await Eventually.TrueAsync(() => rounds is { Current: > 0, Status.IsCheckingStates: false }, "the repair has ended");
        }

        await using var restarted = await ApiNode.StartAsync(folder);
        Assert.Equal("""["customer"]""", (await restarted.GetAsync(path)).GetProperty("paused_by").GetRawText());
    }

    /// <summary>Otherwise an outbox that asks another node would not resend its events.</summary>
    [Fact]
    public async Task A_node_that_finds_a_loss_replaces_the_epoch_without_a_checkpoint_request()
    {
        await using var node = await ApiNode.StartAsync();
        await using var connection = node.Services.GetRequiredService<Database>().Connect();
        var before = await ReadEpochAsync();

        var now = DateTimeOffset.UtcNow;
        node.Services.GetRequiredService<DatabaseLosses>().Report(new DatabaseLoss(now.AddMinutes(-1), now, IsExact: true));

        await Eventually.TrueAsync(async () => await ReadEpochAsync() != before, "the epoch is replaced");

        Task<string> ReadEpochAsync() => connection.ExecuteAsync<string>("SELECT epoch FROM webhook_epoch");
    }

    [Fact]
    public async Task A_subscription_that_sharding_has_forgotten_is_started_to_restore_its_state()
    {
        await using var node = await ApiNode.StartAsync();
        await LeaveStateAsync(node);
        Assert.Equal(["kept", "lost"], await QueuedAsync(node));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Lost_events_are_resent_to_an_incarnation_that_did_not_get_the_state_unless_the_id_was_reused(bool isReused)
    {
        await using var node = await ApiNode.StartAsync();
        await CreatePausedAsync(node);
        if (isReused)
        {
            await node.OkAsync(HttpMethod.Delete, $"/v1/subscriptions/{Id}");
            await CreatePausedAsync(node);
        }

        await node.SendAsync(Id, "kept");
        await node.SendAsync(Id, "newer");
        await LeaveStateAsync(node);
        Assert.Equal(isReused ? ["kept", "newer"] : (string[])["kept", "newer", "lost"], await QueuedAsync(node));
    }

    [Fact]
    public async Task Lost_events_of_a_cancelled_subscription_are_counted_and_named()
    {
        var log = new LogLines();
        await using var node = await ApiNode.StartAsync(folder: null, services => services.AddSingleton<ILoggerProvider>(log));
        await CreatePausedAsync(node);
        await node.SendAsync(Id, "kept");
        await node.OkAsync(HttpMethod.Delete, $"/v1/subscriptions/{Id}");
        await LeaveStateAsync(node);
        var line = Assert.Single(log, line => line.Contains("cancelled", StringComparison.Ordinal));
        Assert.Contains(" 1 ", line, StringComparison.Ordinal);
        Assert.EndsWith("#2 lost", line, StringComparison.Ordinal);
    }

    private static async Task CreatePausedAsync(ApiNode node)
    {
        await node.CreateAsync(Id, "http://127.0.0.1:9/hook");
        await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{Id}/pause");
    }

    /// <summary>Leaves a stopped actor's state on the node, and waits until the node has dealt with it.</summary>
    private static async Task LeaveStateAsync(ApiNode node)
    {
        var before = TestSubscription.Active();
        before.Pause();
        foreach (var eventId in new[] { "kept", "lost" })
        {
            before.Accept(eventId, LessonPayload.Render(Lessons.Sample(Id, eventId)));
        }

        var stopped = node.Services.GetRequiredService<StoppedActors>();
        stopped.AddState(Id, new SubscriptionSnapshot(before.Durable, []), Lineage.None, before.Now);
        await Eventually.TrueAsync(() => stopped.States.Count == 0, "the state is resolved", seconds: 60);
    }

    private static async Task<IEnumerable<string?>> QueuedAsync(ApiNode node) =>
        (await node.GetAsync($"/v1/subscriptions/{Id}/events?state=undelivered")).GetProperty("events").EnumerateArray()
            .Select(e => e.GetProperty("event_id").GetString());
}
