using Webhook.Cluster.Clustering;
using Webhook.Persistence;

namespace Webhook.Tests.Clustering;

/// <summary>
/// Nodes in virtual time, with the real rules, <see cref="PeerTracker"/> and <see cref="WriteGate"/>. The member table, Akka's
/// failure detector, its gossip and its resolver are models. A broken promise is recorded in <see cref="Violation"/>.
/// </summary>
internal sealed class SimulatedCluster : TimeProvider
{
    public const double MaxRepairTime = 5;

    private const double Step = 0.25;

    /// <summary>How long a downed node keeps running.</summary>
    private const double ShutdownTime = 4;

    private static readonly TimeSpan StableAfter = PeerFailure.MinStableAfter;

    private readonly Random _random;
    private readonly Func<Silence, Silence> _observe;
    private readonly Func<MarkCheck, MarkCheck> _check;
    private readonly Func<Outage, Outage> _judge;
    private readonly HashSet<string> _addresses;
    private int _records;

    /// <param name="random">Chooses the timings.</param>
    /// <param name="size">The number of nodes.</param>
    /// <param name="observe">Changes what <see cref="EvictionRules.IsDead"/> gets, to disable a clause.</param>
    /// <param name="check">Changes what <see cref="EvictionRules.MayMark"/> gets, to disable a clause.</param>
    /// <param name="judge">Changes what <see cref="EvictionRules.MustDownItself"/> gets, to disable a clause.</param>
    public SimulatedCluster(
        Random random, int size, Func<Silence, Silence> observe, Func<MarkCheck, MarkCheck> check, Func<Outage, Outage> judge)
    {
        (_random, _observe, _check, _judge) = (random, observe, check, judge);
        Nodes = [.. Enumerable.Range(0, size).Select(i => new Node(new MemberId($"node-{i}", i), this)
        {
            Server = Primary,
            DueAt = random.NextDouble(),
            DetectionTime = 4 + (1.5 * random.NextDouble()),
        })];
        _addresses = [.. Nodes.Select(node => node.Id.Address)];
        Nodes.ToList().ForEach(StartProcess);
    }

    /// <summary>The live primary. Nodes can still be using another server.</summary>
    public SimulatedServer Primary { get; set; } = new("first");

    public IReadOnlyList<Node> Nodes { get; }

    public double Now { get; private set; }

    /// <summary>The longest time that a transaction takes.</summary>
    public double Latency { get; set; }

    /// <summary>No transaction commits before this time.</summary>
    public double StalledUntil { get; set; }

    /// <summary>How much longer than a heartbeat a mark takes, as on a busy machine that runs that code for the first time.</summary>
    public double MarkDelay { get; set; }

    public string? Violation { get; private set; }

    public override long TimestampFrequency => 1000;

    public override long GetTimestamp() => (long)(Now * 1000);

    public void Require(bool condition, string promise) => Violation ??= condition ? null : $"{promise} (at {Now} s)";

    public void Run(double seconds)
    {
        for (var end = Now + seconds; Now < end; Now += Step)
        {
            foreach (var node in Nodes)
            {
                // The pause guard ends a process that was paused for too long.
                node.HasExited |= Now >= node.DownAt + ShutdownTime || (Now >= node.PausedUntil && Now - node.RanAt > StableAfter.TotalSeconds);
                if (IsActive(node))
                {
                    node.RanAt = Now;
                    Gossip(node);
                    Resolve(node);
                    UseDatabase(node);
                    WriteRecords(node);
                    WatchHeartbeats(node);
                    Require(!node.WasEvicted || !node.Gate.IsOpen, "An evicted node starts no write");
                }
            }
        }
    }

    /// <summary>Downs <paramref name="member"/> in the view of <paramref name="node"/>, as <c>cluster down</c> does.</summary>
    public void Down(Node node, Node member)
    {
        if (member == node)
        {
            node.DownAt ??= Now;
        }
        else if (node.Downed.Add(member))
        {
            node.Tracker.SetDown(member.Id);
            node.Tracker.SetRemoved(member.Id);
            node.StableSince = Now;
        }
    }

