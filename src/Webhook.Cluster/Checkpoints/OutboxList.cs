using Webhook.Messages;

namespace Webhook.Cluster.Checkpoints;

/// <summary>The outboxes that have a checkpoint in the database.</summary>
/// <param name="Epoch">The current epoch.</param>
/// <param name="Outboxes">The outboxes, by id.</param>
internal sealed record OutboxList(string Epoch, IReadOnlyList<OutboxView> Outboxes);

/// <summary>An outbox and its checkpoint.</summary>
/// <param name="Id">The outbox's id.</param>
/// <param name="Status">
/// <c>current</c> if the outbox is on the current epoch and has resent everything; <c>behind</c> if it has not checked since the
/// epoch changed; <c>resending</c>; or <c>incomplete</c> if it could not resend everything by itself, or shares its id
/// with a copy.
/// </param>
/// <param name="Resending">The number of resent events that had no receipt yet.</param>
/// <param name="CheckedUntil">The checkpoint's time, by the outbox's clock.</param>
/// <param name="Epoch">The checkpoint's epoch.</param>
/// <param name="UpdatedAt">When the checkpoint was written.</param>
internal sealed record OutboxView(
    string Id, string Status, long Resending, DateTimeOffset CheckedUntil, string Epoch, DateTimeOffset UpdatedAt)
{
    public static readonly TimeSpan SilenceLimit = TimeSpan.FromMinutes(5);

    /// <summary>True if the outbox has written no checkpoint for over five minutes, and is not retired.</summary>
    public bool Silent { get; init; }

    /// <summary>True if an operator has retired the outbox since its last checkpoint.</summary>
    public bool Retired { get; init; }

    public static OutboxView Create(string id, Checkpoint checkpoint, string currentEpoch, DateTimeOffset updatedAt)
    {
        var status = checkpoint.Epoch != currentEpoch ? "behind"
            : checkpoint.Resending > 0 ? "resending"
            : checkpoint.Incomplete ? "incomplete"
            : "current";
        return new OutboxView(id, status, checkpoint.Resending, checkpoint.Time, checkpoint.Epoch, updatedAt);
    }
}
