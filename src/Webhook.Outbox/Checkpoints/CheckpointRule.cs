using Webhook.Messages;

namespace Webhook.Outbox;

/// <summary>What an outbox remembers about its checkpoint. All times are by the clock of the outbox's database.</summary>
/// <param name="OutboxId">The outbox's id in the cluster.</param>
/// <param name="Now">When this was read.</param>
/// <param name="LastWritten">The time in the last checkpoint that the cluster confirmed.</param>
/// <param name="IncompleteAt">The time in the first checkpoint after a period that the outbox could not resend.</param>
/// <param name="PurgedUntil">The latest receipt of any purged event.</param>
internal sealed record LocalCheckpoint(
    string OutboxId, DateTimeOffset Now, DateTimeOffset? LastWritten, DateTimeOffset? IncompleteAt,
    DateTimeOffset? PurgedUntil = null);

/// <summary>What follows from comparing the cluster's checkpoint with the outbox's own.</summary>
/// <param name="Time">The time for the next checkpoint.</param>
internal sealed record CheckpointDecision(DateTimeOffset Time)
{
    /// <summary>The start of the receipts to resend; null if there are none.</summary>
    public DateTimeOffset? ResendSince { get; init; }

    /// <summary>The end of the receipts that the checkpoint accounts for. Later ones are never resent.</summary>
    public DateTimeOffset? CoveredUntil { get; init; }

    /// <summary>Whether the database has certainly lost records, and has not just been restarted.</summary>
    public bool IsLoss { get; init; }

    /// <summary>Whether events from the lost period have been purged.</summary>
    public bool IsExpired { get; init; }

    /// <summary>Whether the outbox has written a checkpoint before, but the database has none.</summary>
    public bool IsMissing { get; init; }

    /// <summary>An earlier <see cref="LocalCheckpoint.IncompleteAt"/>, if it still applies.</summary>
    public DateTimeOffset? IncompleteAt { get; init; }
}

/// <summary>Decides what to resend, and what to purge. See <c>docs/decisions/sender-outbox.md</c>.</summary>
internal static class CheckpointRule
{
    /// <summary>Covers receipts whose transaction is still open, and small steps of the clock.</summary>
    public static readonly TimeSpan Margin = TimeSpan.FromSeconds(5);

    /// <summary>Without this limit, days on nodes without checkpoints would end in days of duplicates.</summary>
    public static readonly TimeSpan MaxUnchecked = TimeSpan.FromMinutes(10);

    /// <summary>A write whose reply was lost also looks like another writer's, but not this many times in a row.</summary>
    public const int OverwritesOfSharedId = 3;

    /// <summary>How far beyond its period an event can be kept. Payloads are personal data.</summary>
    private static readonly TimeSpan MaxExtension = TimeSpan.FromDays(30);

    /// <param name="local">The outbox's own state.</param>
    /// <param name="cluster">The cluster's state, which was read after <paramref name="local"/>.</param>
    /// <param name="isFinal">Whether sending has stopped, and no more receipts will be recorded.</param>
    public static CheckpointDecision Decide(LocalCheckpoint local, CheckpointState cluster, bool isFinal)
    {
        // A checkpoint from before the incomplete period means that a better backup was restored, and the resend covers it.
        var isSettled = cluster.Checkpoint?.Time < local.IncompleteAt;
        var decision = new CheckpointDecision(NextTime(local, isFinal)) { IncompleteAt = isSettled ? null : local.IncompleteAt };
        if (cluster.Checkpoint is not { } checkpoint)
        {
            return decision with { IsMissing = local.LastWritten is not null };
        }

        var isLoss = checkpoint.Time < local.LastWritten;
        return decision with
        {
            ResendSince = isLoss || checkpoint.Epoch != cluster.Epoch ? checkpoint.Time : null,
            CoveredUntil = (isLoss ? local.LastWritten : checkpoint.Time) + Margin + MaxUnchecked,
            IsLoss = isLoss,
            IsExpired = isLoss && checkpoint.Time <= local.PurgedUntil,
        };
    }

    /// <summary>Returns the time before which a receipt's kept event has expired.</summary>
    public static DateTimeOffset PurgeBefore(LocalCheckpoint local, TimeSpan keepAccepted)
    {
        var earliest = local.Now - MaxExtension;
        // An empty database confirms checkpoints too.
        if (local.IncompleteAt is not null || local.LastWritten < earliest)
        {
            return earliest - keepAccepted;
        }

        return (local.LastWritten is { } confirmed && confirmed < local.Now ? confirmed : local.Now) - keepAccepted;
    }

    /// <summary>Counts the consecutive checkpoints that another writer has overwritten.</summary>
    /// <param name="before">The count after the previous read.</param>
    /// <param name="confirmed">The time of the checkpoint that this instance wrote since that read, if any.</param>
    /// <param name="local">The outbox's own state.</param>
    /// <param name="cluster">The cluster's state.</param>
    public static int CountOverwrites(int before, DateTimeOffset? confirmed, LocalCheckpoint local, CheckpointState cluster)
    {
        // An operator has reset the id, or another instance has held the lease.
        if (local.LastWritten is null || (confirmed is not null && confirmed != local.LastWritten))
        {
            return 0;
        }

        // A checkpoint from a former epoch may differ because of a restore, so it proves nothing.
        return confirmed is null || cluster.Checkpoint is not { } checkpoint || checkpoint.Epoch != cluster.Epoch ? before
            : checkpoint.Time == confirmed ? 0
            : before + 1;
    }

    private static DateTimeOffset NextTime(LocalCheckpoint local, bool isFinal)
    {
        if (isFinal)
        {
            // The clock's reading is rounded down, so the newest receipt can be up to a millisecond later.
            return local.Now.AddMilliseconds(1);
        }

        // After a quick restart, the margin would move the final checkpoint back, which could look like a loss.
        var time = local.Now - Margin;
        return local.LastWritten is { } last && last > time && last <= local.Now ? last : time;
    }
}
