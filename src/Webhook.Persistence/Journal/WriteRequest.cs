using System.Collections.Immutable;
using System.Diagnostics;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Serialization;

namespace Webhook.Persistence.Journal;

/// <summary>
/// One <see cref="WriteMessages"/> request and the replies that the Akka.Persistence protocol requires for it. An actor
/// incarnation has at most one request in flight.
/// </summary>
internal sealed class WriteRequest : IBatchedWrite
{
    private readonly WriteMessages _message;
    private readonly IActorRef _journal;
    private readonly Action<WriteRequest, Exception?> _onWritten;
    private readonly Action<WriteRequest> _onCompleted;
    private readonly List<SerializedRecord> _records = new(1);
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly Lock _lock = new();

    /// <summary>Atomic writes that failed to serialize, with their errors. Usually null.</summary>
    private Dictionary<IPersistentEnvelope, Exception>? _rejected;
    private TaskCompletionSource? _completion;
    private volatile WriteRequest? _previous;
    private volatile bool _isCompleted;
    private bool _hasReplied;

    private WriteRequest(
        WriteMessages message,
        IActorRef journal,
        Action<WriteRequest, Exception?> onWritten,
        Action<WriteRequest> onCompleted
    ) => (_message, _journal, _onWritten, _onCompleted) = (message, journal, onWritten, onCompleted);

    /// <summary>The serialized records, in order. Empty if the request contains only deferred handlers.</summary>
    public IReadOnlyList<SerializedRecord> Records => _records;

    public string PersistenceId => _records[0].PersistenceId;

    /// <summary>The same actor's previous write, while that write is still in flight.</summary>
    public WriteRequest? Previous => _previous is { _isCompleted: false } previous ? previous : null;

    public TimeSpan Age => Stopwatch.GetElapsedTime(_startedAt);

    /// <summary>Serializes the records of <paramref name="message"/>.</summary>
    /// <param name="message">The actor's request.</param>
    /// <param name="serialization">Provides the serializers.</param>
    /// <param name="journal">The sender of the final reply.</param>
    /// <param name="onWritten">Called with the outcome, before the replies are sent.</param>
    /// <param name="onCompleted">Called after the replies are sent.</param>
    /// <returns>Null if a record has tags, which are stored in a separate table.</returns>
    public static WriteRequest? Create(
        WriteMessages message, Serialization serialization, IActorRef journal, Action<WriteRequest, Exception?> onWritten,
        Action<WriteRequest> onCompleted)
    {
        var request = new WriteRequest(message, journal, onWritten, onCompleted);
        return request.TrySerialize(serialization) ? request : null;
    }

    /// <summary>Links this write to the same actor's previous write, which may still be in flight.</summary>
    public void SetPrevious(WriteRequest previous) => _previous = previous;

    /// <summary>Completes when this write and the previous write have succeeded or failed.</summary>
    public Task WhenCompletedAsync()
    {
        lock (_lock)
        {
            var own = _isCompleted
                ? Task.CompletedTask
                : (_completion ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            return Previous is { } previous ? Task.WhenAll(own, previous.WhenCompletedAsync()) : own;
        }
    }

    public void Complete(Exception? failure)
    {
        try
        {
            _onWritten(this, failure);
            Reply(failure);
        }
        finally
        {
            // This lets the actor's next incarnation recover, so it must come last: stale replies must not follow new ones.
            _onCompleted(this);
            lock (_lock)
            {
                _isCompleted = true;
                // Unlink a completed predecessor, or a busy actor's chain of writes would never be garbage collected.
                _previous = Previous;
            }

            _completion?.TrySetResult();
        }
    }

    /// <summary>
    /// Sends the replies, at most once. Unlike Akka.Persistence, this sends the overall result last: the actor starts its next
    /// write as soon as it sees that result, and the replies to the two writes could interleave.
    /// </summary>
    public void Reply(Exception? failure)
    {
        if (Interlocked.Exchange(ref _hasReplied, true))
        {
            return;
        }

        foreach (var envelope in _message.Messages)
        {
            if (envelope.Payload is not IImmutableList<IPersistentRepresentation> records)
            {
                Tell(new LoopMessageSuccess(envelope.Payload, _message.ActorInstanceId), envelope.Sender);
                continue;
            }

            var rejection = _rejected?.GetValueOrDefault(envelope);
            for (var i = 0; i < records.Count; i++)
            {
                var record = records[i];
                object reply = failure is not null ? new WriteMessageFailure(record, failure, _message.ActorInstanceId)
                    : rejection is not null ? new WriteMessageRejected(record, rejection, _message.ActorInstanceId)
                    : new WriteMessageSuccess(record, _message.ActorInstanceId);
                Tell(reply, record.Sender);
            }
        }

        Tell(
            failure is null
                ? WriteMessagesSuccessful.Instance
                : new WriteMessagesFailed(failure, _message.Messages.Count(m => m is AtomicWrite)),
            _journal);
    }

    private bool TrySerialize(Serialization serialization)
    {
        var created = DateTime.UtcNow.Ticks;
        foreach (var envelope in _message.Messages)
        {
            if (envelope.Payload is not IImmutableList<IPersistentRepresentation> records)
            {
                continue;
            }

            var before = _records.Count;
            try
            {
                // Use the indexer: there is usually one record, and enumerating an immutable list is expensive.
                for (var i = 0; i < records.Count; i++)
                {
                    if (records[i].Payload is Tagged)
                    {
                        return false;
                    }

                    _records.Add(SerializedRecord.Serialize(records[i], created, serialization));
                }
            }
            catch (Exception e)
            {
                // Reject the whole atomic write.
                _records.RemoveRange(before, _records.Count - before);
                (_rejected ??= new Dictionary<IPersistentEnvelope, Exception>(ReferenceEqualityComparer.Instance)).Add(
                    envelope, e);
            }
        }

        return true;
    }

    private void Tell(object reply, IActorRef sender) => _message.PersistentActor.Tell(reply, sender);
}
