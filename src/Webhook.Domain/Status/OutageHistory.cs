using Webhook.Domain.Events;

namespace Webhook.Domain;

/// <summary>
/// A subscription's recent outages, derived from its records. Version 0.10.0 drops them from snapshots, so a missing outage
/// proves nothing.
/// </summary>
/// <param name="Ended">The outages that have ended, newest first.</param>
/// <param name="Open">The current outage; null if there is none.</param>
public sealed record OutageHistory(IReadOnlyList<PastOutage> Ended, OpenOutage? Open = null)
{
    public const int MaxEnded = 10;

    /// <summary>The outages that ended within <paramref name="period"/>, newest first; null if there are none.</summary>
    public IReadOnlyList<PastOutage>? EndedWithin(TimeSpan period, DateTimeOffset now)
    {
        var recent = Ended.Where(outage => now - outage.EndedAt < period).ToList();
        return recent.Count == 0 ? null : recent;
    }

    /// <summary>The start of the current outage; null if there is none, or if it would not be kept yet.</summary>
    internal DateTimeOffset? OngoingSince => Open is { ReachedRetry: true } or { Suspended: true } ? Open.StartedAt : null;

    /// <summary>Starts, continues or ends an outage in a state to which <paramref name="record"/> has been applied.</summary>
    internal static SubscriptionState Track(SubscriptionState next, SubscriptionEvent record)
    {
        var open = record switch
        {
            AttemptFailed { Attempt.Outcome: not Outcome.TransformationFailed } e => Continue(next, e.Attempt),
            EventRefused e => Continue(next, e.Attempt),
            SubscriptionCreated or SubscriptionRecreated or SettingsChanged or SubscriptionCancelled or SubscriptionPaused
                or SubscriptionResumed or CustomerPauseBegan or CustomerPauseEnded or EventAccepted or EventsAccepted
                or EventsDelivered or TransformationFailed or AttemptFailed or ParkedEventReplayed or DeliveredEventReplayed
                or EventDropped or EventsErased or EventsNumbered or EventsSummarized or OperatorsNotified => next.Outages?.Open,
        };
        if (open is null)
        {
            return next;
        }

        var ended = next.Outages?.Ended ?? [];
        if (record is not EventsDelivered && next is { IsPaused: false, IsCancelled: false, Held.Queued.IsEmpty: false })
        {
            return open == next.Outages?.Open ? next : next with { Outages = new OutageHistory(ended, open) };
        }

        // An attempt that was in flight when the queue was emptied starts no outage.
        if (next.Outages?.OngoingSince is not null)
        {
            ended = [open.End(record.At), .. ended.Take(MaxEnded - 1)];
        }

        return next with { Outages = ended.Count == 0 ? null : new OutageHistory(ended) };
    }

    private static OpenOutage Continue(SubscriptionState next, AttemptRecord attempt)
    {
        var open = next.Outages?.Open;
        return new OpenOutage(
            open?.StartedAt ?? attempt.StartedAt,
            ReachedRetry: open is { ReachedRetry: true } || next.Retry is { Number: > 0 },
            Suspended: open is { Suspended: true } || next.IsSuspended,
            attempt.Summary ?? "");
    }
}

/// <summary>The failed and refused attempts since the last delivery. Kept only after a regular retry or a suspension.</summary>
public sealed record OpenOutage(DateTimeOffset StartedAt, bool ReachedRetry, bool Suspended, string Error)
{
    /// <summary>The end is never before the start, even if the clock was set back.</summary>
    internal PastOutage End(DateTimeOffset at) => new(StartedAt, at > StartedAt ? at : StartedAt, Suspended, Error);
}

/// <summary>
/// A period in which delivery was interrupted. The endpoint may have been repaired earlier, or may have refused only one event.
/// </summary>
/// <param name="StartedAt">When the first failed or refused attempt started, in UTC.</param>
/// <param name="EndedAt">The time of the next delivery, pause or cancellation, or when the queue became empty, in UTC.</param>
/// <param name="Suspended">Whether the subscription was suspended during the outage.</param>
/// <param name="Error">Why the last attempt failed, without any text from the endpoint.</param>
public sealed record PastOutage(DateTimeOffset StartedAt, DateTimeOffset EndedAt, bool Suspended, string Error)
{
    /// <summary>How much of a period was within this outage; zero if none of it was.</summary>
    public TimeSpan Overlap(DateTimeOffset since, DateTimeOffset until)
    {
        var start = since > StartedAt ? since : StartedAt;
        var end = until < EndedAt ? until : EndedAt;
        return end > start ? end - start : TimeSpan.Zero;
    }
}
