using Webhook.Chaos.Endpoints;
using Webhook.Chaos.Faults;
using Webhook.Chaos.Ledger;
using Webhook.Chaos.Report;

namespace Webhook.Tests.Chaos;

/// <summary>Builds the evidence of a run, with times in seconds since its start.</summary>
internal sealed class EvidenceBuilder
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private const string Host = "127.0.0.1";

    private readonly List<LedgerEntry> _ledger = [];
    private readonly List<Arrival> _arrivals = [];
    private readonly List<FaultRecord> _faults = [];
    private readonly List<UnplannedExit> _unplannedExits = [];
    private readonly List<LoggedTimeout> _timeouts = [];
    private readonly List<ShardRestart> _shardRestarts = [];
    private readonly List<HeldEvent> _held = [];
    private readonly List<string> _secondWriters = [];

    public long DeletedRecords { get; init; }

    public IReadOnlyCollection<string> ResentFromMemory { get; init; } = [];

    public Findings Findings => Reconciliation.Reconcile(new Evidence(
        _ledger, _arrivals, _faults, _unplannedExits, _timeouts, _held, _secondWriters, DeletedRecords,
        Interval: TimeSpan.FromSeconds(5), Retries: 3, Timeout: TimeSpan.FromSeconds(5))
    {
        ResentFromMemory = ResentFromMemory,
        ShardRestarts = _shardRestarts,
    });

    public IReadOnlyList<string> Failures(ScenarioLimits? limits = null) => Verdict.Failures(Findings, limits ?? new());

    public EvidenceBuilder Commit(string subscription, int number) => Log(0, subscription, number, LedgerEntry.Committed);

    public EvidenceBuilder Receipt(string subscription, int number, string receipt = "Accepted") =>
        Commit(subscription, number).Log(0, subscription, number, receipt);

    public EvidenceBuilder Sent(double sent, double received, string subscription, int number, string receipt = "Accepted") =>
        Log(sent, subscription, number, LedgerEntry.Committed).Log(received, subscription, number, receipt, received - sent);

    public EvidenceBuilder Resent(double second, string subscription, int number, string receipt) => Log(second, subscription, number, receipt);

    public EvidenceBuilder Arrives(double second, string subscription, int number, int status = 200, double took = 0, string? corruption = null)
    {
        _arrivals.Add(new Arrival(
            At(second), At(Math.Floor(second)), subscription, LedgerEntry.IdOf(number), status, TimeSpan.FromSeconds(took), Host,
            corruption));
        return this;
    }

    /// <summary>Names the node that sent the last request.</summary>
    public EvidenceBuilder From(string host)
    {
        _arrivals[^1] = _arrivals[^1] with { Caller = host };
        return this;
    }

    /// <summary>Sets the last request's <c>webhook-timestamp</c>.</summary>
    public EvidenceBuilder SentAt(int second)
    {
        _arrivals[^1] = _arrivals[^1] with { SentAt = At(second) };
        return this;
    }

    public EvidenceBuilder Fault(
        FaultKind kind, double began, double ended, double? healed, string[] subscriptions, string? violation = null,
        int newerSnapshots = 0, long? lostRecords = null)
    {
        _faults.Add(new FaultRecord(kind, $"{kind}", At(began), At(ended), healed is { } h ? At(h) : null, subscriptions.ToHashSet())
        {
            Untouched = [.. subscriptions.Where(Behaviours.IsUntouched)],
            NewerSnapshots = newerSnapshots,
            LostRecords = lostRecords,
            Violations = violation is null ? [] : [violation],
        });
        return this;
    }

    /// <summary>Adds details to the last fault.</summary>
    public EvidenceBuilder StandbyGap(double from, double to, params string[] unrepairable)
    {
        _faults[^1] = _faults[^1] with { StandbyGap = (At(from), At(to)), Unrepairable = unrepairable };
        return this;
    }

    /// <summary>Names the node that the last fault hit.</summary>
    public EvidenceBuilder Targeting(string host)
    {
        _faults[^1] = _faults[^1] with { Hosts = [host] };
        return this;
    }

    public EvidenceBuilder ExitsUnplanned(double second, string host = Host)
    {
        _unplannedExits.Add(new UnplannedExit($"{host}:1", At(second)));
        return this;
    }

    public EvidenceBuilder LogsTimeout(double second, string subscription, int number)
    {
        _timeouts.Add(LoggedTimeout.Parse(
            $"{At(second).UtcDateTime:O} info: DeliveryLog[1] Subscription {subscription}: event {LedgerEntry.IdOf(number)} Failed: Timed out after 5 s")!);
        return this;
    }

    public EvidenceBuilder RestartsShardOf(string subscription, double second)
    {
        var shard = $"akka.tcp://webhook@{Host}:1/system/sharding/subscription/{DirectSubscriptions.ShardOf(subscription)}";
        _shardRestarts.Add(ShardRestart.Parse(
            $"{At(second).UtcDateTime:O} fail: Akka.Actor.ActorSystem[0] [ERROR][Thread 0016][{shard}] "
                + "subscription: Remember entity store did not respond, restarting shard")!);
        return this;
    }

    public EvidenceBuilder SecondWriter(string persistenceId)
    {
        _secondWriters.Add(persistenceId);
        return this;
    }

    public EvidenceBuilder Holds(string subscription, int number, bool parked)
    {
        _held.Add(new HeldEvent(subscription, LedgerEntry.IdOf(number), parked));
        return this;
    }

    private EvidenceBuilder Log(double second, string subscription, int number, string result, double waited = 0.003)
    {
        _ledger.Add(new LedgerEntry(At(second), subscription, LedgerEntry.IdOf(number), result, TimeSpan.FromSeconds(waited)));
        return this;
    }

    private static DateTimeOffset At(double second) => Start + TimeSpan.FromSeconds(second);
}
