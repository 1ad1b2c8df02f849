using Webhook.Chaos.Endpoints;
using Webhook.Chaos.Faults;
using Webhook.Chaos.Ledger;

namespace Webhook.Chaos.Report;

/// <summary>Everything that was observed during a run.</summary>
/// <param name="Ledger">The senders' logs.</param>
/// <param name="Arrivals">The endpoints' logs.</param>
/// <param name="Faults">The injected faults, in order.</param>
/// <param name="UnplannedExits">Exits of nodes that no fault targeted.</param>
/// <param name="Timeouts">The attempts that nodes logged as timed out.</param>
/// <param name="Held">The busy and direct subscriptions' queued and parked events at the end.</param>
/// <param name="SecondWriters">Actors whose incarnations wrote concurrently.</param>
/// <param name="DeletedRecords">How many journal records the retention sweep deleted.</param>
/// <param name="Interval">The nodes' retry interval.</param>
/// <param name="Retries">The nodes' number of retries.</param>
/// <param name="Timeout">The nodes' request timeout.</param>
internal sealed record Evidence(
    IReadOnlyCollection<LedgerEntry> Ledger,
    IReadOnlyCollection<Arrival> Arrivals,
    IReadOnlyList<FaultRecord> Faults,
    IReadOnlyCollection<UnplannedExit> UnplannedExits,
    IReadOnlyCollection<LoggedTimeout> Timeouts,
    IReadOnlyCollection<HeldEvent> Held,
    IReadOnlyCollection<string> SecondWriters,
    long DeletedRecords,
    TimeSpan Interval,
    int Retries,
    TimeSpan Timeout)
{
    /// <summary>The subscriptions for which a node logged that it resent lost events from memory.</summary>
    public IReadOnlyCollection<string> ResentFromMemory { get; init; } = [];

    public IReadOnlyCollection<ShardRestart> ShardRestarts { get; init; } = [];

    /// <summary>The timeouts that no endpoint caused.</summary>
    public IReadOnlyList<LoggedTimeout> UnplannedTimeouts { get; } =
    [
        .. Timeouts.Where(t => !Arrivals.Any(a => a.Status == Behaviours.NoResponse && Reconciliation.KeyOf(a) == t.Event)),
    ];
}

/// <summary>A queued or parked event.</summary>
internal sealed record HeldEvent(string Subscription, string EventId, bool Parked);