    /// <summary>Gives the node a new process, which remembers nothing.</summary>
    public void StartProcess(Node node)
    {
        node.Process = $"{node.Id.Address} since {Now}";
        node.Tracker = new PeerTracker(this);
        node.Evidence = new HeartbeatEvidence();
        node.Heartbeats = new OwnHeartbeats(node.Process);
        node.Records.Clear();
        node.Gate.HasPeers = () => node.Tracker.HasPeers;
        foreach (var peer in Nodes.Where(peer => peer != node))
        {
            node.Tracker.Add(peer.Id);
            node.HeardAt[peer] = Now;
        }
    }

    private void WriteRecords(Node node)
    {
        if (node.HasDatabase && Now >= node.RepairedAt)
        {
            node.Server.Records.UnionWith(node.Records);
            node.RepairedAt = null;
        }

        if (node.HasTraffic && node.HasDatabase && node.Gate.IsOpen)
        {
            node.Records.Add(++_records);
            node.Server.Records.Add(_records);
        }
    }

    private bool IsActive(Node node) => !node.HasExited && Now >= node.PausedUntil;

    private static bool IsMarked(Node node) => node.Id.IsMarkedIn(node.Server.Members.Values);

    private void Gossip(Node node)
    {
        foreach (var peer in Nodes.Where(peer => peer != node && !node.Downed.Contains(peer)))
        {
            if (IsActive(peer) && peer.Side == node.Side)
            {
                node.HeardAt[peer] = Now;
                peer.Downed.ToList().ForEach(member => Down(node, member));
            }

            var isReachable = Now - node.HeardAt[peer] < node.DetectionTime;
            if (isReachable ? node.Unreachable.Remove(peer) : node.Unreachable.Add(peer))
            {
                node.Tracker.SetReachable(peer.Id, isReachable);
                node.StableSince = Now;
            }
        }

        node.Unreachable.ExceptWith(node.Downed);
    }

    /// <summary>Akka's keep-majority strategy.</summary>
    private void Resolve(Node node)
    {
        if (node.Unreachable.Count > 0 && Now - node.StableSince >= (StableAfter + PeerFailure.ResolverDelay).TotalSeconds)
        {
            var members = Nodes.Except(node.Downed).ToList();
            var surplus = members.Count - (2 * node.Unreachable.Count);
            List<Node> losers = surplus > 0 || (surplus == 0 && !node.Unreachable.Contains(members[0])) ? [.. node.Unreachable] : [node];
            losers.ForEach(member => Down(node, member));
        }
    }

    /// <summary>Each transaction takes effect at its end, so other nodes' transactions can commit between a decision and its mark.</summary>
    private void UseDatabase(Node node)
    {
        if (Now < node.DueAt || (Now < StalledUntil && node.Transaction is not null))
        {
            return;
        }

        if (node.Transaction is not { } commit)
        {
            var beganAt = GetTimestamp();
            node.Transaction = node.Marks.TryDequeue(out var mark) ? () => Mark(node, mark) : () => Heartbeat(node, beganAt);
            node.DueAt = Now + (Latency * _random.NextDouble()) + (mark is null ? 0 : MarkDelay);
        }
        else if (node.HasDatabase)
        {
            node.Transaction = null;
            commit();
            node.DueAt = Now + (node.Marks.Count > 0 ? 0 : 0.5);
            foreach (var member in node.Tracker.FindMembersToDown())
            {
                Down(node, Nodes[(int)member.Uid]);
            }
        }
        else
        {
            // Drivers retry with a backoff, so nodes notice the end of an outage at different times.
            node.DueAt = Now + (2 * _random.NextDouble());
        }
    }

    private void WatchHeartbeats(Node node)
    {
        if (node.Gate.IsOpen || node.DownAt is not null)
        {
            return;
        }

        var reports = Nodes.Where(peer => peer != node && IsActive(peer) && peer.Side == node.Side && !node.Downed.Contains(peer))
            .Select(peer => new NodeReport(0, [], [], [], [], [], 0, 0, 0, [])
            {
                HeartbeatsCommittedFor = peer.Tracker.CommittedFor.TotalSeconds,
                LastHeartbeat = peer.GivesProof ? peer.Evidence.Latest : null,
            });
        var outage = Outage.From(
            GetElapsedTime(node.Tracker.ConfirmedAt ?? 0), node.RefusesOlderTimeline, isRepairing: node.RepairedAt is not null,
            hasWritten: node.Records.Count > 0, node.Evidence.Latest, reports);
        if (EvictionRules.MustDownItself(_judge(outage)))
        {
            Require(node.Records.IsSubsetOf(Primary.Records), "No node downs itself with a record that the live primary lacks");
            node.Gate.Close();
            Nodes.Where(peer => peer.Side == node.Side).ToList().ForEach(peer => Down(peer, node));
        }
    }

