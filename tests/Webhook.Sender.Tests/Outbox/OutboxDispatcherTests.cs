using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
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

        Assert.DoesNotContain("0.7.0", service.Log.LatestRecord.Message, StringComparison.Ordinal);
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

    private async Task<ServiceInstance> StartAsync()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        var times = DispatchTimes.Default with { CheckpointInterval = TimeSpan.FromHours(1) };
        var service = await ServiceInstance.StartAsync(database.Connect, _cluster, Keep, times: times);
        await Eventually.TrueAsync(() => service.Log.Collector.Count > 0, "the first checkpoint is logged");
        return service;
    }
}
