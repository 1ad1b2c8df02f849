using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Cluster;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Repair;
using Webhook.Persistence;

namespace Webhook.Tests.Clustering;

[SuppressMessage("Design", "CA1001", Justification = "Disposed by DisposeAsync.")]
[Trait("Category", "Gate")]
public sealed class ClusterJoinServiceTests : IAsyncLifetime
{
    // Sorts after every loopback address, so that the cluster sizes decide.
    private const string B = "akka.tcp://webhook@node-b:4053";
    private const string C = "akka.tcp://webhook@node-c:4053";

    private const string Hocon = """
        akka.loglevel = OFF
        akka.stdout-loglevel = OFF
        akka.actor.provider = cluster
        akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }
        akka.coordinated-shutdown.exit-clr = off
        """;

    private readonly TempFolder _folder = new();
    private readonly FakeTimeProvider _clock = new();
    private readonly FakeTimeProvider _leaseClock = new();
    private readonly RepairRounds _repair = new();
    private readonly LogLines _lines = [];
    private readonly ILoggerFactory _logging;
    private readonly Database _database;
    private readonly MemberTable _table;
    private readonly PeerTracker _tracker;
    private readonly ActorSystem _system = ActorSystem.Create(NetworkSetup.SystemName, Hocon);
    private ClusterJoinService? _join;
    private volatile bool _isReadOnly;
    private volatile bool _isDatabaseSlow;

    public ClusterJoinServiceTests()
    {
        _logging = LoggerFactory.Create(logging => logging.SetMinimumLevel(LogLevel.Information).AddProvider(_lines));
        _database = Database.Open(
            DatabaseProvider.Sqlite, $"Data Source={Path.Combine(_folder.Path, "webhook.db")}",
            guard: () => _leaseClock.Advance(_isDatabaseSlow ? WriteGate.Lease : TimeSpan.Zero), _leaseClock);
        _table = new MemberTable(_database);
        _tracker = new PeerTracker(_clock);
    }

