using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;

namespace Webhook.Persistence.Journal;

/// <summary>
/// Tracks this node's unfinished journal writes. This is an extension because the journal actor may restart while writes from
/// its previous incarnation are still in flight.
/// </summary>
internal sealed class InFlightWrites : IExtension
{
    /// <summary>The number of consecutive failed statements after which the journal is reported as unhealthy.</summary>
    internal const int FailureLimit = 20;

    /// <summary>How long the latest failure affects the health check.</summary>
    private static readonly TimeSpan FailureWindow = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, WriteRequest> _byActor = new(StringComparer.Ordinal);
    private Exception? _lastFailure;
    private int _consecutiveFailures;
    private long _failedAt;

    /// <summary>The latest error if writes are failing persistently; otherwise null.</summary>
    public Exception? PersistentFailure =>
        Volatile.Read(ref _consecutiveFailures) >= FailureLimit
        && Stopwatch.GetElapsedTime(Volatile.Read(ref _failedAt)) < FailureWindow
            ? Volatile.Read(ref _lastFailure)
            : null;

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
        }
        else if (Interlocked.Exchange(ref _lastFailure, failure) != failure)
        {
            Volatile.Write(ref _failedAt, Stopwatch.GetTimestamp());
            Interlocked.Increment(ref _consecutiveFailures);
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

    private sealed class Provider : ExtensionIdProvider<InFlightWrites>
    {
        public override InFlightWrites CreateExtension(ExtendedActorSystem system) => new();
    }
}
