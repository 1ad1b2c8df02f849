namespace Webhook.Cluster.Actors;

/// <summary>
/// The stages of a <see cref="SubscriptionActor"/>'s incarnation, in their usual order. During a database check, the actor keeps
/// handling requests; the stage says what follows the check.
/// </summary>
internal enum Lifecycle
{
    /// <summary>Waiting for memory, or reading the snapshot and the journal.</summary>
    Recovering,

    /// <summary>Comparing the database with the state that the previous incarnation left. Requests are buffered.</summary>
    Repairing,

    Running,

    /// <summary>Checking the database, which may have lost records. The actor keeps running afterwards.</summary>
    Checking,

    CheckingToPassivate,
    CheckingToEvict,

    /// <summary>Checking the database at the end of a hand-off. The actor stops even if the check fails.</summary>
    CheckingToStop,

    /// <summary>Waiting for the shard's stop message. Requests are rerouted to the next incarnation.</summary>
    Passivating,

    Stopped,
}
