namespace Webhook.Cli.History;

/// <summary>
/// Decides how many events may be due: as many as the endpoint has handled in the last few seconds. A live event waits about that
/// long. For a fast endpoint, the window doubles with each round trip.
/// </summary>
internal sealed class ImportWindow
{
    private const int SkippingWindow = 50;
    private const int RefusalsInRun = 3;
    private const int MaxProbeWindow = 100;

    /// <summary>Keeps the fastest endpoint busy between two round trips, and limits the wait if it suddenly slows down.</summary>
    private const int MaxWindowPerRequest = 100;

    private static readonly TimeSpan Horizon = TimeSpan.FromSeconds(3);

    private readonly Queue<(TimeSpan At, long Handled)> _samples = new();

    private QueueShare? _previous;
    private int _refusedAtLastDelivery;

    /// <param name="share">The queue as it has just been read.</param>
    /// <param name="now">The time on a monotonic clock.</param>
    public int Update(QueueShare share, TimeSpan now)
    {
        _samples.Enqueue((now, Handled(share)));
        while (now - _samples.Peek().At > Horizon)
        {
            _samples.Dequeue();
        }

        if (_previous is null || _previous.Delivered != share.Delivered)
        {
            _refusedAtLastDelivery = share.Refused;
        }

        var minimum = Math.Max(2 * share.MaxInFlight, FindMinimum(share));
        var handled = Math.Min(Handled(share) - _samples.Peek().Handled, MaxWindowPerRequest * share.MaxInFlight);
        _previous = share;
        return (int)Math.Min(Math.Max(handled, minimum), share.MaxDue);
    }

    private static long Handled(QueueShare share) => share.Delivered + share.Refused;

    private int FindMinimum(QueueShare share)
    {
        // After five refusals in a row, only a delivered probe keeps the subscription going. A probe is the newest event, so the
        // queue must reach beyond a run of refused lines. Short runs are common, and must not delay live events much. While
        // the subscription waits for a retry, live events wait anyway.
        var run = Math.Min(share.Refused - _refusedAtLastDelivery, MaxProbeWindow);
        if (run >= RefusalsInRun)
        {
            return share.IsWaitingForRetry ? share.MaxDue : Math.Min(3 * run * run, MaxProbeWindow);
        }

        // Duplicates and filtered events never reach the endpoint, so they cannot widen the window.
        var hasQueuedNothing = _previous is { Due: 0 } && share.Due == 0 && Handled(_previous) == Handled(share);
        return hasQueuedNothing ? SkippingWindow : 0;
    }
}
