using System.Runtime.Serialization;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Persistence;
using static Webhook.Domain.CountText;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>After a change of the filter: which events earlier filters left out, and until when they can be replayed.</summary>
internal sealed class MissedEvents(Replayer replayer, DeliveryPolicy policy, TimeProvider clock)
{
    /// <summary>How long the response to a settings change waits for the count.</summary>
    internal TimeSpan MaxWait { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>The range to count, including expired events. Null unless the filter was changed recently.</summary>
    public ReplayRange? RangeOf(SubscriptionView view) =>
        view is { Phase: not Phase.Cancelled, FilterResults.LatestChange: { ChangedAt: { } at } results } && !HasExpired(at)
            ? new ReplayRange(LostSince(results) ?? DateTimeOffset.UnixEpoch, at, OnlyFiltered: true)
            : null;

    /// <summary>The range that replays what a count has found. Null if there is nothing to replay.</summary>
    public static ReplayRange? ReplayOf(Replayed counted) =>
        counted.OldestFilteredAt is { } oldest ? new ReplayRange(oldest, DateTimeOffset.MaxValue, OnlyFiltered: true) : null;

    /// <summary>Whether the earlier filter passed nothing, and the current filter passes none of its events either.</summary>
    public static bool IsStillLeftOut(Replayed counted, FilterResults results) =>
        counted is { Queued: 0, Filtered: > 0 } && results is { MissedSince: not null, HasPassed: false };

    public bool IsWarning(Replayed counted, FilterResults results) =>
        counted.Queued > 0 || IsStillLeftOut(counted, results) || DescribeLost(counted, results) is not null;

    public string Describe(Replayed counted, FilterResults results)
    {
        var lost = DescribeLost(counted, results);
        if (counted.OldestFilteredAt is { } oldest)
        {
            var events = (counted.HasMore ? "at least " : "") + Count(counted.Queued, "event");
            return $"An earlier filter left out {events} that would now be delivered. Replay {Deadline(oldest)} {lost}".TrimEnd();
        }

        var leftOut = Count(counted.Filtered, "event");
        if (IsStillLeftOut(counted, results))
        {
            return $"This filter also leaves out the {leftOut} that an earlier filter left out. If that is not what you "
                + $"intended, correct the filter and replay {Deadline(results.MissedSince!.Value)} {lost}".TrimEnd();
        }

        return lost ?? $"Nothing is left to catch up from the last {TimeText.Format(policy.Retention)}"
            + (counted.Filtered > 0 ? $", except for {leftOut} that the current filter also leaves out." : ".");
    }

    /// <summary>The warning for the API and the CLI; null if no event was missed.</summary>
    public async Task<string?> GetWarningAsync(SubscriptionView saved)
    {
        if (RangeOf(saved) is not { } range)
        {
            return null;
        }

        var results = saved.FilterResults!.LatestChange;
        return await TryCountAsync(saved.Id, range) switch
        {
            null => "Could not count the events that an earlier filter left out. Each expires "
                + $"{TimeText.Format(policy.Retention)} after it was accepted. {HowToReplay(range.Until - policy.Retention)}",
            { OldestFilteredAt: { } oldest } counted => $"{Describe(counted, results)} {HowToReplay(oldest)}",
            var counted when IsWarning(counted, results) => Describe(counted, results),
            _ => null,
        };

        string HowToReplay(DateTimeOffset since) =>
            $"To replay the stored events, run `webhook subscription replay {saved.Id} --since {since.UtcDateTime:s}Z "
            + $"--only-filtered`, or POST since and only_filtered to /v1/subscriptions/{saved.Id}/replay.";
    }

    private bool HasExpired(DateTimeOffset time) => clock.GetUtcNow() - time >= policy.Retention;

    /// <summary>Expired events are a loss only if their filter passed nothing. Other filters left them out on purpose.</summary>
    private DateTimeOffset? LostSince(FilterResults results) =>
        // Summaries truncate their times to milliseconds.
        results.MissedSince is { } since && HasExpired(since) ? since.AddMilliseconds(-1) : null;

    private string Deadline(DateTimeOffset oldest) => HasExpired(oldest)
        ? "now: the oldest can expire at any moment."
        : $"by {TimeText.Utc(oldest + policy.Retention)}, when the oldest expires.";

    private string? DescribeLost(Replayed counted, FilterResults results) => counted switch
    {
        _ when LostSince(results) is null => null,
        { Expired: > 0 } => (counted is { Expired: < Replayer.MaxCount, UncountedUntil: null } ? "" : "At least ")
            + $"{Count(counted.Expired, "older filtered event")} expired and can no longer be replayed.",
        { UncountedUntil: { } until } => $"Events that were filtered before {TimeText.Utc(until)} may have expired.",
        _ => null,
    };

    /// <summary>The settings are already saved, so a failed count must not fail the request.</summary>
    private async Task<Replayed?> TryCountAsync(string id, ReplayRange range)
    {
        using var timeout = new CancellationTokenSource(MaxWait);
        try
        {
            return (await replayer.CountBetweenAsync(id, range, timeout.Token)).Value;
        }
        catch (Exception e) when (e is OperationCanceledException or SerializationException || Database.IsFault(e))
        {
            return null;
        }
    }
}
