using Webhook.Chaos.Endpoints;
using Webhook.Chaos.Faults;

namespace Webhook.Chaos.Report;

internal readonly record struct EventKey(string Subscription, string EventId)
{
    public override string ToString() => $"{Subscription}/{EventId}";
}

/// <summary>A repeated delivery and its possible causes.</summary>
/// <param name="Previous">The delivery that was repeated.</param>
/// <param name="Fault">The index of the fault that explains it; null if none does.</param>
/// <param name="AfterTimeout">Whether the previous delivery timed out on the node.</param>
/// <param name="AfterUnplannedExit">Whether the node that made the previous delivery exited soon afterwards.</param>
/// <param name="AfterShardRestart">Whether the subscription's shard restarted around the previous delivery.</param>
internal sealed record DuplicateDelivery(
    Arrival Previous, int? Fault, bool AfterTimeout, bool AfterUnplannedExit, bool AfterShardRestart)
{
    public EventKey Event => Reconciliation.KeyOf(Previous);

    public bool Explained => Fault is not null || AfterTimeout || AfterUnplannedExit || AfterShardRestart;

    public override string ToString() => $"{Event} (delivered by {Previous.Caller} at {Previous.At:HH:mm:ss.f})";
}

/// <summary>The effects of one fault.</summary>
/// <param name="Fault">The fault.</param>
/// <param name="Duplicates">How many duplicates it explains.</param>
/// <param name="InFlight">How many deliveries it could have left unrecorded.</param>
/// <param name="Resumed">The time until all affected subscriptions delivered again; null if none had a reliable endpoint.</param>
/// <param name="Untouched">How many affected untouched subscriptions delivered after the fault began.</param>
/// <param name="UntouchedDelivered">The time from the start of the fault until the last untouched subscription delivered.</param>
/// <param name="Forgotten">The untouched subscriptions that did not deliver by the deadline.</param>
internal sealed record FaultFinding(
    FaultRecord Fault, int Duplicates, int InFlight, TimeSpan? Resumed, int Untouched, TimeSpan? UntouchedDelivered, IReadOnlyList<string> Forgotten);

/// <summary>The result of reconciling the logs of senders and endpoints. Event counts cover the busy and direct subscriptions.</summary>
internal sealed record Findings
{
    public required int Committed { get; init; }

    public required int Accepted { get; init; }

    /// <summary>How many of the accepted events came from the sender without an outbox.</summary>
    public required int AcceptedDirectly { get; init; }

    public required int Delivered { get; init; }

    public required int Parked { get; init; }

    /// <summary>Events that the cluster lost before delivering them, and accepted again when an outbox resent them.</summary>
    public required int Recovered { get; init; }

    /// <summary>Committed events that were not delivered, and are neither queued nor parked, except <see cref="LostWithNode"/>.</summary>
    public required IReadOnlyList<EventKey> Lost { get; init; }

    /// <summary>Direct events that only a crashed primary and a stopped node had. This is the only loss that is allowed.</summary>
    public required IReadOnlyList<EventKey> LostWithNode { get; init; }

    /// <summary>Direct events that were sent and got their receipt while the synchronous standby was unavailable.</summary>
    public required IReadOnlyList<EventKey> AcceptedWithoutStandby { get; init; }

    /// <summary>Events that are still queued although the endpoint works.</summary>
    public required IReadOnlyList<EventKey> Stranded { get; init; }

    public required IReadOnlyList<DuplicateDelivery> Duplicates { get; init; }

    /// <summary>First deliveries that followed the delivery of a later event, in subscriptions that keep order.</summary>
    public required IReadOnlyList<EventKey> OutOfOrder { get; init; }

    /// <summary>Requests with a wrong payload, <c>Authorization</c> value or signature.</summary>
    public required IReadOnlyList<string> Corrupted { get; init; }

    /// <summary>Retries that arrived before they were due, although no fault could have lost the record of the failure.</summary>
    public required IReadOnlyList<EventKey> Early { get; init; }

    /// <summary>The senders' rejections and errors, counted by kind.</summary>
    public required IReadOnlyDictionary<string, int> SenderFailures { get; init; }

    public required TimeSpan LongestReceipt { get; init; }

    public required IReadOnlyCollection<string> SecondWriters { get; init; }

    public required IReadOnlyCollection<string> TwoOwners { get; init; }

    public required long DeletedRecords { get; init; }

    public required IReadOnlyCollection<UnplannedExit> UnplannedExits { get; init; }

    public required int UnplannedTimeouts { get; init; }

    public required int ShardRestarts { get; init; }

    public required IReadOnlyList<FaultFinding> Faults { get; init; }

    /// <summary>The longest time from a retry's due time to its arrival; null if there was no retry.</summary>
    public required TimeSpan? WorstLateness { get; init; }

    /// <summary>How many retries were measured.</summary>
    public required int Retries { get; init; }

    public IReadOnlyList<string> Forgotten => [.. Faults.SelectMany(f => f.Forgotten)];
}
