using Akka.Actor;
using Akka.Event;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Actors;

/// <summary>The outcome of an attempt. <paramref name="Result"/> is null if the POST was withdrawn or abandoned.</summary>
internal sealed record PostEnded(Attempt Attempt, PostResult? Result) : INoSerializationVerificationNeeded;

internal sealed record TestEnded(object ReplyTo, string WebhookId, PostResult? Result) : INoSerializationVerificationNeeded;

internal sealed record CheckEnded(object ReplyTo, ISubscriptionReply Result) : INoSerializationVerificationNeeded;

internal sealed record TimerFired(SubscriptionTimer Timer) : INoSerializationVerificationNeeded;

/// <summary>The receipt for an operator notification; null if none arrived.</summary>
internal sealed record NotificationEnded(Receipt? Receipt) : INoSerializationVerificationNeeded;

internal sealed record PayloadsDeleted(Exception? Failure) : INoSerializationVerificationNeeded;

/// <summary>The result of comparing a state with the database.</summary>
/// <param name="Requester">The actor instance that started the check. A restart replaces it, but keeps the mailbox.</param>
/// <param name="State">The state that was compared.</param>
/// <param name="Decision">The decision; null if the check failed. A restore has already been carried out.</param>
/// <param name="Failure">Why the check failed.</param>
internal sealed record DatabaseChecked(object Requester, SubscriptionState State, RepairDecision? Decision, Exception? Failure)
    : INoSerializationVerificationNeeded;

/// <summary>A timer's request to repeat a database check.</summary>
internal sealed record RepeatCheck(Lifecycle Check) : INoSerializationVerificationNeeded, INotInfluenceReceiveTimeout;

/// <summary>Tells the actors on a node that the database may have lost records, so that they restore their records.</summary>
internal sealed record DatabaseLostRecords
    : INoSerializationVerificationNeeded, INotInfluenceReceiveTimeout, IDeadLetterSuppression
{
    public static readonly DatabaseLostRecords Instance = new();
}

/// <summary>Asks the actor to release its state, because the node is short of memory.</summary>
internal sealed record EvictionRequested : INoSerializationVerificationNeeded
{
    public static readonly EvictionRequested Instance = new();
}

/// <summary>The shard is moving to another node: finish the POSTs in flight, then stop.</summary>
public sealed record HandOff
{
    public static readonly HandOff Instance = new();
}

/// <summary>The stop message with which the shard confirms a passivation.</summary>
public sealed record StopPassivated
{
    public static readonly StopPassivated Instance = new();
}

/// <summary>
/// A message that arrived during passivation, and is sent through the region again to reach the next incarnation. If it returns
/// to the same incarnation, the shard has ignored the passivation request.
/// </summary>
public sealed record Rerouted(ISubscriptionMessage Message) : ISubscriptionMessage
{
    public string SubscriptionId => Message.SubscriptionId;
}
