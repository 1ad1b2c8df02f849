namespace Webhook.Delivery;

/// <summary>
/// Limits concurrent POSTs per node and per host. Permits are granted in order of due time, among hosts with spare capacity.
/// Without a per-host limit, a host gets another permit only if it holds no more permits than the node has free, which leaves
/// room for other hosts. Slow endpoints never block others: a POST with no response after half a second releases its permit and
/// keeps running. Subscriptions whose last attempt timed out share a quarter of the permits.
/// </summary>
internal sealed class DeliveryLimiter : IDisposable
{
    /// <summary>
    /// Caps the node's open POSTs, including slow POSTs, at this multiple of its permits. Each uses a socket and memory.
    /// </summary>
    private const int OpenPerNodePermit = 4;

    /// <summary>
    /// Caps a host's open POSTs at this multiple of its permits. Thousands of customers may share a host, such as an automation
    /// service.
    /// </summary>
    private const int OpenPerHostPermit = 8;

    /// <summary>Without a configured limit, the node allows one concurrent POST per this many bytes of memory.</summary>
    private const long BytesPerPost = 1024 * 1024;
    private const long MinDefaultLimit = 1_024;

    /// <summary>Caps the memory-based limit, since each POST also needs a file handle and a local port.</summary>
    private const long MaxDefaultLimit = 10_000;

    private static readonly TimeSpan SlowAfter = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan SlowCheckInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, HostQueue> _hosts = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// The first waiter of each host that has spare capacity. Subscriptions whose last attempt timed out use a separate set.
    /// </summary>
    private readonly SortedSet<DeliveryPermit> _heads = [];
    private readonly SortedSet<DeliveryPermit> _headsAfterTimeout = [];

    /// <summary>The permits currently held, oldest first.</summary>
    private readonly LinkedList<DeliveryPermit> _held = new();
    private readonly int _perNode;
    private readonly int _maxInFlight;
    private readonly int? _perHost;
    private readonly TimeProvider _clock;
    private readonly ITimer _timer;
    private bool _isTimerOn;
    private long _order;
    private int _inFlightAfterTimeout;

