namespace Webhook.Delivery;

/// <summary>Tracks one host's in-flight and waiting POSTs.</summary>
/// <param name="name">The host name.</param>
internal sealed class HostQueue(string name)
{
    public string Name => name;

    /// <summary>The number of permits held.</summary>
    public int Held { get; set; }

    /// <summary>Includes the POSTs that are waiting for a processor.</summary>
    public int InFlight { get; set; }

    /// <summary>The number of in-flight POSTs from subscriptions whose last attempt timed out.</summary>
    public int InFlightAfterTimeout { get; set; }

    public WaitingPermits Waiting { get; } = new();

    public WaitingPermits WaitingAfterTimeout { get; } = new();

    /// <summary>Whether the host has no in-flight or waiting POSTs, so that its entry can be removed.</summary>
    public bool IsUnused => InFlight == 0 && Waiting.Peek() is null && WaitingAfterTimeout.Peek() is null;
}

/// <summary>A priority queue of permit requests. Withdrawn requests are removed lazily when they reach the front.</summary>
internal sealed class WaitingPermits
{
    private PriorityQueue<DeliveryPermit, DeliveryPermit>? _queue;
    private DeliveryPermit? _listed;

    public void Add(DeliveryPermit permit) => (_queue ??= new()).Enqueue(permit, permit);

    /// <summary>The first request that is still waiting, or null.</summary>
    public DeliveryPermit? Peek()
    {
        while (_queue is not null && _queue.TryPeek(out var first, out _))
        {
            if (first.State == PermitState.Waiting)
            {
                return first;
            }

            _queue.Dequeue();
        }

        return null;
    }

    /// <summary>
    /// Updates this queue's entry in <paramref name="heads"/>, the set that has the first waiting request of each host with spare
    /// capacity.
    /// </summary>
    public void UpdateHead(SortedSet<DeliveryPermit> heads, bool hasRoom)
    {
        var head = hasRoom ? Peek() : null;
        if (ReferenceEquals(_listed, head))
        {
            return;
        }

        if (_listed is not null)
        {
            heads.Remove(_listed);
        }

        if (head is not null)
        {
            heads.Add(head);
        }

        _listed = head;
    }
}
