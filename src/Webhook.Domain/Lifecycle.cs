namespace Webhook.Domain;

/// <summary>
/// The states of one instance of a subscription's actor, in their usual order. During a database check, the actor keeps handling
/// requests; the state says what follows the check.
/// </summary>
public enum Lifecycle
{
    /// <summary>Waiting for memory or, after an unload, for the next retry or request.</summary>
    Unloaded,

    /// <summary>Reading the snapshot and the journal.</summary>
    Recovering,

    /// <summary>Comparing the database with the state that the previous incarnation left. Requests are buffered.</summary>
    Repairing,

    Running,

    /// <summary>Checking the database, which may have lost records. The actor keeps running afterwards.</summary>
    Checking,

    CheckingToPassivate,
    CheckingToUnload,

    /// <summary>Checking the database at the end of a hand-off. The actor stops even if the check fails.</summary>
    CheckingToStop,

    /// <summary>Waiting for the shard's stop message. Requests are rerouted to the next incarnation.</summary>
    Passivating,

    Stopped,
}

public enum LifecycleTrigger
{
    /// <summary>The memory budget has room for the recovery.</summary>
    Admitted,

    /// <summary>The recovery has ended, and the previous incarnation has left an unverified state.</summary>
    StateWasKept,

    Ready,
    PossibleLoss,
    Idle,
    LowMemory,
    HandOff,
    DatabaseCheckEnded,

    /// <summary>The actor asks its shard to passivate it.</summary>
    Passivate,

    /// <summary>A rerouted request has come back, so the shard has ignored the passivation.</summary>
    RequestReturned,

    Stop,
}
