using Webhook.Domain;

namespace Webhook.Tests.Domain.Properties;

/// <summary>Invariants of the order of POSTs.</summary>
internal sealed partial class Rules
{
    private readonly HashSet<long> _startedPositions = [];

    /// <summary>The incarnation, and how many first POSTs in a row have overtaken its oldest replayed event.</summary>
    private (int Life, int Count) _overtakes;

    private void CheckOrder(Post post)
    {
        var state = subscription.Ahead;
        var posted = post.Attempt.Event;
        var isFirst = _startedPositions.Add(posted.Position);
        if (post.Attempt.IsProbe)
        {
            return;
        }

        // A deferred event was POSTed before, possibly at another position if it was dropped and replayed during that attempt.
        // An event whose id is still in flight at its former position has to wait.
        var untried = state.Held.Queued.Values
            .Where(e => !_startedPositions.Contains(e.Position) && e.Deferral is null)
            .Where(e => !subscription.OpenIds.Contains(e.EventId))
            .ToList();
        var overtaken = untried.FindAll(e => e.Position < posted.Position);
        Assert.False(isFirst && overtaken.Exists(e => HaveSameLearner(e, posted)), "A POST overtakes its learner's event.");
        if (WasWide)
        {
            return;
        }

        Assert.True(
            !isFirst || overtaken.TrueForAll(e => e.IsReplayed || IsBehindOwnReplay(e)),
            "A first POST overtakes a live event that is waiting for no replay.");
        Assert.True(state.Retry is not { Number: > 0 } || overtaken.Count == 0, "A retry overtakes an event.");
        Assert.True(
            !isFirst || !posted.IsReplayed || overtaken.Count == 0
                || state.Held.Queued.Values.Any(e => !e.IsReplayed && HaveSameLearner(e, posted)),
            "A replayed event overtakes another for no live event.");
        var before = _overtakes.Life == Lives ? _overtakes.Count : 0;
        _overtakes = (Lives, isFirst && overtaken.Count > 0 ? before + 1 : 0);
        Assert.True(_overtakes.Count <= 3, "Four POSTs in a row overtake the replay.");

        bool IsBehindOwnReplay(QueuedEvent live) =>
            state.Held.Queued.Values.Any(e => e.IsReplayed && e.Position < live.Position && HaveSameLearner(e, live));
    }

    private static bool HaveSameLearner(QueuedEvent a, QueuedEvent b) =>
        PayloadIds.HashLearner(a.Payload) is { } learner && learner == PayloadIds.HashLearner(b.Payload);
}
