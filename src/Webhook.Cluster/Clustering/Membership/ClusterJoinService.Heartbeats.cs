using Akka.Actor;
using Akka.Cluster;
using Webhook.Persistence;

namespace Webhook.Cluster.Clustering;

// What a member does after it has joined: it writes heartbeats, evicts dead members, and exits once it has been replaced.
internal sealed partial class ClusterJoinService
{
    /// <summary>Shorter than for a lone node, because a failover is timed from when a heartbeat was observed.</summary>
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan LoneHeartbeatInterval = TimeSpan.FromSeconds(2);

    private void TrackPeers(ActorSystem system)
    {
        system.ActorOf(Props.Create(() => new PeerListener(tracker)), "peer-listener");
        database.WriteGate.HasPeers = () => tracker.HasPeers;
    }

    private async Task RunHeartbeatsAsync(Akka.Cluster.Cluster cluster, string process, bool written, CancellationToken stopping)
    {
        var self = MemberId.From(cluster.SelfUniqueAddress);
        var nonMembers = new PresenceTimer<string>(clock);
        var live = new LiveHeartbeats(clock);
        var silent = new SilentMembers(clock);
        var eviction = Task.CompletedTask;
        var heartbeats = new OwnHeartbeats(process);
        while (!cluster.System.WhenTerminated.IsCompleted && !stopping.IsCancellationRequested)
        {
            var pause = PauseAsync(tracker.HasPeers ? HeartbeatInterval : LoneHeartbeatInterval, cluster.System, stopping);
            DownDeliveringMembers(cluster);
            var peers = cluster.State.Members.Select(m => $"{m.Address}").Where(a => a != self.Address).ToHashSet();
            var beganAt = database.WriteGate.GetTimestamp();
            // A heartbeat that is waiting for a silent primary gives up as soon as there is a new one.
            using var abandon = CancellationTokenSource.CreateLinkedTokenSource(stopping, database.PrimaryReplaced);
            var heartbeat = await TryAsync(
                token => HeartbeatAsync(self, process, written, heartbeats, peers, token), database.Timeout, abandon.Token);
            if (heartbeat is { SeenAt: null })
            {
                await ExitAsync(cluster, self, process, heartbeat.Rows, stopping);
                return;
            }

            if (heartbeat is { SeenAt: { } seenAt })
            {
                written = true;
                heartbeats.Confirmed(seenAt);
                evidence.Confirmed(process, seenAt, heartbeat.Server, heartbeat.Rows);
                database.WriteGate.Renew(beganAt);
                tracker.Observe(heartbeat.Rows);
                if (!IsDown(cluster))
                {
                    var advancing = live.Observe(heartbeat.Rows.Where(row => row.Process != process)).Select(row => row.Address);
                    nonMembers.Observe(advancing.Except([self.Address, .. peers]));
                    ResolveSplitBrain(cluster, nonMembers, [self.Address, .. peers], FindOthers(heartbeat.Rows, process));
                    DownMarkedMembers(cluster);
                    // Heartbeats continue meanwhile, because a mark can wait for a frozen member's lock or for a busy CPU.
                    eviction = eviction.IsCompleted ? EvictAsync(cluster, self, stopping) : eviction;
                }
            }

            await ReplaceOutdatedEpochAsync(stopping);
            var reachable = cluster.State.Members.Except(cluster.State.Unreachable).Select(m => $"{m.Address}");
            foreach (var member in silent.Observe(reachable.Where(address => address != self.Address), heartbeat?.Rows))
            {
                LogSilentMember(member);
            }

            await pause;
        }
    }

    private async Task<Heartbeat> HeartbeatAsync(
        MemberId self, string process, bool written, OwnHeartbeats heartbeats, HashSet<string> peers, CancellationToken token)
    {
        IReadOnlyList<MemberHeartbeat> found = [];
        ServerIdentity foundOn = default;
        try
        {
            var seenAt = await members.HeartbeatAsync(self.Address, process, Check, token);
            return new Heartbeat(seenAt, found, foundOn);
        }
        catch (NoLongerMemberException)
        {
            return new Heartbeat(SeenAt: null, found, foundOn);
        }

        void Check(long now, IReadOnlyList<MemberHeartbeat> rows, ServerIdentity server)
        {
            found = rows;
            foundOn = server;
            var hasServerChanged = evidence.Writing(server, database.PrimaryReplaced);
            if (heartbeats.Writing(now, rows, peers) is { } loss)
            {
                losses.Report(loss);
            }
            else if (hasServerChanged)
            {
                losses.Suspect();
            }

            // A node that bootstraps a cluster deletes the rows of members that it considers dead.
            var wasReplaced = written
                && rows.All(r => r.Process != process)
                && rows.Any(r => r.Recent && heartbeats.IsFromSuccessor(r, peers));
            if (wasReplaced || self.IsMarkedIn(rows))
            {
                throw new NoLongerMemberException();
            }
        }
    }

    /// <summary>Marks dead and downed members, and then downs every marked member.</summary>
    private async Task EvictAsync(Akka.Cluster.Cluster cluster, MemberId self, CancellationToken stopping)
    {
        foreach (var mark in tracker.FindMarks(silence => EvictionRules.IsDead(silence, options.StableAfter)))
        {
            if (await TryAsync(token => members.MarkAsync(mark, self, () => IsDown(cluster), token), database.Timeout, stopping))
            {
                tracker.SetMarked(mark.Member);
                if (mark.IsEviction)
                {
                    LogEvicting(mark.Member.Address, options.StableAfter.TotalSeconds);
                }
            }
        }

        DownMarkedMembers(cluster);
    }

