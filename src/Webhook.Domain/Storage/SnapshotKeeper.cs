using System.Text.Json.Serialization;
using Webhook.Domain.Events;

namespace Webhook.Domain;

/// <summary>
/// Decides when a snapshot is taken, and has payloads deleted: dropped ones at once, and what has had its time when the node asks
/// for it. A snapshot without them is stored first, so that no recovery needs the records that they stand in.
/// </summary>
/// <remarks>A deletion goes by <see cref="SaveWhenDue"/>, <see cref="Saved"/>, <see cref="ContinueDeletion"/> and
/// <see cref="PayloadsDeleted"/>.</remarks>
internal sealed class SnapshotKeeper(string id, ISubscriptionEffects effects)
{
    private static readonly TimeSpan DeletionRetryDelay = TimeSpan.FromMinutes(1);

    /// <summary>The record that the latest snapshot covers last, whether or not it could be stored.</summary>
    private long _lastTried;

    /// <summary>The record that the latest stored snapshot covers last; 0 for none.</summary>
    private long _lastStored;
    private long _lastTriedPosition;
    private bool _isSaving;

    /// <summary>Dropped payloads that may still stand in the journal.</summary>
    private IReadOnlyList<StoredPayload> _discarded = [];

    /// <summary>Whether some of them wait for a snapshot of their own.</summary>
    private bool _hasNewlyDiscarded;

    /// <summary>Whether the stored snapshot still lists payloads that are deleted by now.</summary>
    private bool _namesDeleted;

    /// <summary>The latest request to delete what has had its time; null when none waits.</summary>
    private Expiry? _expiry;

    /// <summary>Answers that wait until no dropped payload is left; null for none.</summary>
    private List<(object ReplyTo, object Answer)>? _answers;

    /// <summary>What is being deleted; null for nothing.</summary>
    private Deletion? _deletion;

    /// <summary>Whether an answer of the snapshot store or the journal is to come.</summary>
    public bool IsBusy => _isSaving || _deletion is not null;

    public SubscriptionSnapshot Of(SubscriptionState durable) => new(durable, _discarded);

    public void Recover(SubscriptionSnapshot snapshot, long sequence)
    {
        _discarded = snapshot.Discarded;
        (_lastStored, _lastTried, _lastTriedPosition) = (sequence, sequence, snapshot.State.LastPosition);
    }

    /// <summary>
    /// Notes the payloads that nobody needs once <paramref name="happened"/> is applied to <paramref name="before"/>.
    /// </summary>
    public void NoteDiscarded(SubscriptionState before, SubscriptionEvent happened)
    {
        var discarded = RetentionRules.DiscardedBy(before, happened);
        if (discarded.Count > 0)
        {
            _discarded = [.. _discarded, .. discarded];
            _hasNewlyDiscarded = true;
        }
    }

    /// <summary>Answers when no payload is left in the journal that was dropped until now.</summary>
    public void ReplyWhenDeleted(object replyTo, object answer)
    {
        if (_discarded.Count == 0)
        {
            effects.Reply(replyTo, answer);
        }
        else
        {
            (_answers ??= []).Add((replyTo, answer));
        }
    }

    /// <summary>This life is over: whoever waits for a deletion may ask the next one, which goes on with it.</summary>
    public void Stopped(object answer)
    {
        foreach (var (replyTo, _) in _answers ?? [])
        {
            effects.Reply(replyTo, answer);
        }

        _answers = null;
    }

    public void SaveWhenDue(SubscriptionState durable)
    {
        var isNeededToDelete =
            _deletion is null && (_hasNewlyDiscarded || _expiry is not null || (_namesDeleted && _discarded.Count == 0));
        if (!_isSaving && (isNeededToDelete || SnapshotRules.IsDue(durable, _lastTried, _lastTriedPosition)))
        {
            (_isSaving, _namesDeleted) = (true, false);
            _lastTriedPosition = durable.LastPosition;
            BeginDeletion(durable, durable.Sequence);
            effects.SaveSnapshot(Of(durable));
        }
    }

    public void Saved(long sequence, SubscriptionState durable)
    {
        _isSaving = false;
        _lastTried = _lastStored = sequence;
        effects.DeleteOlderSnapshots(sequence);
        SaveWhenDue(durable);
    }

