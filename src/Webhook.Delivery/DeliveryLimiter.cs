namespace Webhook.Delivery;

/// <summary>
/// Limits the POSTs in flight per node and per host. Permits go by due time among the hosts that have room. A host without a
/// limit of its own may have as many as the others leave free, so that there is always room for another host. Slow endpoints
/// never hold up others: a POST without an answer after half a second gives its permit to the next, and goes on. Subscriptions
/// whose last attempt timed out share a quarter of the permits.
/// </summary>
internal sealed class DeliveryLimiter : IDisposable
{
    /// <summary>
    /// So many POSTs may be open on the node for each permit, the slow ones included: each costs a socket and some memory.
    /// </summary>
    private const int OpenPerNodePermit = 4;

    /// <summary>The same for a host. Thousands of customers may share one, such as that of an automation service.</summary>
    private const int OpenPerHostPermit = 8;

    /// <summary>Without a limit by an operator, a node makes one POST at a time for so much of its memory.</summary>
    private const long BytesPerPost = 1024 * 1024;
    private const long LeastByMemory = 1_024;

    /// <summary>Each needs a file handle and a local port, too.</summary>
    private const long MostByMemory = 10_000;

    private static readonly TimeSpan SlowAfter = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, HostQueue> _hosts = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// The first in line of each host that has room; those of subscriptions whose last attempt timed out apart.
    /// </summary>
    private readonly SortedSet<DeliveryPermit> _heads = [];
    private readonly SortedSet<DeliveryPermit> _headsAfterTimeout = [];

    /// <summary>The holders of permits, the oldest first.</summary>
    private readonly LinkedList<DeliveryPermit> _held = new();
    private readonly int _perNode;
    private readonly int _mostInFlight;
    private readonly int? _perHost;
    private readonly TimeProvider _clock;
    private readonly ITimer _timer;
    private bool _isTimerOn;
    private long _order;
    private int _inFlightAfterTimeout;

    /// <summary>A limiter for one node.</summary>
    /// <param name="perNode">The most permits; null for what the memory allows.</param>
    /// <param name="perHost">The most of them for one host; null for what others leave.</param>
    /// <param name="clock">Says when a POST is slow.</param>
    public DeliveryLimiter(int? perNode, int? perHost, TimeProvider clock)
    {
        _mostInFlight = MostInFlight(perNode);
        _perNode = perNode ?? _mostInFlight;
        _perHost = perHost;
        _clock = clock;
        _timer = clock.CreateTimer(
            static limiter => ((DeliveryLimiter)limiter!).PassOn(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>POSTs that have begun and not ended.</summary>
    public int InFlight { get; private set; }

    /// <summary>POSTs that wait for a permit.</summary>
    public int Waiting { get; private set; }

    /// <summary>The most POSTs that can be in flight on a node.</summary>
    /// <param name="perNode">How many permits it has; null for what the memory allows.</param>
    public static int MostInFlight(int? perNode) =>
        perNode * OpenPerNodePermit
        ?? (int)Math.Clamp(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / BytesPerPost, LeastByMemory, MostByMemory);

    /// <summary>Asks for a permit; it is granted at once when there is one.</summary>
    /// <param name="host">Host of the callback URL.</param>
    /// <param name="due">Since when the POST could have been made.</param>
    /// <param name="isAfterTimeout">Whether the subscription's last attempt timed out.</param>
    /// <param name="granted">Called once, outside the lock, with the permit.</param>
    public DeliveryPermit Enter(string host, DateTimeOffset due, bool isAfterTimeout, Action<DeliveryPermit> granted)
    {
        DeliveryPermit permit;
        List<DeliveryPermit>? given = null;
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
                given = Grant();
                StartTimer();
            }
        }

        if (given is null)
        {
            granted(permit);
        }
        else
        {
            NotifyGranted(given);
        }

        return permit;
    }

    /// <summary>Takes a request back; false when it was granted already.</summary>
    public bool Withdraw(DeliveryPermit permit)
    {
        lock (_lock)
        {
            if (permit.State != PermitState.Waiting)
            {
                return false;
            }

            permit.TakeBack();
            Waiting--;
            UpdateHeads(permit.Host);
            return true;
        }
    }

    /// <summary>Tells that the POST has ended. Its permit, if it still has it, goes to the next in line.</summary>
    public void Leave(DeliveryPermit permit)
    {
        List<DeliveryPermit> given;
        lock (_lock)
        {
            if (permit.State is not (PermitState.Held or PermitState.PassedOn))
            {
                return;
            }

            if (permit.State == PermitState.Held)
            {
                GiveBack(permit);
            }

            permit.State = PermitState.Over;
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

            given = Grant();
        }

        NotifyGranted(given);
    }

    /// <inheritdoc />
    public void Dispose() => _timer.Dispose();

    /// <summary>Has POSTs that have become slow pass their permits on to those that wait.</summary>
    private void PassOn()
    {
        List<DeliveryPermit> given;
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
                GiveBack(permit);
                permit.State = PermitState.PassedOn;
                UpdateHeads(permit.Host);
            }

            given = Grant();
            StartTimer();
        }

