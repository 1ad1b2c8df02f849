using System.Collections.Immutable;

namespace Webhook.Domain.Commands;

/// <summary>Records how an attempt ended. It comes from the actor itself, never over the wire, and is not answered.</summary>
/// <param name="SubscriptionId">The id.</param>
/// <param name="Attempt">The attempt, as it was started.</param>
/// <param name="Result">How its POST ended.</param>
public sealed record RecordOutcome(string SubscriptionId, Attempt Attempt, PostResult Result)
    : SubscriptionCommand(SubscriptionId)
{
    /// <summary>How another event fared that was sent to tell whether the endpoint works; null when none was.</summary>
    public RecordOutcome? Probe { get; init; }

    /// <summary>Whether it counts though the endpoint may only be busy: that was tried shortly before.</summary>
    public bool CountsAtOnce { get; init; }

    /// <summary>
    /// Attempts beside it that failed or were refused before that was known. What the probe says of the endpoint decides on them,
    /// too.
    /// </summary>
    public ImmutableArray<RecordOutcome> ConcurrentFailures { get; init; } = [];
}

/// <summary>
/// Records that the operators' subscription answered for notifications. It comes from the actor itself, and is not answered.
/// </summary>
/// <param name="SubscriptionId">The id.</param>
/// <param name="UpTo">Sequence number of the newest of them.</param>
public sealed record RecordNotified(string SubscriptionId, long UpTo) : SubscriptionCommand(SubscriptionId);

/// <summary>Records several 2xx at once, in the order in which they came.</summary>
public sealed record RecordDeliveries(string SubscriptionId, IReadOnlyList<RecordOutcome> Outcomes)
    : SubscriptionCommand(SubscriptionId);