    /// <summary>Creates the limiter of a node.</summary>
    /// <param name="perNode">The number of permits; null to derive it from available memory.</param>
    /// <param name="perHost">The maximum permits per host; null for a dynamic share.</param>
    /// <param name="clock">Used to detect slow POSTs.</param>
    public DeliveryLimiter(int? perNode, int? perHost, TimeProvider clock)
    {
        _maxInFlight = MaxInFlight(perNode);
        _perNode = perNode ?? _maxInFlight;
        _perHost = perHost;
        _clock = clock;
        _timer = clock.CreateTimer(
            static limiter => ((DeliveryLimiter)limiter!).ReleaseSlowPermits(), this,
            Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The number of running POSTs, including slow POSTs that have released their permits.</summary>
    public int InFlight { get; private set; }

    /// <summary>The number of POSTs waiting for a permit.</summary>
    public int Waiting { get; private set; }

    /// <summary>The maximum number of POSTs in flight on a node, including slow POSTs.</summary>
    /// <param name="perNode">The number of permits; null to derive it from available memory.</param>
    public static int MaxInFlight(int? perNode) =>
        perNode * OpenPerNodePermit ?? ScaleToHeap(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, BytesPerPost);

    /// <summary>A default limit for connections, which allows one for every <paramref name="bytesEach"/> of the heap.</summary>
    public static int ScaleToHeap(long heapBytes, long bytesEach) =>
        (int)Math.Clamp(heapBytes / bytesEach, MinDefaultLimit, MaxDefaultLimit);

    /// <summary>Requests a permit, which is granted immediately if one is free.</summary>
    /// <param name="host">The host of the callback URL.</param>
    /// <param name="due">When the POST became due.</param>
    /// <param name="isAfterTimeout">Whether the subscription's last attempt timed out.</param>
    /// <param name="granted">Called once with the permit, outside the lock.</param>
    public DeliveryPermit Enter(string host, DateTimeOffset due, bool isAfterTimeout, Action<DeliveryPermit> granted)
    {
        DeliveryPermit permit;
        List<DeliveryPermit>? grants = null;
        lock (_lock)
        {
            permit = new DeliveryPermit(QueueOf(host), isAfterTimeout, due, _order++, granted);
            if (Waiting == 0 && HasRoom(permit))
            {
                Take(permit);
            }
            else
            {
                (isAfterTimeout ? permit.Host.WaitingAfterTimeout : permit.Host.Waiting).Add(permit);
                Waiting++;
                UpdateHeads(permit.Host);
                grants = Grant();
                StartTimer();
            }
        }

        if (grants is null)
        {
            granted(permit);
        }
        else
        {
            NotifyGranted(grants);
        }

        return permit;
    }

    /// <summary>Withdraws a permit request. Returns false if the permit was already granted.</summary>
    public bool Withdraw(DeliveryPermit permit)
    {
        lock (_lock)
        {
            if (permit.State != PermitState.Waiting)
            {
                return false;
            }

            permit.Cancel();
            Waiting--;
            UpdateHeads(permit.Host);
            return true;
        }
    }

    /// <summary>Marks the POST as finished. If it still holds its permit, the next waiter gets it.</summary>
    public void Leave(DeliveryPermit permit)
    {
        List<DeliveryPermit> grants;
        lock (_lock)
        {
            if (permit.State is not (PermitState.Held or PermitState.Released))
            {
                return;
            }

            if (permit.State == PermitState.Held)
            {
                Release(permit);
            }

            permit.State = PermitState.Finished;
            InFlight--;
            permit.Host.InFlight--;
            if (permit.IsAfterTimeout)
            {
                _inFlightAfterTimeout--;
                permit.Host.InFlightAfterTimeout--;
            }

            UpdateHeads(permit.Host);
            if (Waiting == 0)
            {
                return;
            }

            grants = Grant();
        }

        NotifyGranted(grants);
    }

    public void Dispose() => _timer.Dispose();

    /// <summary>Reassigns the permits of slow POSTs to waiters.</summary>
    private void ReleaseSlowPermits()
    {
        List<DeliveryPermit> grants;
        lock (_lock)
        {
            _isTimerOn = false;
            if (Waiting == 0)
            {
                return;
            }

            for (var node = _held.First; node is not null && _clock.GetElapsedTime(node.Value.HeldSince) >= SlowAfter;)
            {
                var permit = node.Value;
                node = node.Next;
                Release(permit);
                permit.State = PermitState.Released;
                UpdateHeads(permit.Host);
            }

            grants = Grant();
            StartTimer();
        }

        NotifyGranted(grants);
    }

    private void StartTimer()
    {
        if (!_isTimerOn && Waiting > 0)
        {
            _isTimerOn = true;
            _timer.Change(SlowCheckInterval, Timeout.InfiniteTimeSpan);
        }
    }

    private List<DeliveryPermit> Grant()
    {
        List<DeliveryPermit> grants = [];
        while (HasRoom() && Next() is { } next)
        {
            Take(next);
            Waiting--;
            UpdateHeads(next.Host);
            grants.Add(next);
        }

        return grants;
    }

    private DeliveryPermit? Next()
    {
        var afterTimeout = _inFlightAfterTimeout < ShareAfterTimeout(_perNode) ? First(_headsAfterTimeout) : null;
        return First(_heads) is not { } other ? afterTimeout
            : afterTimeout is not null && afterTimeout.CompareTo(other) < 0 ? afterTimeout
            : other;
    }

    /// <summary>
    /// Finds the first waiter whose host is within its dynamic share of permits. The scan is short, because only a few hosts can
    /// exceed their share at the same time.
    /// </summary>
    private DeliveryPermit? First(SortedSet<DeliveryPermit> heads)
    {
        // Fast path: the first waiter almost always qualifies, and enumerating the set allocates.
        if (heads.Min is not { } first || LeavesRoom(first.Host))
        {
            return heads.Min;
        }

        foreach (var head in heads)
        {
            if (LeavesRoom(head.Host))
            {
                return head;
            }
        }

        return null;
    }

    private bool HasRoom(DeliveryPermit permit) =>
        HasRoom()
        && HasRoom(permit.Host)
        && LeavesRoom(permit.Host)
        && (!permit.IsAfterTimeout
            || (_inFlightAfterTimeout < ShareAfterTimeout(_perNode) && HasRoomAfterTimeout(permit.Host)));

    private bool HasRoom() => _held.Count < _perNode && InFlight < _maxInFlight;

    private bool HasRoom(HostQueue host) =>
        _perHost is not { } limit || (host.Held < limit && host.InFlight < limit * OpenPerHostPermit);

    private bool HasRoomAfterTimeout(HostQueue host) =>
        _perHost is not { } limit || host.InFlightAfterTimeout < ShareAfterTimeout(limit);

    private bool LeavesRoom(HostQueue host) =>
        _perHost is not null || (host.Held <= _perNode - _held.Count && host.InFlight <= _maxInFlight - InFlight);

    private static int ShareAfterTimeout(int permits) => Math.Max(1, permits / 4);

    private void Take(DeliveryPermit permit)
    {
        permit.State = PermitState.Held;
        permit.HeldSince = _clock.GetTimestamp();
        _held.AddLast(permit.Node);
        permit.Host.Held++;
        InFlight++;
        permit.Host.InFlight++;
        if (permit.IsAfterTimeout)
        {
            _inFlightAfterTimeout++;
            permit.Host.InFlightAfterTimeout++;
        }
    }

    private void Release(DeliveryPermit permit)
    {
        _held.Remove(permit.Node);
        permit.Host.Held--;
    }

    private HostQueue QueueOf(string host) =>
        _hosts.TryGetValue(host, out var queue) ? queue : _hosts[host] = new HostQueue(host);

    /// <summary>
    /// Call after any change to a host. Updates its entries in the sets of first waiters, and removes the host if unused.
    /// </summary>
    private void UpdateHeads(HostQueue host)
    {
        var hasRoom = HasRoom(host);
        host.Waiting.UpdateHead(_heads, hasRoom);
        host.WaitingAfterTimeout.UpdateHead(_headsAfterTimeout, hasRoom && HasRoomAfterTimeout(host));
        if (host.IsUnused)
        {
            _hosts.Remove(host.Name);
        }
    }

    private static void NotifyGranted(List<DeliveryPermit> grants)
    {
        foreach (var permit in grants)
        {
            permit.Granted!(permit);
        }
    }
}

/// <summary>
/// A POST's permit, from request to release. Ordered by due time, then by arrival. Guarded by the limiter's lock.
/// </summary>
internal sealed class DeliveryPermit : IComparable<DeliveryPermit>
{
    private readonly DateTimeOffset _due;
    private readonly long _order;

    internal DeliveryPermit(HostQueue host, bool isAfterTimeout, DateTimeOffset due, long order, Action<DeliveryPermit> granted)
    {
        Host = host;
        IsAfterTimeout = isAfterTimeout;
        _due = due;
        _order = order;
        Granted = granted;
        Node = new(this);
    }

    internal HostQueue Host { get; }

    internal bool IsAfterTimeout { get; }

    internal LinkedListNode<DeliveryPermit> Node { get; }

    internal long HeldSince { get; set; }

    internal PermitState State { get; set; }

    /// <summary>
    /// The callback for the grant. Cleared on withdrawal, or it would keep the payload in memory until the queue drains.
    /// </summary>
    internal Action<DeliveryPermit>? Granted { get; private set; }

    internal void Cancel()
    {
        State = PermitState.Finished;
        Granted = null;
    }

    public int CompareTo(DeliveryPermit? other)
    {
        if (other is null)
        {
            return 1;
        }

        var byDue = _due.CompareTo(other._due);
        return byDue != 0 ? byDue : _order.CompareTo(other._order);
    }
}

internal enum PermitState
{
    /// <summary>Waiting for a permit.</summary>
    Waiting,

    /// <summary>In flight and holding a permit.</summary>
    Held,

    /// <summary>Still in flight, but so slow that its permit was released.</summary>
    Released,

    /// <summary>Finished or withdrawn.</summary>
    Finished,
}

/// <summary>Tracks one host's in-flight and waiting POSTs.</summary>
/// <param name="name">The host name.</param>
internal sealed class HostQueue(string name)
{
    public string Name => name;

    /// <summary>The number of permits held.</summary>
    public int Held { get; set; }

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
