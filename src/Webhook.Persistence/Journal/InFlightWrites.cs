using System.Collections.Concurrent;
using Akka.Actor;

namespace Webhook.Persistence.Journal;

/// <summary>
/// Tracks this node's unfinished journal writes. This is an extension because the journal actor may restart while writes from
/// its previous incarnation are still in flight.
/// </summary>
internal sealed class InFlightWrites(TimeProvider clock) : IExtension
{
    /// <summary>The number of consecutive failed statements after which the journal is reported as unhealthy.</summary>
    internal const int FailureLimit = 20;

    /// <summary>How long the latest failure affects the health check.</summary>
    private static readonly TimeSpan FailureWindow = TimeSpan.FromSeconds(10);

    /// <summary>Must expire, because a node that is not ready gets no events whose writes could succeed.</summary>
    private static readonly TimeSpan DiskFullWindow = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, WriteRequest> _byActor = new(StringComparer.Ordinal);
    private Exception? _lastFailure;
    private int _consecutiveFailures;
    private long _failedAt;
    private volatile DiskFull? _diskFull;

    /// <summary>The latest error if writes are failing persistently; otherwise null.</summary>
    public Exception? PersistentFailure
    {
        get
        {
            // One such error is enough: heartbeats and probes still fit into their pages, so nothing else notices.
            if (_diskFull is { } full && clock.GetElapsedTime(full.At) < DiskFullWindow)
            {
                return full.Failure;
            }

            var isRecent = clock.GetElapsedTime(Volatile.Read(ref _failedAt)) < FailureWindow;
            return isRecent && Volatile.Read(ref _consecutiveFailures) >= FailureLimit ? Volatile.Read(ref _lastFailure) : null;
        }
    }

    public static InFlightWrites Get(ActorSystem system) => system.WithExtension<InFlightWrites, Provider>();

    /// <summary>Starts tracking <paramref name="write"/>. An earlier write of the same actor may still be in flight.</summary>
    public void Begin(WriteRequest write)
    {
        if (_byActor.TryGetValue(write.PersistenceId, out var previous))
        {
            write.SetPrevious(previous);
        }

        _byActor[write.PersistenceId] = write;
    }

    /// <summary>Stops tracking <paramref name="write"/>, but keeps tracking an earlier write that is still in flight.</summary>
    public void Complete(WriteRequest write)
    {
        if (write.Previous is { } previous)
        {
            _byActor.TryUpdate(write.PersistenceId, previous, write);
        }
        else
        {
            _byActor.TryRemove(new KeyValuePair<string, WriteRequest>(write.PersistenceId, write));
        }
    }

    /// <summary>
    /// Records a write's outcome. All writes in a statement share one <paramref name="failure"/>, which counts once.
    /// </summary>
    public void RecordOutcome(Exception? failure)
    {
        if (failure is null)
        {
            Volatile.Write(ref _consecutiveFailures, 0);
            _diskFull = null;
        }
        else if (Interlocked.Exchange(ref _lastFailure, failure) != failure)
        {
            Volatile.Write(ref _failedAt, clock.GetTimestamp());
            Interlocked.Increment(ref _consecutiveFailures);
            if (DatabaseFault.IsDiskFull(failure))
            {
                _diskFull = new DiskFull(failure, clock.GetTimestamp());
            }
        }
    }

    /// <summary>Completes when all writes of <paramref name="persistenceId"/> have succeeded or failed.</summary>
    public Task WhenCompletedAsync(string persistenceId) =>
        _byActor.TryGetValue(persistenceId, out var write) ? write.WhenCompletedAsync() : Task.CompletedTask;

    /// <summary>Reports writes older than <paramref name="timeout"/> to their actors as failed. They may still commit.</summary>
    public void FailTimedOutWrites(TimeSpan timeout)
    {
        foreach (var (_, write) in _byActor)
        {
            if (write.Age > timeout)
            {
                write.Reply(
                    new TimeoutException(
                        $"The journal write timed out after {timeout.TotalSeconds:0} s; it may still commit."));
            }
        }
    }

    private sealed record DiskFull(Exception Failure, long At);

    private sealed class Provider : ExtensionIdProvider<InFlightWrites>
    {
        public override InFlightWrites CreateExtension(ExtendedActorSystem system) => new(TimeProvider.System);
    }
}