    private void DownMarkedMembers(Akka.Cluster.Cluster cluster)
    {
        // Akka downs whichever process has the address now, so compare the UID first.
        var marked = tracker.FindMembersToDown();
        foreach (var member in cluster.State.Members.Where(m => marked.Contains(MemberId.From(m.UniqueAddress))))
        {
            cluster.Down(member.Address);
        }
    }

    private async Task ExitAsync(
        Akka.Cluster.Cluster cluster, MemberId self, string process, IReadOnlyList<MemberHeartbeat> rows,
        CancellationToken stopping)
    {
        database.WriteGate.Close();
        if (self.IsMarkedIn(rows))
        {
            LogMarked();
        }
        else
        {
            LogReplaced(string.Join(", ", FindOthers(rows, process)));
        }

        // This node may be the only one that has noticed a loss.
        await ReplaceOutdatedEpochAsync(stopping);
        if (!cluster.IsTerminated)
        {
            cluster.Down(cluster.SelfAddress);
        }

        // The row is deleted next, so keep its mark visible to the other members for as long as this node runs.
        await PauseAsync(Timeout.InfiniteTimeSpan, cluster.System, stopping);
    }

    private Task ReplaceOutdatedEpochAsync(CancellationToken stopping) =>
        epoch.IsOutdated ? TryAsync(epoch.ReplaceAsync, stopping) : Task.CompletedTask;

    private static bool IsDown(Akka.Cluster.Cluster cluster) =>
        cluster.IsTerminated || cluster.SelfMember.Status is MemberStatus.Down or MemberStatus.Removed;

    private static string[] FindOthers(IEnumerable<MemberHeartbeat> rows, string process) =>
        [.. rows.Where(r => r.Recent && r.Process != process).Select(r => r.Address)];

    // compat: 0.5
    /// <summary>Removes older nodes from a cluster with delivery off. They always deliver, and join without asking.</summary>
    private void DownDeliveringMembers(Akka.Cluster.Cluster cluster)
    {
        if (cluster.IsTerminated || Delivers(cluster.SelfRoles))
        {
            return;
        }

        foreach (var member in cluster.State.Members.Where(m => Delivers(m.Roles) && m.Status != MemberStatus.Down))
        {
            LogDeliveringMember($"{member.Address}");
            cluster.Down(member.Address);
        }
    }

    private void ResolveSplitBrain(
        Akka.Cluster.Cluster cluster, PresenceTimer<string> nonMembers, HashSet<string> own, string[] others)
    {
        // A removed member can write a last heartbeat. Only a non-member whose heartbeat keeps advancing has its own cluster.
        string[] theirs = [.. others.Where(o => nonMembers.Elapsed(o) > SeedNodePolicy.MemberWindow)];
        if (theirs.Length == 0)
        {
            return;
        }

        var mustStop = SeedNodePolicy.MustShutDown([$"{cluster.SelfAddress}", .. others.Where(own.Contains)], theirs);
        LogSecondCluster(string.Join(", ", theirs), mustStop ? "this node is shutting down" : "the other cluster must stop");
        if (mustStop)
        {
            // Down this node as the split-brain resolver would. The process exits with Akka's exit code and can be restarted.
            cluster.Down(cluster.SelfAddress);
        }
    }

    [LoggerMessage(
        LogLevel.Error,
        "Member {Member} is reachable but is not writing heartbeats to this database. It cannot reach the database, or it is "
            + "using a different one. Check its Webhook:Persistence:ConnectionString, and read its /healthz/ready before you "
            + "stop it."
    )]
    private partial void LogSilentMember(string member);

    [LoggerMessage(
        LogLevel.Error,
        "Another node replaced this node while it could not reach the database: {Members}. Shutting down."
    )]
    private partial void LogReplaced(string members);

    [LoggerMessage(
        LogLevel.Error,
        "Split brain: a second cluster is using the same database: {Members}. The clusters cannot reach each other; {Outcome}."
    )]
    private partial void LogSecondCluster(string members, string outcome);

    [LoggerMessage(LogLevel.Error, "Member {Member} delivers events, but delivery is off in this cluster. Marking it as down.")]
    private partial void LogDeliveringMember(string member);

    [LoggerMessage(
        LogLevel.Warning,
        "Evicting member {Member}: it is unreachable, and has not written a heartbeat for {Seconds} s. Its subscriptions will "
            + "move to the remaining nodes."
    )]
    private partial void LogEvicting(string member, double seconds);

    [LoggerMessage(LogLevel.Error, "Another member has marked this node as removed from the cluster. Shutting down.")]
    private partial void LogMarked();

    /// <param name="SeenAt">The heartbeat's time; null if it was rolled back because this process is no longer a member.</param>
    /// <param name="Rows">The member table before the heartbeat.</param>
    /// <param name="Server">The server that ran the transaction.</param>
    private sealed record Heartbeat(long? SeenAt, IReadOnlyList<MemberHeartbeat> Rows, ServerIdentity Server);

    private sealed class NoLongerMemberException : Exception;
}
