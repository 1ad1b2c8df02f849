using System.Linq.Expressions;
using Webhook.Persistence.Journal;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Selects a subscription's records in an inclusive range of record numbers, optionally by manifest.</summary>
public sealed record JournalQuery(string SubscriptionId, long From, long To, IReadOnlyCollection<string>? Manifests = null)
{
    public bool Descending { get; init; }

    /// <summary>Bytes that a record must contain. The database filters many times faster than deserializing would.</summary>
    public byte[]? Containing { get; init; }

    /// <summary>Another condition for the database to check.</summary>
    public Expression<Func<JournalRecord, bool>>? Where { get; init; }

    /// <summary>
    /// Set this for uncommon manifests. Manifests are not indexed, so one statement over all records of a busy subscription would
    /// time out. A sparse query scans one <see cref="JournalReader.Window"/> at a time.
    /// </summary>
    public bool IsSparse { get; init; }

    /// <summary>Null for the reader's page size.</summary>
    public Paging? Paging { get; init; }
}

/// <summary>How many records the first page and each later page may have.</summary>
public sealed record Paging(int First, int Max, int? TargetBytes = null)
{
    /// <summary>
    /// For reads that include summaries. A busy subscription's summary can have several megabytes, so a fixed page would load far
    /// more than the caller needs.
    /// </summary>
    public static readonly Paging BySize = new(2, 200, TargetBytes: 1024 * 1024);

    internal int LimitAfter(IReadOnlyList<JournalRow> page) =>
        TargetBytes is { } target
            ? (int)Math.Clamp(target / (1 + page.Average(row => row.Message.Length)), 1, Math.Min(2 * page.Count, Max))
            : Max;
}
