namespace Webhook.Delivery;

/// <summary>
/// Runs blocking calls on dedicated threads, so that they cannot starve the thread pool. Threads start on demand and exit when
/// idle.
/// </summary>
/// <param name="maxThreads">The maximum number of threads. Further calls are queued in FIFO order.</param>
/// <param name="name">The name of the threads.</param>
/// <param name="idleTimeout">How long an idle thread waits before it exits.</param>
internal sealed class DedicatedThreadTaskScheduler(int maxThreads, string name, TimeSpan idleTimeout) : TaskScheduler
{
    private readonly object _gate = new();
    private readonly Queue<Task> _waiting = new();
    private int _threads;
    private int _idle;

    /// <summary>The current number of threads.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _threads;
            }
        }
    }

    /// <summary>Runs <paramref name="call"/> on a dedicated thread. Continuations run on the thread pool.</summary>
    public Task<T> RunAsync<T>(Func<T> call, CancellationToken cancellation = default) =>
        Task.Factory.StartNew(
            call, cancellation,
            TaskCreationOptions.DenyChildAttach | TaskCreationOptions.RunContinuationsAsynchronously, this);

    /// <inheritdoc />
    protected override IEnumerable<Task> GetScheduledTasks()
    {
        lock (_gate)
        {
            return [.. _waiting];
        }
    }

    /// <inheritdoc />
    protected override void QueueTask(Task task)
    {
        lock (_gate)
        {
            _waiting.Enqueue(task);
            // Threads that were woken but have not dequeued a task yet still count as idle.
            if (_idle >= _waiting.Count)
            {
                Monitor.Pulse(_gate);
                return;
            }

            if (_threads == maxThreads)
            {
                return;
            }

            _threads++;
        }

        try
        {
            new Thread(Work) { IsBackground = true, Name = name }.UnsafeStart();
        }
        catch
        {
            lock (_gate)
            {
                _threads--;
            }

            throw;
        }
    }

    /// <inheritdoc />
    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    private void Work()
    {
        while (Next() is { } task)
        {
            TryExecuteTask(task);
        }
    }

    private Task? Next()
    {
        lock (_gate)
        {
            while (_waiting.Count == 0)
            {
                _idle++;
                var isWoken = Monitor.Wait(_gate, idleTimeout);
                _idle--;
                if (!isWoken && _waiting.Count == 0)
                {
                    _threads--;
                    return null;
                }
            }

            return _waiting.Dequeue();
        }
    }
}