        NotifyGranted(given);
    }

    private void StartTimer()
    {
        if (!_isTimerOn && Waiting > 0)
        {
            _isTimerOn = true;
            _timer.Change(Period, Timeout.InfiniteTimeSpan);
        }
    }

    private List<DeliveryPermit> Grant()
    {
        List<DeliveryPermit> given = [];
        while (HasRoom() && Next() is { } next)
        {
            Take(next);
            Waiting--;
            UpdateHeads(next.Host);
            given.Add(next);
        }

        return given;
    }

    private DeliveryPermit? Next()
    {
        var afterTimeout = _inFlightAfterTimeout < ShareAfterTimeout(_perNode) ? First(_headsAfterTimeout) : null;
        return First(_heads) is not { } other ? afterTimeout
            : afterTimeout is not null && afterTimeout.CompareTo(other) < 0 ? afterTimeout
            : other;
    }

    /// <summary>Passes over hosts that have as many as are left. There are few of them, since each has that many.</summary>
    private DeliveryPermit? First(SortedSet<DeliveryPermit> heads)
    {
        // Nearly always the first one, and to enumerate the set allocates.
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

    private bool HasRoom() => _held.Count < _perNode && InFlight < _mostInFlight;

    private bool HasRoom(HostQueue host) =>
        _perHost is not { } most || (host.Held < most && host.InFlight < most * OpenPerHostPermit);

    private bool HasRoomAfterTimeout(HostQueue host) =>
        _perHost is not { } most || host.InFlightAfterTimeout < ShareAfterTimeout(most);

    private bool LeavesRoom(HostQueue host) =>
        _perHost is not null || (host.Held <= _perNode - _held.Count && host.InFlight <= _mostInFlight - InFlight);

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

    private void GiveBack(DeliveryPermit permit)
    {
        _held.Remove(permit.Node);
        permit.Host.Held--;
    }

    private HostQueue QueueOf(string host) =>
        _hosts.TryGetValue(host, out var queue) ? queue : _hosts[host] = new HostQueue(host);

    /// <summary>After each change of a host: its heads stand among all, and one that has nothing is forgotten.</summary>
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

    private static void NotifyGranted(List<DeliveryPermit> given)
    {
        foreach (var permit in given)
        {
            permit.Granted!(permit);
        }
    }
}

/// <summary>
/// A POST's request for a permit, and the permit. Ordered by due time, then by arrival. Used under the limiter's lock.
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
    /// What gets the permit; none once the request was taken back, since it would keep a payload for as long as the line is long.
    /// </summary>
    internal Action<DeliveryPermit>? Granted { get; private set; }

    internal void TakeBack()
    {
        State = PermitState.Over;
        Granted = null;
    }

    /// <inheritdoc />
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

/// <summary>Where a POST stands.</summary>
internal enum PermitState
{
    /// <summary>In line.</summary>
    Waiting,

    /// <summary>Under way with a permit.</summary>
    Held,

    /// <summary>Under way, and slow: another has its permit.</summary>
    PassedOn,

    /// <summary>Ended or withdrawn.</summary>
    Over,
}

/// <summary>One host's POSTs in flight, and those that wait.</summary>
/// <param name="name">The host.</param>
internal sealed class HostQueue(string name)
{
    public string Name => name;

    /// <summary>Permits held.</summary>
    public int Held { get; set; }

    public int InFlight { get; set; }

    /// <summary>Those in flight of subscriptions whose last attempt timed out.</summary>
    public int InFlightAfterTimeout { get; set; }

    public WaitingPermits Waiting { get; } = new();

    public WaitingPermits WaitingAfterTimeout { get; } = new();

    /// <summary>Whether nothing is known of the host that one seen for the first time would not have.</summary>
    public bool IsUnused => InFlight == 0 && Waiting.Peek() is null && WaitingAfterTimeout.Peek() is null;
}

/// <summary>Requests in their order. One that was taken back stays until its turn, and is passed over then.</summary>
internal sealed class WaitingPermits
{
    private PriorityQueue<DeliveryPermit, DeliveryPermit>? _queue;
    private DeliveryPermit? _listed;

    public void Add(DeliveryPermit permit) => (_queue ??= new()).Enqueue(permit, permit);

    /// <summary>The first that still waits; null for none.</summary>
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
    /// Keeps the first among <paramref name="heads"/>, the first of all hosts, for as long as there is room for it.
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
