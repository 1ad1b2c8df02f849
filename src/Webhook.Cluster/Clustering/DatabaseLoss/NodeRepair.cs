namespace Webhook.Cluster.Clustering;

/// <summary>
/// What a node can say about its part of a repair. It does not depend on a certain loss, because a short loss is found by only
/// some nodes. Times are never earlier than by the database's clock.
/// </summary>
/// <param name="Uid">The node's Akka UID, which tells it from another process at its address.</param>
/// <param name="MemberSince">The time of its first heartbeat; null before that.</param>
/// <param name="IsRepairing">Whether it has yet to check or repeat something since it last suspected a loss.</param>
/// <param name="ForgottenWrite">The time of the last write that it could not check; null if there is none.</param>
/// <param name="ForgottenChange">The time of the last change by a person that it could not check; null if there is none.</param>
/// <param name="FormerMembers">When it last saw each address being removed from the cluster.</param>
public sealed record NodeRepair(
    long Uid, DateTimeOffset? MemberSince, bool IsRepairing, DateTimeOffset? ForgottenWrite, DateTimeOffset? ForgottenChange,
    IReadOnlyDictionary<string, DateTimeOffset> FormerMembers);

/// <summary>A period whose records the database has lost, and the result of their repair.</summary>
/// <param name="Since">The time from which records may be lost.</param>
/// <param name="Until">When the loss was found.</param>
public sealed record LossResult(DateTimeOffset Since, DateTimeOffset Until)
{
    public Missing Missing { get; init; } = Missing.Changes;

    /// <summary>The nodes whose changes may be missing, as <c>host:port</c>.</summary>
    public IReadOnlyList<string> Nodes { get; init; } = [];

    /// <summary>Whether all members have finished their repair. The result then never changes again.</summary>
    public bool IsFinal { get; init; }

    internal string Result => Missing == Missing.Nothing ? "repaired" : "incomplete";
}

/// <summary>What may still be missing after a loss. The values are those of the metric <c>webhook.database.loss</c>.</summary>
public enum Missing
{
    Nothing = 0,
    Events = 1,

    /// <summary>Changes by people, and events too.</summary>
    Changes = 2,
}