    /// <summary>
    /// The next one follows after as many records again. Until then the records are needed, so nothing is deleted.
    /// </summary>
    public void Failed(SubscriptionState durable)
    {
        _isSaving = false;
        // The stored one may have what the state has lost since.
        _lastStored = 0;
        (_lastTried, _lastTriedPosition) = (durable.Sequence, durable.LastPosition);
        GiveUpDeletion();
    }

    /// <summary>
    /// Deletes what ended before <paramref name="endedBefore"/>; <paramref name="isChanged"/>: the state has lost some of it
    /// already.
    /// </summary>
    public void DeleteExpired(object replyTo, DateTimeOffset endedBefore, SubscriptionState durable, bool isChanged)
    {
        _expiry = new Expiry(replyTo, endedBefore);
        if (!isChanged && _lastStored == durable.Sequence && !_isSaving && _deletion is null)
        {
            // The last snapshot is as good as another. A life that ended early may have left some before it.
            BeginDeletion(durable, _lastStored);
            effects.DeleteOlderSnapshots(_lastStored);
        }
        else
        {
            SaveWhenDue(durable);
        }
    }

    /// <summary>
    /// Goes on with what was not deleted so far, behind a new snapshot: the stored one may be older than what was dropped.
    /// </summary>
    public void DeleteDiscarded(SubscriptionState durable)
    {
        // A deletion that is under way has them all, or is followed by another.
        if (_discarded.Count > 0 && _deletion is null)
        {
            _hasNewlyDiscarded = true;
            SaveWhenDue(durable);
        }
    }

    /// <summary>No snapshot is left before that of record <paramref name="snapshot"/>, which is stored.</summary>
    public void ContinueDeletion(long snapshot)
    {
        if (!_isSaving && _deletion is { IsUnderWay: false } deletion && deletion.Payloads.UpTo <= snapshot)
        {
            _deletion = deletion with { IsUnderWay = true };
            effects.DeletePayloads(deletion.Payloads);
        }
    }

    /// <summary>Snapshots before the latest are left, which may have the payloads: nothing counts as deleted yet.</summary>
    public void SnapshotDeletionFailed()
    {
        if (!_isSaving)
        {
            GiveUpDeletion();
        }
    }

    public void PayloadsDeleted(bool isDone, SubscriptionState durable)
    {
        var deletion = _deletion!;
        _deletion = null;
        if (isDone)
        {
            _namesDeleted |= deletion.Payloads.Discarded.Count > 0;
            // Those that came since stand behind, maybe the same event once more.
            _discarded = [.. _discarded.Skip(deletion.Payloads.Discarded.Count)];
            if (_discarded.Count == 0 && _answers is { } answers)
            {
                _answers = null;
                answers.ForEach(waiting => effects.Reply(waiting.ReplyTo, waiting.Answer));
            }

            if (deletion.ReplyTo is { } replyTo)
            {
                effects.Reply(replyTo, new Commands.ExpiredDeleted(id));
            }
        }
        else
        {
            // The snapshot may have been lost in a failover: the next deletion stores another.
            _lastStored = 0;
            effects.SetTimer(SubscriptionTimer.PayloadDeletion, DeletionRetryDelay);
        }

        SaveWhenDue(durable);
    }

    /// <summary>
    /// Forgets the deletion that waits for a snapshot. What was dropped is tried again later; who asked for the rest asks again.
    /// </summary>
    private void GiveUpDeletion()
    {
        _deletion = _deletion is { IsUnderWay: true } ? _deletion : null;
        if (_discarded.Count > 0)
        {
            effects.SetTimer(SubscriptionTimer.PayloadDeletion, DeletionRetryDelay);
        }
    }

    /// <summary>
    /// Has the deletion wait for the snapshot of record <paramref name="snapshot"/>, and for the end of those before.
    /// </summary>
    private void BeginDeletion(SubscriptionState durable, long snapshot)
    {
        if (_deletion is null && (_discarded.Count > 0 || _expiry is not null))
        {
            _deletion = new Deletion(_expiry?.ReplyTo, new PayloadDeletion(
                id, snapshot, _expiry?.EndedBefore - RetentionRules.LateAfter, _discarded, durable.Held)
            {
                CreationRecord = durable.CreationRecord,
            });
            (_expiry, _hasNewlyDiscarded) = (null, false);
        }
    }

