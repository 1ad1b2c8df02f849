using LinqToDB.Mapping;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>A row of <see cref="ReplayTable"/>. Times are UTC ticks.</summary>
[Table(ReplayTable.Name)]
public sealed record StoredReplay
{
    [Column("subscription"), PrimaryKey(0), NotNull]
    public string Subscription { get; init; } = "";

    [Column("id"), PrimaryKey(1), NotNull]
    public string Id { get; init; } = "";

    /// <summary>The subscription's generation. A cancellation ends the replay without a write to this row.</summary>
    [Column("generation")]
    public int Generation { get; init; }

    /// <summary>Increases each time the replay is continued, so that an earlier run cannot overwrite the row.</summary>
    [Column("run")]
    public int Run { get; init; }

    [Column("node"), NotNull]
    public string Node { get; init; } = "";

    /// <summary>Tells the node from a later process at the same address.</summary>
    [Column("node_uid")]
    public long NodeUid { get; init; }

    /// <summary>A node that dies leaves <see cref="ReplayStatus.Running"/>.</summary>
    [Column("state"), NotNull]
    public string State { get; init; } = ReplayStatus.Running;

    [Column("reason")]
    public string? Reason { get; init; }

    [Column("in_background")]
    public int InBackground { get; init; }

    [Column("range_since")]
    public long Since { get; init; }

    [Column("range_until")]
    public long Until { get; init; }

    [Column("only_filtered")]
    public int OnlyFiltered { get; init; }

    /// <summary>The start of <see cref="ReplayProgress.Rest"/>.</summary>
    [Column("rest_since")]
    public long RestSince { get; init; }

    [Column("position_record")]
    public long PositionRecord { get; init; }

    [Column("position_offset")]
    public long PositionOffset { get; init; }

    [Column("position_at")]
    public long PositionAt { get; init; }

    [Column("queued")]
    public int Queued { get; init; }

    [Column("already_queued")]
    public int AlreadyQueued { get; init; }

    [Column("expired")]
    public int Expired { get; init; }

    [Column("filtered")]
    public int Filtered { get; init; }

    /// <summary>Null if version 0.22.0 wrote the row.</summary>
    [Column("unselected")]
    public int? Unselected { get; init; }

    [Column("uncounted_until")]
    public long? UncountedUntil { get; init; }

    [Column("started_at")]
    public long StartedAt { get; init; }

    [Column("updated_at")]
    public long UpdatedAt { get; init; }

    internal ReplayRange GetRange() => new(TimeOf(Since), TimeOf(Until), OnlyFiltered == 1);

    /// <summary>Whether this replay selects every event that <paramref name="other"/> has yet to queue.</summary>
    internal bool Covers(StoredReplay other) =>
        Since <= other.RestSince && Until >= other.Until && OnlyFiltered <= other.OnlyFiltered;

    /// <summary>An unfinished replay counts left-out events only up to its position, where the next run goes on.</summary>
    internal StoredReplay With(ReplayProgress progress)
    {
        var position = progress.Position;
        var isFinished = State == ReplayStatus.Finished;
        return this with
        {
            RestSince = progress.Rest!.Since.UtcTicks,
            PositionRecord = position.Record,
            PositionOffset = position.Offset,
            PositionAt = position.At.UtcTicks,
            Queued = progress.Queued,
            AlreadyQueued = progress.AlreadyQueued,
            Expired = isFinished ? progress.Expired : position.Expired,
            Filtered = isFinished ? progress.Filtered : position.Filtered,
            Unselected = isFinished ? progress.Unselected : position.Unselected,
            UncountedUntil = progress.UncountedUntil?.UtcTicks,
        };
    }

    internal void Restore(ReplayProgress progress)
    {
        progress.Rest = GetRange() with { Since = TimeOf(RestSince) };
        progress.Position = new(PositionRecord, PositionOffset, TimeOf(PositionAt))
        {
            Filtered = Filtered,
            Unselected = Unselected ?? 0,
            Expired = Expired,
        };
        progress.Queued = Queued;
        progress.AlreadyQueued = AlreadyQueued;
        progress.ExpiredEarlier = Expired;
        progress.Filtered = Filtered;
        progress.Unselected = Unselected ?? 0;
        progress.UncountedUntil = UncountedUntil is { } ticks ? TimeOf(ticks) : null;
    }

    internal ReplayStatus ToStatus()
    {
        var counts = new Replayed(Queued, [])
        {
            AlreadyQueued = AlreadyQueued,
            Expired = Expired,
            Filtered = Filtered,
            Unselected = Unselected ?? 0,
            UncountedUntil = UncountedUntil is { } ticks ? TimeOf(ticks) : null,
        };
        return new ReplayStatus(
            Id, State, TimeOf(Since), TimeOf(Until), OnlyFiltered == 1, TimeOf(StartedAt), TimeOf(UpdatedAt), Node, Queued,
            AlreadyQueued, Expired, Filtered)
        {
            Unselected = counts.Unselected,
            Detail = ReplayProgress.Describe(counts, Reason),
            RanInBackground = InBackground == 1,
        };
    }

    private static DateTimeOffset TimeOf(long ticks) => new(ticks, TimeSpan.Zero);
}
