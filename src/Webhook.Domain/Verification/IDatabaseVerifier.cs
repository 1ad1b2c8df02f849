namespace Webhook.Domain.Verification;

/// <summary>Checks all subscriptions in a database, without writing to it.</summary>
public interface IDatabaseVerifier
{
    /// <summary>Names the database, without credentials.</summary>
    string Location { get; }

    /// <summary>Checks what belongs to no subscription. Throws if the database or its keys cannot be read.</summary>
    Task<DatabaseReport> VerifySharedDataAsync(CancellationToken cancellation);

    /// <summary>Streams one report for each subscription. Throws if the database or its keys cannot be read.</summary>
    /// <param name="learners">The learners to look for on the way; see <see cref="SubscriptionReport.Learners"/>.</param>
    /// <param name="onProgress">Called after each record and each subscription.</param>
    /// <param name="cancellation">Stops the verification.</param>
    IAsyncEnumerable<SubscriptionReport> VerifyAsync(
        IEnumerable<LearnerKey> learners, Action<VerificationProgress> onProgress, CancellationToken cancellation);
}

/// <summary>The result of verifying the tables' keys, the sharding records and the encryption keys.</summary>
public sealed record DatabaseReport
{
    /// <summary>Describes missing primary keys, and an unfinished restore. If there is any, nothing else was checked.</summary>
    public IReadOnlyList<string> MissingKeys { get; init; } = [];

    public IReadOnlyList<string> ShardingDamage { get; init; } = [];

    /// <summary>Whether the sharding records are on corrupt pages of the SQLite file, which no repair can fix.</summary>
    public bool IsFileCorrupt { get; init; }

    /// <summary>Why a node cannot start with the stored encryption keys; null if it can.</summary>
    public string? KeyProblem { get; init; }

    public IReadOnlyList<string> Warnings => KeyProblem is null ? [] : [KeyProblem];

    /// <summary>When the newest sharding record was written; the default value if there is none.</summary>
    public DateTimeOffset NewestRecordAt { get; init; }
}

/// <summary>How far a verification has got.</summary>
/// <param name="Subscriptions">The number of subscriptions checked.</param>
/// <param name="EstimatedTotal">The number of subscriptions in the subscription list, which may lag.</param>
/// <param name="Records">The number of journal records read.</param>
public readonly record struct VerificationProgress(long Subscriptions, long EstimatedTotal, long Records);