    /// <summary>A request to delete what ended before a time.</summary>
    private sealed record Expiry(object ReplyTo, DateTimeOffset EndedBefore);

    /// <summary>A deletion, and who waits for it.</summary>
    private sealed record Deletion(object? ReplyTo, PayloadDeletion Payloads)
    {
        public bool IsUnderWay { get; init; }
    }
}

/// <summary>What is to be deleted from a subscription's records.</summary>
/// <param name="SubscriptionId">Whose records.</param>
/// <param name="UpTo">Number of the last record that a snapshot stands for; later ones stay as they are.</param>
/// <param name="WrittenBefore">Records from before this time have had their time, but for the payloads of held events. Null for
/// none.</param>
/// <param name="Discarded">Payloads that go whatever their age.</param>
/// <param name="Held">The events that the subscription holds.</param>
public sealed record PayloadDeletion(
    string SubscriptionId, long UpTo, DateTimeOffset? WrittenBefore, IReadOnlyList<StoredPayload> Discarded, EventQueue Held)
{
    /// <summary>The record that created the subscription: what stands before belonged to another owner.</summary>
    public long CreationRecord { get; init; }
}

/// <summary>What the snapshot store keeps of an actor.</summary>
/// <param name="State">Durable state.</param>
/// <param name="Discarded">Payloads that were dropped, and may still stand in the journal.</param>
public sealed record SubscriptionSnapshot(SubscriptionState State, IReadOnlyList<StoredPayload> Discarded)
{
    /// <summary>
    /// Records for a database that ends at record <paramref name="highest"/>, by their numbers, oldest first. The state is in the
    /// snapshot; these keep the payloads of held events where their history looks for them, and the last number.
    /// </summary>
    public IReadOnlyList<KeyValuePair<long, SubscriptionEvent>> RecordsAfter(long highest, DateTimeOffset now)
    {
        var records = new SortedDictionary<long, SubscriptionEvent> { [State.Sequence] = OperatorsNotified.OfNothing(now) };
        foreach (var record in State.Held.Outbox.Values.Concat(State.Held.Parked.Values)
                .Where(e => e.PayloadRecord > highest)
                .GroupBy(e => e.PayloadRecord))
        {
            records[record.Key] = new EventsAccepted(
                null,
                [.. record.Select(e => new EventAccepted(e.EventId, e.AcceptedAt, e.Payload)
                {
                    Number = e.Number,
                    TraceParent = e.TraceParent,
                })]);
        }

        return [.. records];
    }
}

/// <summary>A payload in the journal.</summary>
/// <param name="EventId">The event's id.</param>
/// <param name="PayloadRecord">Sequence number of the record that has the payload, or <see cref="Everywhere"/>.</param>
public sealed record StoredPayload(string EventId, [property: JsonPropertyName("payload_at")] long PayloadRecord)
{
    /// <summary>
    /// For an event that was erased: every record that tells of it loses the payload, and what the endpoint answered.
    /// </summary>
    public const long Everywhere = 0;
}

/// <summary>When to take a snapshot.</summary>
public static class SnapshotRules
{
    private const int EveryAtLeast = 200;

    /// <summary>
    /// Whether enough happened since the last snapshot to pay for another: what a snapshot holds grows with the
    /// events held and the ids remembered, so that one of a fixed number of records would cost a busy subscription more than its
    /// events do. A record may tell of many events, and a recovery goes through them all.
    /// </summary>
    /// <param name="durable">The state now.</param>
    /// <param name="sequence">Number of the last record that the last snapshot covers.</param>
    /// <param name="lastPosition">The latest position that it covers.</param>
    public static bool IsDue(SubscriptionState durable, long sequence, long lastPosition) =>
        Math.Max(durable.Sequence - sequence, durable.LastPosition - Math.Max(lastPosition, sequence))
        >= Math.Max(EveryAtLeast, Math.Max(2L * durable.Held.Count, durable.Remembered.Count / 2));
}
