namespace Webhook.Cluster.Clustering;

/// <summary>
/// Detects that this process was paused, for example with its virtual machine. The other nodes may have downed it and taken over
/// its subscriptions in the meantime, so it must exit before it writes or delivers anything.
/// </summary>
/// <remarks>
/// A thread updates a timestamp every 250 ms. Database code also checks that timestamp, because after a pause it may run before
/// the thread does. The check precedes each SQL statement instead of running in the actor, because batches wait between the two;
/// that also covers snapshots and all other tables. A transaction that was already open cannot commit later: PostgreSQL aborts it
/// after 5 idle seconds. The check also precedes each POST, because retries that became due during the pause start at once.
/// </remarks>
public sealed class ProcessPauseGuard : IDisposable
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    private readonly TimeSpan _limit;
    private readonly TimeProvider _time;
    private readonly Action<TimeSpan> _terminate;
    private readonly ManualResetEventSlim _stopped = new();
    private readonly Thread _thread;
    private long _lastTickAt;
    private int _terminated;

    /// <summary>Starts the monitoring thread.</summary>
    /// <param name="limit">The longest pause that is safe: the smallest possible <c>Cluster:StableAfter</c>.</param>
    /// <param name="time">A clock whose timestamps keep advancing while the process is paused.</param>
    /// <param name="terminate">Terminates the process. Receives the length of the pause.</param>
    public ProcessPauseGuard(TimeSpan limit, TimeProvider time, Action<TimeSpan> terminate)
    {
        _limit = limit;
        _time = time;
        _terminate = terminate;
        _lastTickAt = time.GetTimestamp();
        _thread = new Thread(Run) { IsBackground = true, Name = "pause-guard", Priority = ThreadPriority.AboveNormal };
        _thread.Start();
    }

    /// <summary>
    /// Creates a guard that ends this process (exit code 137), because a graceful shutdown could still write to the database. A
    /// supervisor must restart the node.
    /// </summary>
    public static ProcessPauseGuard StartForProcess(TimeSpan limit) => new(limit, TimeProvider.System, Exit);

    /// <summary>Call this before each database statement and each POST.</summary>
    /// <exception cref="InvalidOperationException">The process was paused for too long and is about to exit.</exception>
    public void ThrowIfPaused()
    {
        var pause = _time.GetElapsedTime(Volatile.Read(ref _lastTickAt));
        if (pause <= _limit && Volatile.Read(ref _terminated) == 0)
        {
            return;
        }

        Terminate(pause);
        throw new InvalidOperationException(
            "This process was paused for so long that other nodes may have taken over its subscriptions. Exiting.");
    }

    public void Dispose()
    {
        _stopped.Set();
        _thread.Join();
        _stopped.Dispose();
    }

    private void Run()
    {
        do
        {
            // Read the clock only once. A pause between two reads would go unnoticed by both this check and the next.
            var now = _time.GetTimestamp();
            var pause = _time.GetElapsedTime(_lastTickAt, now);
            if (pause > _limit)
            {
                Terminate(pause);
                return;
            }

            Volatile.Write(ref _lastTickAt, now);
        }
        while (!_stopped.Wait(TickInterval));
    }

    private void Terminate(TimeSpan pause)
    {
        if (Interlocked.Exchange(ref _terminated, 1) == 0)
        {
            _terminate(pause);
        }
    }

    private static void Exit(TimeSpan pause) => ProcessExit.Now(
        ProcessExit.Killed,
        $"This node was paused for {pause.TotalSeconds:0.0} s, so other nodes may now own its subscriptions. Exiting.");
}
