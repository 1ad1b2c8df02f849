using System.Data.Common;

namespace Webhook.Persistence;

/// <summary>
/// Holds back journal and snapshot writes while other nodes could be taking over this node's actors. Each confirmed heartbeat
/// opens the gate for <see cref="Lease"/>, and no node evicts a member whose heartbeat is younger than that.
/// </summary>
/// <param name="clock">Measures the lease.</param>
/// <param name="timeout">How long a write waits for a heartbeat.</param>
public sealed class WriteGate(TimeProvider clock, TimeSpan timeout)
{
    /// <summary>How long writes may start after a confirmed heartbeat began.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(10);

    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _openUntil = long.MinValue;
    private volatile bool _isClosed;
    private volatile bool _wasPassed;

    /// <summary>Whether another node could take over. If none could, writes need no heartbeat.</summary>
    public Func<bool> HasPeers { get; set; } = static () => false;

    /// <summary>Whether a write may start now.</summary>
    public bool IsOpen => !_isClosed && (GetTimestamp() < Volatile.Read(ref _openUntil) || !HasPeers());

    /// <summary>Whether any write has ever started.</summary>
    public bool WasPassed => _wasPassed;

    public long GetTimestamp() => clock.GetTimestamp();

    /// <summary>Call this when a heartbeat is confirmed.</summary>
    /// <param name="beganAt">The value of <see cref="GetTimestamp"/> before the heartbeat began.</param>
    public void Renew(long beganAt)
    {
        Volatile.Write(ref _openUntil, beganAt + (long)(Lease.TotalSeconds * clock.TimestampFrequency));
        WakeWriters();
    }

    /// <summary>Fails all waiting and future writes, because other nodes have taken over.</summary>
    public void Close()
    {
        _isClosed = true;
        WakeWriters();
    }

    /// <summary>Completes when a write may start.</summary>
    /// <exception cref="DbException">The gate is closed, or no heartbeat was confirmed in time.</exception>
    public async Task PassAsync(CancellationToken cancellationToken = default)
    {
        await (IsOpen ? Task.CompletedTask : WaitAsync(cancellationToken));
        _wasPassed = true;
    }

    private async Task WaitAsync(CancellationToken cancellationToken)
    {
        var deadline = Task.Delay(timeout, clock, cancellationToken);
        // Take the task before checking the gate, so that no renewal is missed.
        for (var changed = Volatile.Read(ref _changed).Task; !IsOpen; changed = Volatile.Read(ref _changed).Task)
        {
            if (_isClosed)
            {
                throw new WriteGateException("this node was removed from the cluster, and may no longer write");
            }

            if (await Task.WhenAny(changed, deadline) == deadline)
            {
                cancellationToken.ThrowIfCancellationRequested();
                throw new WriteGateException("this node cannot write its heartbeat, so other nodes may be taking over");
            }
        }
    }

    private void WakeWriters() =>
        Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
}

/// <summary>The <see cref="WriteGate"/> kept a write from starting.</summary>
internal sealed class WriteGateException(string reason) : DbException($"The write was not started: {reason}.")
{
    public string Reason => reason;
}
