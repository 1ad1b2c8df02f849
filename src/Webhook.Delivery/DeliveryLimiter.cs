namespace Webhook.Delivery;

/// <summary>
/// Limits concurrent POSTs per node and per host. Permits are granted in order of due time, among hosts with spare capacity.
/// Without a per-host limit, a host gets another permit only if it holds no more permits than the node has free, which leaves
/// room for other hosts. Slow endpoints never block others: a POST with no response after half a second releases its permit and
/// keeps running. Subscriptions whose last attempt timed out share a quarter of the permits.
/// </summary>
/// <remarks>
/// While the processors are behind, a POST that has its permit waits before it starts, so that its timeout measures the endpoint
/// and not the node. Such POSTs start in turn, not by due time, or old backlogs would keep a busy node to themselves.
/// </remarks>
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

    /// <summary>The processors are behind once this many work items are waiting for each of them.</summary>
    private const int MaxBacklogPerProcessor = 64;

    /// <summary>
    /// This many POSTs for each processor start whenever the backlog has had its turn, so that a node that is always behind still
    /// delivers. A minimum number in flight would not do, since hanging endpoints could use it up.
    /// </summary>
    private const int MinStartsPerProcessor = 4;

    private static readonly TimeSpan SlowAfter = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan SlowCheckInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, HostQueue> _hosts = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// The first waiter of each host that has spare capacity. Subscriptions whose last attempt timed out use a separate set.
    /// </summary>
    private readonly SortedSet<DeliveryPermit> _heads = [];
    private readonly SortedSet<DeliveryPermit> _headsAfterTimeout = [];

    /// <summary>The permits whose POSTs are waiting for a processor, oldest first.</summary>
    private readonly LinkedList<DeliveryPermit> _ready = new();

    /// <summary>The permits that running POSTs hold, oldest first.</summary>
    private readonly LinkedList<DeliveryPermit> _held = new();
    private readonly int _perNode;
    private readonly int _maxInFlight;
    private readonly int? _perHost;
    private readonly TimeProvider _clock;
    private readonly IProcessorLoad _load;
    private readonly ITimer _timer;
    private bool _isTimerOn;
    private bool _isAwaitingBacklog;
    private long _order;

    /// <summary>The number of POSTs without a permit.</summary>
    private int _waiting;

    /// <summary>The number of ready and running POSTs, including slow POSTs.</summary>
    private int _open;
    private int _inFlightAfterTimeout;

    /// <summary>Creates the limiter of a node.</summary>
    /// <param name="perNode">The number of permits; null to derive it from available memory.</param>
    /// <param name="perHost">The maximum permits per host; null for a dynamic share.</param>
    /// <param name="clock">Used to detect slow POSTs.</param>
    /// <param name="load">Decides when a POST that has its permit starts.</param>
    public DeliveryLimiter(int? perNode, int? perHost, TimeProvider clock, IProcessorLoad load)
    {
        _maxInFlight = MaxInFlight(perNode);
        _perNode = perNode ?? _maxInFlight;
        _perHost = perHost;
        _clock = clock;
        _load = load;
        _timer = clock.CreateTimer(
            static limiter => ((DeliveryLimiter)limiter!).ReleaseSlowPermits(), this,
            Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The number of running POSTs, including slow POSTs that have released their permits.</summary>
    public int InFlight
    {
        get
        {
            lock (_lock)
            {
                return _open - _ready.Count;
            }
        }
    }

    /// <summary>The number of POSTs waiting for a permit or a processor.</summary>
    public int Waiting => _waiting + _ready.Count;

    private int FreePermits => _perNode - _ready.Count - _held.Count;

    /// <summary>The maximum number of POSTs in flight on a node, including slow POSTs.</summary>
    /// <param name="perNode">The number of permits; null to derive it from available memory.</param>
    public static int MaxInFlight(int? perNode) =>
        perNode * OpenPerNodePermit ?? ScaleToHeap(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, BytesPerPost);

    /// <summary>A default limit for connections, which allows one for every <paramref name="bytesEach"/> of the heap.</summary>
    public static int ScaleToHeap(long heapBytes, long bytesEach) =>
        (int)Math.Clamp(heapBytes / bytesEach, MinDefaultLimit, MaxDefaultLimit);

    /// <summary>Requests a permit, which is granted immediately if one is free and the processors are not behind.</summary>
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
            if (Waiting == 0 && HasRoom(permit) && SpareCapacity() > 0)
            {
                Take(permit);
                Start(permit);
            }
            else if (_waiting == 0 && HasRoom(permit))
            {
                Take(permit);
                grants = Grant();
            }
            else
            {
                (isAfterTimeout ? permit.Host.WaitingAfterTimeout : permit.Host.Waiting).Add(permit);
                _waiting++;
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
        List<DeliveryPermit> grants;
        lock (_lock)
        {
            if (permit.State == PermitState.Waiting)
            {
                permit.Cancel();
                _waiting--;
                UpdateHeads(permit.Host);
                return true;
            }

            if (permit.State != PermitState.Ready)
            {
                return false;
            }

            Finish(permit);
            grants = Grant();
        }

        NotifyGranted(grants);
        return true;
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

            Finish(permit);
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
            if (_waiting == 0)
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
        if (!_isTimerOn && _waiting > 0)
        {
            _isTimerOn = true;
            _timer.Change(SlowCheckInterval, Timeout.InfiniteTimeSpan);
        }
    }

    private void OnBacklogServed()
    {
        List<DeliveryPermit> grants;
        lock (_lock)
        {
            _isAwaitingBacklog = false;
            grants = Grant(minStarts: MinStartsPerProcessor * _load.Processors);
        }

        NotifyGranted(grants);
    }

    /// <summary>Assigns the free permits, and returns those whose POSTs start now.</summary>
    private List<DeliveryPermit> Grant(int minStarts = 0)
    {
        while (HasRoom() && Next() is { } next)
        {
            Take(next);
            _waiting--;
            UpdateHeads(next.Host);
        }

        List<DeliveryPermit> grants = [];
        var starts = _ready.Count == 0 ? 0 : Math.Max(minStarts, SpareCapacity());
        while (grants.Count < starts && _ready.First is { Value: var permit })
        {
            Start(permit);
            grants.Add(permit);
        }

        return grants;
    }

    /// <summary>How many more POSTs the processors can take; zero or less if they are behind.</summary>
    private long SpareCapacity() => (MaxBacklogPerProcessor * _load.Processors) - _load.Backlog;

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

    private bool HasRoom() => FreePermits > 0 && _open < _maxInFlight;

    private bool HasRoom(HostQueue host) =>
        _perHost is not { } limit || (host.Held < limit && host.InFlight < limit * OpenPerHostPermit);

    private bool HasRoomAfterTimeout(HostQueue host) =>
        _perHost is not { } limit || host.InFlightAfterTimeout < ShareAfterTimeout(limit);

    private bool LeavesRoom(HostQueue host) =>
        _perHost is not null || (host.Held <= FreePermits && host.InFlight <= _maxInFlight - _open);

    private static int ShareAfterTimeout(int permits) => Math.Max(1, permits / 4);

    private void Take(DeliveryPermit permit)
    {
        permit.State = PermitState.Ready;
        _ready.AddLast(permit.Node);
        permit.Host.Held++;
        _open++;
        permit.Host.InFlight++;
        if (permit.IsAfterTimeout)
        {
            _inFlightAfterTimeout++;
            permit.Host.InFlightAfterTimeout++;
        }
    }

    private void Start(DeliveryPermit permit)
    {
        permit.State = PermitState.Held;
        permit.HeldSince = _clock.GetTimestamp();
        _ready.Remove(permit.Node);
        _held.AddLast(permit.Node);
    }

    private void Finish(DeliveryPermit permit)
    {
        if (permit.State != PermitState.Released)
        {
            Release(permit);
        }

        permit.State = PermitState.Finished;
        _open--;
        permit.Host.InFlight--;
        if (permit.IsAfterTimeout)
        {
            _inFlightAfterTimeout--;
            permit.Host.InFlightAfterTimeout--;
        }

        UpdateHeads(permit.Host);
    }

    private static void Release(DeliveryPermit permit)
    {
        permit.Node.List!.Remove(permit.Node);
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

    private void NotifyGranted(List<DeliveryPermit> grants)
    {
        foreach (var permit in grants)
        {
            permit.Granted!(permit);
        }

        // This comes last, so that the backlog includes the POSTs that have just started.
        if (_ready.Count > 0 && !Interlocked.Exchange(ref _isAwaitingBacklog, true))
        {
            _load.RunAfterBacklog(OnBacklogServed);
        }
    }
}
