namespace Webhook.Delivery;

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

    /// <summary>Holding a permit, and waiting for a processor.</summary>
    Ready,

    /// <summary>In flight and holding a permit.</summary>
    Held,

    /// <summary>Still in flight, but so slow that its permit was released.</summary>
    Released,

    /// <summary>Finished or withdrawn.</summary>
    Finished,
}