    private Akka.Cluster.Cluster Cluster => Akka.Cluster.Cluster.Get(_system);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _system.Terminate();
        await (_join?.StopAsync(CancellationToken.None) ?? Task.CompletedTask);
        _join?.Dispose();
        _logging.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Member_of_the_smaller_cluster_shuts_down_in_a_split_brain()
    {
        await JoinAsync();
        await UntilAsync(() => Cluster.SelfMember.Status == MemberStatus.Up, "it founded a cluster");
        await UntilAsync(() => Cluster.IsTerminated, "it gave way", B, C);
        Assert.Contains(
            _lines,
            l => l.Contains("Split brain", StringComparison.Ordinal)
                && l.Contains(B, StringComparison.Ordinal)
                && l.EndsWith("this node is shutting down.", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Member_of_the_larger_cluster_logs_the_split_brain_and_keeps_running()
    {
        await JoinAsync();
        await UntilAsync(() => Cluster.SelfMember.Status == MemberStatus.Up, "it founded a cluster");
        await UntilAsync(() => _lines.Any(l => l.EndsWith("the other cluster must stop.", StringComparison.Ordinal)), "it spoke of the other", B);
        Assert.Equal(MemberStatus.Up, Cluster.SelfMember.Status);
    }

    [Theory]
    [InlineData("0.21.0", true)]
    [InlineData("0.22.0", false)]
    public async Task A_node_that_joins_is_downed_if_it_is_older_than_the_previous_release(string version, bool isDowned)
    {
        await JoinAsync();
        await UntilAsync(() => Cluster.SelfMember.Status == MemberStatus.Up, "the node has bootstrapped a cluster");
        using var system = ActorSystem.Create(NetworkSetup.SystemName, $"{Hocon}\nakka.cluster.app-version = \"{version}\"");
        var other = Akka.Cluster.Cluster.Get(system);

        other.Join(Cluster.SelfAddress);

        await Eventually.TrueAsync(
            () => isDowned ? other.IsTerminated : other.SelfMember.Status == MemberStatus.Up, "the node is downed or admitted");
        Assert.Equal(isDowned, _lines.Any(line => line.Contains($"{version}, which is too old", StringComparison.Ordinal)));
        Assert.Equal(MemberStatus.Up, Cluster.SelfMember.Status);
    }

    [Fact]
    public async Task Last_heartbeats_of_removed_members_are_no_second_cluster()
    {
        await JoinAsync();
        await UntilAsync(() => Cluster.SelfMember.Status == MemberStatus.Up, "the node has bootstrapped a cluster");
        // The database's clock stands almost still, so these rows stay recent throughout.
        await _table.HeartbeatAsync(B, B);
        await _table.HeartbeatAsync(C, C);
        await AdvanceAsync(SeedNodePolicy.MemberWindow * 0.9);
        await _table.HeartbeatAsync(B, B);
        await _table.HeartbeatAsync(C, C);
        await AdvanceAsync(SeedNodePolicy.MemberWindow);

        Assert.DoesNotContain(_lines, line => line.Contains("Split brain", StringComparison.Ordinal));

        Task AdvanceAsync(TimeSpan time)
        {
            var until = _clock.GetUtcNow() + time;
            return UntilAsync(() => _clock.GetUtcNow() >= until, "the time has passed");
        }
    }

    [Fact]
    public async Task Member_that_was_replaced_by_another_process_shuts_down()
    {
        await JoinAsync();
        await UntilAsync(() => Cluster.SelfMember.Status == MemberStatus.Up, "it founded a cluster");
        await UntilAsync(() => Cluster.IsTerminated, "it ended", $"{Cluster.SelfAddress}");
        Assert.Contains(_lines, l => l.Contains("replaced this node", StringComparison.Ordinal));
        Assert.DoesNotContain(_lines, l => l.Contains("back in time", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Heartbeat_that_takes_longer_than_the_lease_does_not_open_the_write_gate()
    {
        await JoinAsync();
        _tracker.Add(new MemberId(B, Uid: 1));
        await UntilAsync(() => _tracker.ConfirmedAt is not null, "a heartbeat is confirmed");
        Assert.True(_database.WriteGate.IsOpen);

        _isDatabaseSlow = true;
        _leaseClock.Advance(WriteGate.Lease);
        for (var heartbeat = 0; heartbeat < 10; heartbeat++)
        {
            var previous = _tracker.ConfirmedAt;
            await Eventually.TrueAsync(
                () =>
                {
                    Assert.False(_database.WriteGate.IsOpen);
                    _clock.Advance(TimeSpan.FromSeconds(0.5));
                    return _tracker.ConfirmedAt != previous;
                },
                "a slow heartbeat is confirmed");
        }

        _isDatabaseSlow = false;
        await UntilAsync(() => _database.WriteGate.IsOpen, "a quick heartbeat opens the gate");
    }

    [Fact]
    public async Task Silent_member_is_not_evicted_before_the_configured_StableAfter()
    {
        var stableAfter = TimeSpan.FromMinutes(1);
        var silent = new MemberId(B, Uid: 1);
        await JoinAsync(stableAfter);
        await UntilAsync(() => _tracker.ConfirmedAt is not null, "a heartbeat is confirmed");

        var failedAt = _clock.GetTimestamp();
        _tracker.Add(silent);
        _tracker.SetReachable(silent, isReachable: false);
        await UntilAsync(() => _tracker.FindMembersToDown().Contains(silent), "the member is marked");

        Assert.InRange(_clock.GetElapsedTime(failedAt), stableAfter, TimeSpan.MaxValue);
    }

    [Theory]
    [InlineData(false, false, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public async Task Member_without_a_database_leaves_only_if_it_cannot_hold_the_only_copy_of_events(
        bool hasWritten, bool isRepairing, bool leaves)
    {
        Cluster.Join(Cluster.SelfAddress);
        await UntilAsync(() => Cluster.SelfMember.Status == MemberStatus.Up, "the node is a member");
        if (hasWritten)
        {
            await _database.WriteGate.PassAsync();
        }

        // The peer can write, but gives no proof that the database has this node's records.
        var peer = new NodeReport(0, [], [], [], [], [], 0, 0, 0, []) { HeartbeatsCommittedFor = 3600 };
        var rounds = 0;
        _repair.TrackState(isRepairing ? RepairRounds.Lost : _repair.Current);
        _repair.TrackChange(RepairRounds.Lost);
        var watchdog = new HeartbeatWatchdog(
            AskPeersAsync, _repair, new ClusterOptions(), _database, _tracker, new HeartbeatEvidence(), _clock,
            _logging.CreateLogger<HeartbeatWatchdog>());
        using var stopping = new CancellationTokenSource();
        var watching = watchdog.RunAsync(Cluster, stopping.Token);

        // Rounds are at least a second apart.
        var enough = 2 * EvictionRules.DatabaseGracePeriod.TotalSeconds;
        await UntilAsync(() => watching.IsCompleted || Volatile.Read(ref rounds) > enough, "the grace period has passed");

        Assert.Equal(leaves, watching.IsCompleted);
        Assert.Equal(leaves, !_database.WriteGate.IsOpen);
        await stopping.CancelAsync();

        Task<IReadOnlyDictionary<string, NodeReport>> AskPeersAsync()
        {
            Interlocked.Increment(ref rounds);
            return Task.FromResult<IReadOnlyDictionary<string, NodeReport>>(new Dictionary<string, NodeReport> { [B] = peer });
        }
    }

    [Fact]
    public async Task Bootstrap_replaces_the_epoch_because_the_database_may_have_been_restored()
    {
        var losses = new DatabaseLosses(_repair, new Measured().Meters, _clock, _logging.CreateLogger<DatabaseLosses>());
        var epochs = new DatabaseEpoch(_database, losses, (_, _, _) => Task.CompletedTask);
        var before = await ReadEpochAsync();

        await JoinAsync();
        await UntilAsync(() => Cluster.SelfMember.Status == MemberStatus.Up, "the node has bootstrapped a cluster");

        Assert.NotEqual(before, await ReadEpochAsync());

        Task<string> ReadEpochAsync() => epochs.RunAsync((_, epoch) => Task.FromResult(epoch), CancellationToken.None);
    }

    [Fact]
    public async Task Time_in_which_the_database_was_read_only_does_not_count_against_its_members()
    {
        await _table.HeartbeatAsync(B, B);
        _isReadOnly = true;
        await JoinAsync();
        await UntilAsync(() => _lines.Count(l => l.Contains("read-only replica", StringComparison.Ordinal)) >= 2, "a minute has passed");
        var writableAt = _clock.GetUtcNow();
        _isReadOnly = false;
        await UntilAsync(() => Cluster.SelfMember.Status == MemberStatus.Up, "it bootstrapped a cluster");
        Assert.True(_clock.GetUtcNow() - writableAt > SeedNodePolicy.MemberWindow);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Node_bootstraps_once_and_keeps_its_claim_while_Akka_is_slow_to_join(bool databaseCheckFails)
    {
        var daemon = await FindClusterDaemonAsync();
        daemon.Suspend();
        await JoinAsync();
        await UntilAsync(() => _lines.Any(IsBootstrap), "the node starts to bootstrap");
        _isReadOnly = databaseCheckFails;
        var resumeAt = _clock.GetUtcNow().AddSeconds(15);
        await UntilAsync(() => _clock.GetUtcNow() >= resumeAt, "several poll intervals have passed");
        var rows = await _table.ReadAsync(SeedNodePolicy.MemberWindow, CancellationToken.None);

        daemon.Resume();

        await UntilAsync(() => Cluster.SelfMember.Status == MemberStatus.Up, "the node is a member");
        Assert.Single(_lines, IsBootstrap);
        Assert.Equal($"{Cluster.SelfAddress}", Assert.Single(rows).Address);

        static bool IsBootstrap(string line) => line.Contains("bootstrapping", StringComparison.Ordinal);
    }

    private async Task<IInternalActorRef> FindClusterDaemonAsync()
    {
        var selection = _system.ActorSelection("/system/cluster/core/daemon");
        IActorRef? daemon = null;
        await Eventually.TrueAsync(
            async () => (daemon = (await selection.Ask<ActorIdentity>(new Identify(null), TimeSpan.FromMinutes(1))).Subject) is not null,
            "Akka has started its cluster daemon");
        return (IInternalActorRef)daemon!;
    }

    private Task<HealthCheckResult> CheckDatabaseAsync(ActorSystem system, CancellationToken cancellationToken) =>
        Task.FromResult(_isReadOnly ? HealthCheckResult.Unhealthy("read-only") : HealthCheckResult.Healthy());

    private Task JoinAsync(TimeSpan? stableAfter = null)
    {
        var options = new WebhookOptions { Cluster = new ClusterOptions { SeedNodes = [$"{Cluster.SelfAddress}"] } };
        options.Cluster.StableAfter = stableAfter ?? options.Cluster.StableAfter;
        var losses = new DatabaseLosses(_repair, new Measured().Meters, _clock, _logging.CreateLogger<DatabaseLosses>());
        var evidence = new HeartbeatEvidence();
        var watchdog = new HeartbeatWatchdog(
            () => Task.FromResult<IReadOnlyDictionary<string, NodeReport>>(new Dictionary<string, NodeReport>()), _repair,
            options.Cluster, _database, _tracker, evidence, _clock, _logging.CreateLogger<HeartbeatWatchdog>());
        var epoch = new DatabaseEpoch(_database, losses, (_, _, _) => Task.CompletedTask);
        var calls = new MembershipCalls(_database, _clock, _logging.CreateLogger<MembershipCalls>());
        var downing = new MemberDowning(
            options.Cluster, _table, _tracker, _database, calls, _clock, _logging.CreateLogger<MemberDowning>());
        var heartbeats = new HeartbeatLoop(
            _table, _tracker, evidence, watchdog, downing, _database, calls, losses, epoch, _clock,
            _logging.CreateLogger<HeartbeatLoop>());
        var rollCall = new RollCall(options.Remoting, _clock, _logging.CreateLogger<RollCall>());
        var observer = new JoinObserver(
            _table, _database, calls, rollCall, CheckDatabaseAsync, _clock, _logging.CreateLogger<JoinObserver>());
        var loop = new JoinLoop(
            options.Cluster, options.Remoting, observer, rollCall, new JoinStatus(_clock, _logging.CreateLogger<JoinStatus>()),
            _table, _database, calls, epoch, _clock, _logging.CreateLogger<JoinLoop>());
        var services = new ServiceCollection().AddSingleton(_system).BuildServiceProvider();
        _join = new ClusterJoinService(options.Remoting, services, loop, heartbeats, _table, calls);
        return _join.StartAsync(CancellationToken.None);
    }

    /// <summary>Advances the clock while the given members keep writing heartbeats.</summary>
    private Task UntilAsync(Func<bool> condition, string what, params string[] elsewhere) => Eventually.TrueAsync(
        async () =>
        {
            foreach (var address in elsewhere)
            {
                await _table.HeartbeatAsync(address, address);
            }

            _clock.Advance(TimeSpan.FromSeconds(1));
            return condition();
        },
        what);
}
