namespace Webhook.Delivery;

/// <summary>Tells the <see cref="DeliveryLimiter"/> how far the node's processors are behind.</summary>
internal interface IProcessorLoad
{
    int Processors { get; }

    /// <summary>The number of work items that are waiting for a processor.</summary>
    long Backlog { get; }

    /// <summary>Runs <paramref name="action"/> once the present backlog has had its turn, however much has been added.</summary>
    void RunAfterBacklog(Action action);
}

/// <summary>The load of the thread pool, which runs the actors, the HTTP server and the TLS handshakes.</summary>
internal sealed class ThreadPoolLoad : IProcessorLoad
{
    public int Processors => Environment.ProcessorCount;

    public long Backlog => ThreadPool.PendingWorkItemCount;

    /// <summary>Uses the pool's global queue, since a thread's local queue would skip the backlog.</summary>
    public void RunAfterBacklog(Action action) =>
        ThreadPool.UnsafeQueueUserWorkItem(static run => run(), action, preferLocal: false);
}
