using System.Collections.Immutable;

namespace Webhook.Domain.Commands;

/// <summary>
/// A finished attempt and its result. The subscription issues this command itself, so it is never serialized and has no reply.
/// </summary>
public sealed record AttemptOutcome(string SubscriptionId, Attempt Attempt, PostResult Result)
    : SubscriptionCommand(SubscriptionId)
{
    /// <summary>The outcome of the probe that followed this failure; null if there was no probe.</summary>
    public AttemptOutcome? Probe { get; init; }

    /// <summary>
    /// Whether the failure <see cref="AttemptRules.Counts">counts</see> without a quick retry first. Set when a recent quick
    /// retry has shown that the endpoint is not just busy.
    /// </summary>
    public bool CountsImmediately { get; init; }

    /// <summary>Whether the retry budget pays for an immediate retry, so that the failure is only displayed.</summary>
    public bool IsRetriedImmediately { get; init; }

    /// <summary>Attempts that failed or were refused before the probe ended. The probe's outcome classifies them too.</summary>
    public ImmutableArray<AttemptOutcome> ConcurrentFailures { get; init; } = [];
}

/// <summary>
/// Records that notifications up to the record number <paramref name="UpTo"/> were acknowledged. The subscription issues this
/// command itself, so it has no reply.
/// </summary>
public sealed record RecordNotified(string SubscriptionId, long UpTo) : SubscriptionCommand(SubscriptionId);

/// <summary>Records a batch of deliveries in order of completion.</summary>
public sealed record RecordDeliveries(string SubscriptionId, IReadOnlyList<AttemptOutcome> Outcomes)
    : SubscriptionCommand(SubscriptionId);
