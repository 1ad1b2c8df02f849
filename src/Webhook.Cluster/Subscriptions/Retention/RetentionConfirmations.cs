using Webhook.Cluster.Sweeps;

namespace Webhook.Cluster.Subscriptions.Retention;

/// <summary>
/// Proves that a retention sweep was complete. Nodes claim a page before they work on it, so the sweep's own cursor proves
/// nothing. A second cursor follows it, and passes a page only once all of that page's subscriptions have replied. A failed
/// deletion, a crashed node or a node of an older version leaves a gap at which that cursor stops until the next sweep.
/// </summary>
/// <remarks>
/// In the row <see cref="Sweep.RetentionConfirmations"/>, <c>DoneUpTo</c> is that cursor and <c>DueAt</c> is the start of its
/// sweep. <c>OpenedAt</c> is the start of the last complete sweep, or the row's creation until there is one.
/// </remarks>
internal sealed class RetentionConfirmations(SweepTable sweeps)
{
    /// <summary>Separates the previous sweep's pages from those of a node whose clock is a little behind.</summary>
    private static readonly TimeSpan MaxSkew = RetentionSweep.Interval / 2;

    /// <summary>This node's pages that the cursor has not passed yet, in order.</summary>
    private readonly List<SweptPage> _pages = [];

    /// <summary>Returns when the last complete sweep started.</summary>
    public static async Task<DateTimeOffset> ReadLastCompleteAsync(SweepTable sweeps, CancellationToken cancellation) =>
        (await sweeps.ReadAsync(Sweep.RetentionConfirmations, cancellation)).OpenedAt;

    /// <summary>Resets the cursor. Called by the node that has claimed a sweep's first page.</summary>
    public async Task StartAsync(DateTimeOffset now, CancellationToken cancellation)
    {
        var row = await sweeps.ReadAsync(Sweep.RetentionConfirmations, cancellation);
        // If the clock was set back, a time in the future would hide failures.
        var lastComplete = row.OpenedAt < now ? row.OpenedAt : now;
        await sweeps.TrySaveAsync(Sweep.RetentionConfirmations, row, new SweepProgress(lastComplete, "", now), cancellation);
    }

    public void Add(SweptPage page) => _pages.Add(page);

    /// <summary>Moves the cursor past this node's finished pages. A page waits for the pages before it, on any node.</summary>
    public async Task SaveAsync(CancellationToken cancellation)
    {
        while (_pages.Count > 0)
        {
            var row = await sweeps.ReadAsync(Sweep.RetentionConfirmations, cancellation);
            _pages.RemoveAll(page => row.DueAt - page.StartedAt > MaxSkew);
            if (_pages.Find(page => page.After == row.DoneUpTo && page.Deletions.IsCompletedSuccessfully) is not { } next)
            {
                return;
            }

            var moved = next.Last is null ? row with { OpenedAt = row.DueAt, DoneUpTo = "" } : row with { DoneUpTo = next.Last };
            if (!await sweeps.TrySaveAsync(Sweep.RetentionConfirmations, row, moved, cancellation))
            {
                return;
            }

            _pages.Remove(next);
        }
    }
}

/// <summary>A range of subscriptions that one node has asked to delete their expired records.</summary>
/// <param name="After">The sweep's cursor before the page.</param>
/// <param name="Last">The cursor after the page; null for the sweep's last page.</param>
/// <param name="StartedAt">The time by which the node decided what has expired.</param>
/// <param name="Deletions">Succeeds once all of the subscriptions have replied.</param>
internal sealed record SweptPage(string After, string? Last, DateTimeOffset StartedAt, Task Deletions);
