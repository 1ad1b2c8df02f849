using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Clustering;
using Webhook.Messages;

namespace Webhook.Cluster.Actors;

/// <summary>
/// Checks that the shard coordinator and this node's shards reply, and that no shard keeps restarting. Otherwise the node is only
/// degraded, because its other shards may still work, and a restart would not repair their records.
/// </summary>
internal sealed class ShardingMonitor(IServiceProvider services, TimeProvider clock) : BackgroundService, IHealthCheck
{
    private const string Coordinator = "the shard coordinator";
    private const int MaxNamed = 5;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>Longer than the three seconds for which a region waits for its shards.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    private volatile IReadOnlyList<string> _silent = [];
    private volatile IReadOnlyList<string> _restarting = [];

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(
            _silent is { Count: > 0 } silent
                ? HealthCheckResult.Degraded(
                    $"Sharding is stuck: no reply for over a minute from {Join(silent)}. Run \"database verify\", which checks "
                        + "the database login and the sharding records, and names the fix.")
            : _restarting is { Count: > 0 } restarting
                ? HealthCheckResult.Degraded(
                    $"Sharding is stuck: over a minute of repeated restarts of {Join(restarting)}. The node's log has the "
                        + "cause, such as failing database writes.")
            : HealthCheckResult.Healthy());

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var system = services.GetRequiredService<ActorSystem>();
        var cluster = Akka.Cluster.Cluster.Get(system);
        var region = await services.GetRequiredService<IRequiredActor<SubscriptionActor>>().GetAsync(stoppingToken);
        var silence = new ShardingSilence(clock);
        var restarts = new ShardRestarts(clock);
        using var timer = new PeriodicTimer(Interval, clock);
        while (await timer.WaitForNextTickAsync(stoppingToken) && !cluster.IsTerminated)
        {
            if (cluster.SelfMember.Status != MemberStatus.Up)
            {
                continue;
            }

            var regions = TryAsync(region.Ask<CurrentRegions>(GetCurrentRegions.Instance, Timeout, stoppingToken));
            var shards = await TryAsync(region.Ask<ShardRegionStats>(GetShardRegionStats.Instance, Timeout, stoppingToken));
            var silent = shards?.Failed.Select(NameOf).ToList() ?? [];
            if (await regions is not { Regions.Count: > 0 } || await IsCoordinatorStoreDownAsync(system, stoppingToken))
            {
                silent.Add(Coordinator);
            }

            var replied = shards?.Stats.Keys.ToList() ?? [];
            _silent = silence.Observe(silent, replied.Select(NameOf));
            _restarting = restarts.Observe(await Task.WhenAll(replied.Select(GetIncarnationAsync)));
        }

        // A shard keeps its reference when it restarts, but creates a new store.
        async Task<(string, object?)> GetIncarnationAsync(string shard) => (
            NameOf(shard),
            (await IdentifyAsync(system.ActorSelection(region.Path / shard / Ids.ShardStore), stoppingToken))?.Subject);
    }

    private static string NameOf(string shard) => $"shard {shard}";

    private static string Join(IReadOnlyList<string> parts) =>
        string.Join(", ", parts.Take(MaxNamed)) + (parts.Count > MaxNamed ? $" and {parts.Count - MaxNamed} more" : "");

    private static Task<ActorIdentity?> IdentifyAsync(ActorSelection actor, CancellationToken cancellation) =>
        TryAsync(actor.Ask<ActorIdentity>(new Identify(null), Timeout, cancellation));

    private static async Task<T?> TryAsync<T>(Task<T> query)
        where T : class
    {
        try
        {
            return await query;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // A failure counts as no reply. An exception that escaped this service would shut the node down.
            return null;
        }
    }

    /// <summary>
    /// Whether this node hosts the coordinator, and the coordinator's store is waiting for a restart, as it does when it cannot
    /// read its records. Such a coordinator keeps replying until it has to allocate a shard.
    /// </summary>
    private static async Task<bool> IsCoordinatorStoreDownAsync(ActorSystem system, CancellationToken cancellation)
    {
        const string supervisor = $"{ShardingRecords.CoordinatorId}/RememberEntitiesStore";
        return await IdentifyAsync(system.ActorSelection(supervisor), cancellation) is { Subject: not null }
            && await IdentifyAsync(system.ActorSelection($"{supervisor}/coordinator"), cancellation) is { Subject: null };
    }
}