    private void Heartbeat(Node node, long beganAt)
    {
        if (IsMarked(node))
        {
            node.Gate.Close();
            Down(node, node);
            return;
        }

        var seenAt = GetTimestamp();
        MemberHeartbeat[] rows = [.. node.Server.Members.Values];
        var hasServerChanged = node.Evidence.Writing(node.Server.Identity, node.HostReplaced.Token);
        if (node.Heartbeats.Writing(seenAt, rows, _addresses) is not null || hasServerChanged)
        {
            node.RepairedAt = Now + (MaxRepairTime * _random.NextDouble());
        }

        node.Server.Members[node.Id.Address] = RowOf(node, node.Id) with { SeenAt = seenAt, Process = node.Process };
        node.Heartbeats.Confirmed(seenAt);
        node.Evidence.Confirmed(node.Process, seenAt, node.Server.Identity, rows);
        node.Gate.Renew(beganAt);
        node.Tracker.Observe(rows);
        node.Marks = new(node.Tracker.FindMarks(silence => EvictionRules.IsDead(_observe(silence), StableAfter)));
    }

    private void Mark(Node node, Mark mark)
    {
        if (EvictionRules.MayMark(_check(mark.Check(node.Id, node.DownAt is not null, [.. node.Server.Members.Values]))))
        {
            node.Server.Members[mark.Member.Address] = RowOf(node, mark.Member) with { MarkedUids = $"{mark.Member.Uid}" };
            node.Tracker.SetMarked(mark.Member);
            Nodes[(int)mark.Member.Uid].WasEvicted |= mark.IsEviction;
            Require(Nodes.Any(n => !IsMarked(n) && n.DownAt is null && !n.HasExited), "A mark leaves a node in the cluster");
        }
    }

    private static MemberHeartbeat RowOf(Node node, MemberId member) =>
        member.FindRow(node.Server.Members.Values) ?? new(member.Address, null, -1, Recent: true);

    internal sealed class Node(MemberId id, TimeProvider clock)
    {
        public MemberId Id => id;

        public double DetectionTime { get; init; }

        public string Process { get; set; } = "";

        public PeerTracker Tracker { get; set; } = null!;

        public HeartbeatEvidence Evidence { get; set; } = null!;

        public OwnHeartbeats Heartbeats { get; set; } = null!;

        public required SimulatedServer Server { get; set; }

        public CancellationTokenSource HostReplaced { get; set; } = new();

        /// <summary>False for a node of 0.9.0.</summary>
        public bool GivesProof { get; set; } = true;

        public bool HasTraffic { get; set; }

        /// <summary>The confirmed records in the node's memory.</summary>
        public HashSet<int> Records { get; } = [];

        public WriteGate Gate { get; } = new(clock, Timeout.InfiniteTimeSpan);

        /// <summary>Nodes on the same side of a partition reach each other.</summary>
        public int Side { get; set; }

        public bool HasDatabase { get; set; } = true;

        public bool RefusesOlderTimeline { get; set; }

        /// <summary>When the actors will have restored their records; null if no repair is pending.</summary>
        public double? RepairedAt { get; set; }

        public bool HasExited { get; set; }

        public bool WasEvicted { get; set; }

        public double PausedUntil { get; set; }

        public double RanAt { get; set; }

        public double? DownAt { get; set; }

        public double StableSince { get; set; }

        public Dictionary<Node, double> HeardAt { get; } = [];

        public HashSet<Node> Unreachable { get; } = [];

        public HashSet<Node> Downed { get; } = [];

        public Action? Transaction { get; set; }

        public double DueAt { get; set; }

        public Queue<Mark> Marks { get; set; } = [];

        /// <summary>Moves to another of the listed hosts. To move as behind a single host name, set the server instead.</summary>
        public void SelectHost(SimulatedServer server)
        {
            Server = server;
            HostReplaced.Cancel();
            HostReplaced = new();
        }
    }
}
