using Akka.Actor;
using Akka.Cluster;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Webhook.Persistence;

namespace Webhook.Cluster.Clustering;

/// <summary>
/// Joins the cluster that shares this node's database, or bootstraps one. Then writes heartbeats until the actor system
/// terminates.
/// </summary>
/// <remarks>
/// This replaces Akka's seed node process, which has two problems. Its first seed node bootstraps a cluster whenever it reaches
/// no other node, so a network fault causes a split brain. It also admits any node, including one on a copy of the database,
/// which would store accepted events in the copy. Here, no node joins, bootstraps or is evicted while the database is unavailable
/// or read-only.
/// </remarks>
internal sealed partial class ClusterJoinService(
    ClusterOptions options,
    RemotingOptions remoting,
    IServiceProvider services,
    MemberTable members,
    PeerTracker tracker,
    HeartbeatEvidence evidence,
    HeartbeatWatchdog watchdog,
    Database database,
    Func<ActorSystem, CancellationToken, Task<HealthCheckResult>> checkDatabase,
    JoinStatus status,
    DatabaseLosses losses,
    DatabaseEpoch epoch,
    TimeProvider clock,
    ILogger<ClusterJoinService> log
) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan DatabaseTimeout = TimeSpan.FromSeconds(5);

    /// <summary>How long a node that cannot join the other nodes on its database waits for them to stop.</summary>
    private static readonly TimeSpan ReplacementTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Akka's own join retries are disabled (see <c>webhook.hocon</c>), because each attempt needs fresh proof of a shared
    /// database. A restarted node needs two attempts: the first only removes its previous incarnation.
    /// </summary>
    private static readonly TimeSpan JoinRetryInterval = TimeSpan.FromSeconds(2);

    private long? _warnedAt;
    private long? _joinRequestedAt;
    private string? _databaseFault;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var cluster = Akka.Cluster.Cluster.Get(services.GetRequiredService<ActorSystem>());
        var process = ProcessIdentity.ListeningOn(remoting.HostName, cluster.SelfAddress.Port ?? 0, Delivers(cluster.SelfRoles));
        TrackPeers(cluster.System);
        var written = await JoinAsync(cluster, process, stoppingToken);
        if (cluster.SelfMember.Status != MemberStatus.Removed)
        {
            await Task.WhenAll(
                RunHeartbeatsAsync(cluster, process.Text, written, stoppingToken), watchdog.RunAsync(cluster, stoppingToken));
        }

        await ForgetAsync(process.Text, CancellationToken.None);
    }

    /// <summary>
    /// Runs until the node has joined. Returns whether a bootstrap claim may have written the node's row to the member table.
    /// </summary>
    private async Task<bool> JoinAsync(Akka.Cluster.Cluster cluster, ProcessIdentity process, CancellationToken stopping)
    {
        var self = cluster.SelfAddress;
        // With discovery through the database, every node acts as its own first seed node.
        Address[] seeds = options.Discovery == Discovery.Database ? [self] : [.. options.SeedNodes.Select(Address.Parse)];
        Address[] otherSeeds = [.. seeds.Where(seed => !seed.Equals(self))];
        var claim = new BootstrapClaim(self, seeds, process, clock);
        var heartbeats = new LiveHeartbeats(clock);
        var written = false;
        long? stuckSince = null;
        long? unprovenSince = null;
        // Report a status now: the first seed node lookup can take seconds, and the health check needs a reason meanwhile.
        status.Report(SeedNodePolicy.ObstacleFor(self, seeds, [], [], unprovenFor: null), $"{self}", options.SeedNodes, []);
        while (IsOutside(cluster) && !stopping.IsCancellationRequested)
        {
            var pause = PauseAsync(PollInterval, cluster.System, stopping);
            // Treat a read-only database as unavailable: members cannot write heartbeats either, and must not be presumed dead.
            var rows = await CanWriteAsync(cluster.System, stopping) ? await ReadAsync(stopping) : null;
            var others = rows?.Where(row => row.Process != process.Text).ToList();
            var live = heartbeats.Observe(others);
            var mayClaim = claim.Observe(rows);
            var hasOtherMode = live.Any(row => !process.HasSameDeliveryMode(row.Process));
            var isAddressTaken = SeedNodePolicy.IsAddressTaken(self, seeds, live);
            // Other members' heartbeats can advance before that of a node with this address, which a join would evict.
            var contacts = hasOtherMode || claim.MayShareAddress ? [] : SeedNodePolicy.Contacts(self, seeds, live);

            // A node with a wrong connection string must neither bootstrap a cluster nor join one that it finds in that database.
            var unprovenSeed = rows is not null && !claim.MayShareAddress && !contacts.Intersect(otherSeeds).Any()
                ? await MemberLookup.FindAsync(cluster, otherSeeds, stopping)
                : null;
            var hasUnprovenCluster = unprovenSeed is not null;
            unprovenSince = hasUnprovenCluster ? unprovenSince ?? clock.GetTimestamp() : null;
            // A predecessor's abandoned transaction can hold this node's row. Without heartbeats, the node could not write.
            var isRowLocked = contacts is not [] && !database.Engine.IsEmbedded
                && !await TryAsync(token => members.WaitUntilUnlockedAsync($"{self}", token), stopping);
            if (!hasUnprovenCluster && !isRowLocked)
            {
                await RequestJoinAsync(cluster, contacts, stopping);
            }

            if (!IsOutside(cluster))
            {
                break;
            }

            var claimed = false;
            var bootstraps = claim.CanBootstrap;
            if (mayClaim && !hasUnprovenCluster)
            {
                // The row may be written even if the call times out.
                written = true;
                claimed = await TryAsync(
                    token => members.ClaimAsync($"{self}", process.Text, claim.Dead, bootstraps, token), stopping);
            }
            else if (written)
            {
                written = !await ForgetAsync(process.Text, stopping);
            }

            claim.RecordClaim(claimed);

            // The database may have been restored while no node was running.
            if (claimed && bootstraps && await TryAsync(epoch.ReplaceAsync, stopping))
            {
                status.Report(JoinObstacle.Searching, $"{self}", options.SeedNodes, []);
                // With this node's row in SQLite's main file, "database copy" can tell that a WAL is missing.
                await TryAsync(database.CheckpointWalAsync, stopping);
                await BootstrapAsync(cluster, claim.Dead.Where(row => !process.Replaces(row.Process)), stopping);
                break;
            }

            var obstacle = SeedNodePolicy.ObstacleFor(
                self, seeds, rows is null ? null : claim.Alive, live,
                unprovenSince is { } unproven ? clock.GetElapsedTime(unproven) : null);
            if (hasOtherMode || isRowLocked)
            {
                obstacle = hasOtherMode ? JoinObstacle.DifferentDeliveryMode : JoinObstacle.RowLocked;
            }

            if (obstacle == JoinObstacle.DifferentDatabase)
            {
                obstacle = await AskWhyUnprovenAsync(cluster.System, $"{unprovenSeed}");
            }

            status.Report(obstacle, $"{self}", options.SeedNodes, others ?? []);

            var isStuck = isAddressTaken
                || (otherSeeds is [] && claim.Alive.Count > 0 && SeedNodePolicy.Contacts(self, seeds, claim.Alive) is []);
            string[] blocking = isAddressTaken ? [$"{self}"] : [.. claim.Alive.Select(m => m.Address)];
            stuckSince = isStuck ? stuckSince ?? StartWaiting(blocking) : null;
            if (stuckSince is { } since && clock.GetElapsedTime(since) >= ReplacementTimeout)
            {
                _ = CoordinatedShutdown.Get(cluster.System).Run(new AnotherNodeReason(self, blocking, options, remoting));
                break;
            }

            await pause;
        }

        return written;
    }

    /// <summary>Only the seed node knows whether its heartbeats are failing or are going to another database.</summary>
    private async Task<JoinObstacle> AskWhyUnprovenAsync(ActorSystem system, string seed)
    {
        if (await ClusterReports.AskAsync(system, seed, CancellationToken.None) is { } report)
        {
            status.MembersWithoutDatabase = report.HeartbeatsCommittedFor == 0 ? report.MembersWithoutDatabase ?? [seed] : [];
        }

        return status.MembersWithoutDatabase is [] ? JoinObstacle.DifferentDatabase : JoinObstacle.MembersWithoutDatabase;
    }

    private static bool Delivers(IEnumerable<string> roles) => !roles.Contains(NetworkSetup.DeliveryOffRole);

    private static bool IsOutside(Akka.Cluster.Cluster cluster) =>
        cluster is { IsTerminated: false, SelfMember.Status: MemberStatus.Removed };

    private async Task RequestJoinAsync(Akka.Cluster.Cluster cluster, IReadOnlyList<Address> contacts, CancellationToken stopping)
    {
        if (_joinRequestedAt is { } last && clock.GetElapsedTime(last) < JoinRetryInterval)
        {
            return;
        }

        if (await MemberLookup.FindAsync(cluster, contacts, stopping) is { } member && IsOutside(cluster))
        {
            _joinRequestedAt = clock.GetTimestamp();
            LogContacts($"{member}", "its heartbeats prove that it shares this node's database");
            cluster.Join(member);
        }
    }

    /// <summary>
    /// Returns once the node is a member. Akka joins asynchronously, and meanwhile the node must neither bootstrap again nor
    /// withdraw its claim.
    /// </summary>
    private async Task BootstrapAsync(
        Akka.Cluster.Cluster cluster, IEnumerable<MemberHeartbeat> stale, CancellationToken stopping)
    {
        if (string.Join(", ", stale.Select(row => row.Address)) is { Length: > 0 } addresses)
        {
            LogStaleMembers(addresses);
        }

        LogContacts($"{cluster.SelfAddress}", "this node is bootstrapping a new cluster");
        cluster.Join(cluster.SelfAddress);
        while (IsOutside(cluster) && !stopping.IsCancellationRequested)
        {
            await PauseAsync(PollInterval, cluster.System, stopping);
        }
    }

    private long StartWaiting(string[] others)
    {
        LogWaiting(string.Join(", ", others), ReplacementTimeout.TotalSeconds);
        return clock.GetTimestamp();
    }

    /// <summary>
    /// Tests write access by writing to the health check's table, <c>webhook_probe</c>. The member table is not used for this,
    /// because members would mistake the row for a second cluster.
    /// </summary>
    private async Task<bool> CanWriteAsync(ActorSystem system, CancellationToken stopping)
    {
        var result = await TryAsync<HealthCheckResult?>(async token => await checkDatabase(system, token), stopping);
        if (result?.Description is { } fault && fault != _databaseFault)
        {
            LogDatabaseCheckFailed(fault);
        }

        _databaseFault = result?.Description;
        return result?.Status == HealthStatus.Healthy;
    }

    private Task<IReadOnlyList<MemberHeartbeat>?> ReadAsync(CancellationToken stopping) =>
        TryAsync<IReadOnlyList<MemberHeartbeat>>(token => members.ReadAsync(SeedNodePolicy.MemberWindow, token), stopping);

    private Task<bool> ForgetAsync(string process, CancellationToken stopping) =>
        TryAsync(token => members.ForgetAsync(process, token), stopping);

    private Task<Task> PauseAsync(TimeSpan time, ActorSystem system, CancellationToken stopping) =>
        Task.WhenAny(Task.Delay(time, clock, stopping), system.WhenTerminated);

    private Task<bool> TryAsync(Func<CancellationToken, Task> work, CancellationToken stopping) => TryAsync(
        async token =>
        {
            await work(token);
            return true;
        },
        stopping);

    /// <summary>Returns the default value if the database call fails or times out. The next loop iteration retries it.</summary>
    private Task<T?> TryAsync<T>(Func<CancellationToken, Task<T>> work, CancellationToken stopping) =>
        TryAsync(work, DatabaseTimeout, stopping);

    private async Task<T?> TryAsync<T>(Func<CancellationToken, Task<T>> work, TimeSpan limit, CancellationToken stopping)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        timeout.CancelAfter(limit);
        try
        {
            var result = await work(timeout.Token).WaitAsync(timeout.Token);
            // A commit that is cancelled while it waits for a synchronous standby reports success.
            timeout.Token.ThrowIfCancellationRequested();
            _warnedAt = null;
            return result;
        }
        catch (Exception e) when (!stopping.IsCancellationRequested)
        {
            if (_warnedAt is not { } last || clock.GetElapsedTime(last) >= WarningInterval)
            {
                _warnedAt = clock.GetTimestamp();
                LogFault(database.Describe(e));
            }
        }
        catch (Exception)
        {
            // The caller has given up, so the result no longer matters.
        }

        return default;
    }

    [LoggerMessage(LogLevel.Information, "Joining {Contacts}: {Role}.")]
    private partial void LogContacts(string contacts, string role);

    [LoggerMessage(LogLevel.Warning, "{Fault} This node will not join a cluster until it can read and write the database.")]
    private partial void LogDatabaseCheckFailed(string fault);

    [LoggerMessage(
        LogLevel.Warning,
        "Not joining {Members}: their heartbeats are not advancing, so they have crashed or this database is a copy. "
            + "Bootstrapping a new cluster instead."
    )]
    private partial void LogStaleMembers(string members);

    [LoggerMessage(
        LogLevel.Warning,
        "Another node is using the same database: {Members}. Waiting up to {Seconds} s for it to stop before taking over."
    )]
    private partial void LogWaiting(string members, double seconds);

    [LoggerMessage(LogLevel.Warning, "Failed to read or write the member table: {Fault}. Will retry.")]
    private partial void LogFault(string fault);
}
