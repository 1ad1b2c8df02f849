namespace Webhook.Domain.Verification;

/// <summary>The result of verifying one subscription's stored data. Messages contain no secrets or learners' data.</summary>
/// <param name="Id">The subscription id.</param>
public sealed record SubscriptionReport(string Id)
{
    /// <summary>What is wrong; empty if the subscription is sound.</summary>
    public List<string> Damage { get; } = [];

    /// <summary>The part of <see cref="Damage"/> that is repaired by setting secrets again.</summary>
    public HashSet<string> SecretDamage { get; } = [];

    /// <summary>The time of the latest creation, cancellation or change of settings whose record is still stored.</summary>
    public DateTimeOffset? ChangedAt { get; set; }

    /// <summary>Findings that have a known cause and do not affect recovery, such as the gaps that a failover leaves.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>Those of the requested learners for whom an erasure may find something in this subscription.</summary>
    public HashSet<LearnerKey> Learners { get; } = [];

    public EventBalance Balance { get; set; }

    /// <summary>The number of secrets that were decrypted.</summary>
    public int Secrets { get; set; }

    /// <summary>When the newest record was written; the default value if there is none.</summary>
    public DateTimeOffset NewestRecordAt { get; set; }
}

/// <summary>What happened to the accepted events. Each event counts once.</summary>
/// <param name="Delivered">Delivered, and not queued or parked again after a replay.</param>
/// <param name="Queued">Waiting for delivery.</param>
/// <param name="Parked">Dead-lettered.</param>
/// <param name="Removed">Dropped, erased, or discarded after a cancellation.</param>
/// <param name="Expired">No longer stored, because of their age or because the subscription was created again.</param>
/// <param name="Unaccounted">Events whose outcome should be stored, but is not.</param>
public readonly record struct EventBalance(long Delivered, long Queued, long Parked, long Removed, long Expired, long Unaccounted)
{
    /// <summary>Left out by a filter, and neither delivered, queued nor parked after a replay.</summary>
    public long Filtered { get; init; }

    public long Accepted => Delivered + Filtered + Queued + Parked + Removed + Expired + Unaccounted;

    public EventBalance Add(EventBalance other) => new(
        Delivered + other.Delivered, Queued + other.Queued, Parked + other.Parked, Removed + other.Removed,
        Expired + other.Expired, Unaccounted + other.Unaccounted)
    {
        Filtered = Filtered + other.Filtered,
    };
}
