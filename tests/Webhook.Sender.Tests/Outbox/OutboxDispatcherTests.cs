using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

public sealed class OutboxDispatcherTests(ServiceDatabases databases) : IClassFixture<ServiceDatabases>
{
    private static readonly TimeSpan Keep = TimeSpan.FromDays(2);

    private readonly RestorableCluster _cluster = new();

    [Fact]
    public async Task Polling_runs_under_an_unsampled_span_but_sending_does_not()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        await database.CommitAsync(new LessonOutbox(database.Connect), Lessons.Sample("a", "event-1"));
        ConcurrentQueue<Activity?> queries = [], sends = [];
        _cluster.BeforeReceipt = (_, _) => Task.Run(() => sends.Enqueue(Activity.Current), CancellationToken.None);
        using var startup = new Activity("startup") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start();

        await using var service = await ServiceInstance.StartAsync(
            () =>
            {
                queries.Enqueue(Activity.Current);
                return database.Connect();
            },
            _cluster, Keep);
        await database.UntilHandedOverAsync();

        Assert.All(queries, parent => Assert.False(parent?.Recorded));
        Assert.Null(Assert.Single(sends));
    }

    [Fact]
    public async Task A_cancelled_checkpoint_request_is_not_blamed_on_old_nodes()
    {
        var service = await StartAsync();
        _cluster.BeforeRead = _ => throw new OperationCanceledException();

        await service.DisposeAsync();

        Assert.Equal(LogLevel.Warning, service.Log.LatestRecord.Level);
    }

    [Fact]
    public async Task Concurrent_stops_share_one_final_check()
    {
        var service = await StartAsync();
        var reads = _cluster.Reads;

        await Task.WhenAll(service.DisposeAsync().AsTask(), service.DisposeAsync().AsTask());

        Assert.Equal(reads + 1, _cluster.Reads);
        Assert.DoesNotContain(service.Log.Collector.GetSnapshot(), line => line.Level >= LogLevel.Warning);
    }

    [Fact]
    public async Task An_instance_logs_the_outbox_id_and_its_database_even_without_the_lease()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        await using var holder = await ServiceInstance.StartAsync(database.Connect, _cluster, Keep);
        await Eventually.TrueAsync(() => _cluster.IsCurrent, "a checkpoint is written");

        await using var standby = await ServiceInstance.StartAsync(database.Connect, _cluster, Keep);

        await Eventually.TrueAsync(() => standby.Log.Collector.Count > 0, "the id is logged");
        Assert.Equal(_cluster.OutboxId, standby.Log.LatestRecord.GetStructuredStateValue("Outbox"));
        Assert.Equal(standby.Table.DatabaseName, standby.Log.LatestRecord.GetStructuredStateValue("Database"));
    }

    [Theory]
    [InlineData(RejectReason.NoSubscription, LogLevel.Information)]
    [InlineData(RejectReason.OutboxFull, LogLevel.Warning)]
    public async Task The_log_names_a_subscription_that_accepts_nothing(RejectReason reason, LogLevel level)
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite);
        var sender = new FakeLessonEventSender { Answer = e => new Rejected(e.SubscriptionId, e.EventId, reason, null, "") };
        await using var service = await ServiceInstance.StartAsync(database.Connect, sender);

        await database.CommitAsync(service.Outbox, Lessons.Sample("a", "event-1"));

        await Eventually.TrueAsync(() => service.Log.Collector.Count > 0, "the rejection is logged");
        var line = service.Log.LatestRecord;
        Assert.Equal((level, "a"), (line.Level, line.GetStructuredStateValue("Subscription")));
    }

    [Fact]
    public async Task Each_new_cause_of_an_outage_is_logged_once()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        var cause = "shutting down";
        await using var service = await ServiceInstance.StartAsync(
            () => Volatile.Read(ref cause) is { Length: > 0 } error ? throw new IOException(error) : database.Connect(),
            new FakeLessonEventSender());
        await Eventually.TrueAsync(() => service.Log.Collector.Count == 1, "the first cause is logged");

        Volatile.Write(ref cause, "wrong password");
        await Eventually.TrueAsync(() => service.Log.Collector.Count == 2, "the second cause is logged");
        Volatile.Write(ref cause, "");
        await Eventually.TrueAsync(() => service.Log.Collector.Count == 3, "the recovery is logged");

        Assert.Equal(
            ["shutting down", "wrong password", null],
            service.Log.Collector.GetSnapshot().Select(line => line.GetStructuredStateValue("Error")));
    }

    private async Task<ServiceInstance> StartAsync()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        var times = DispatchTimes.Default with
        {
            CheckpointInterval = TimeSpan.FromHours(1),
            CheckpointTimeout = TimeSpan.FromMinutes(1),
        };
        var service = await ServiceInstance.StartAsync(database.Connect, _cluster, Keep, times: times);
        await Eventually.TrueAsync(() => service.Log.Collector.Count > 1, "the id and the first checkpoint are logged");
        return service;
    }
}
