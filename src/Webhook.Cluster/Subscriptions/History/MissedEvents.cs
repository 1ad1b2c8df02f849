using System.Globalization;
using System.Runtime.Serialization;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>After a change of the filter: which events earlier filters left out, and until when they can be replayed.</summary>
internal sealed class MissedEvents(Replayer replayer, DeliveryPolicy policy, TimeProvider clock)
{
    /// <summary>How long the response to a settings change waits for the count.</summary>
    internal TimeSpan MaxWait { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>The range to count, including expired events. Null unless the filter was changed recently.</summary>
    public ReplayRange? RangeOf(SubscriptionView view) =>
        view is { Phase: not Phase.Cancelled, FilterResults.ChangedAt: { } at } && clock.GetUtcNow() - at < policy.Retention
            ? new ReplayRange(DateTimeOffset.UnixEpoch, at, OnlyFiltered: true)
            : null;

    /// <summary>The range that replays what a count has found. Null if there is nothing to replay.</summary>
    public static ReplayRange? ReplayOf(Replayed counted) =>
        counted.OldestFilteredAt is { } oldest ? new ReplayRange(oldest, DateTimeOffset.MaxValue, OnlyFiltered: true) : null;

    public string Describe(Replayed counted)
    {
        var expired = DescribeExpired(counted);
        if (counted.OldestFilteredAt + policy.Retention is not { } deadline)
        {
            return expired ?? (counted.Filtered > 0
                ? $"Nothing is left to catch up, except for {Events(counted.Filtered)} that the current filter also leaves out."
                : "Nothing is left to catch up from the earlier filter.");
        }

        var events = (counted.HasMore ? "at least " : "") + Events(counted.Queued);
        var advice = deadline > clock.GetUtcNow()
            ? $"Replay by {TimeText.Utc(deadline)}, when the oldest expires."
            : "Replay now: the oldest can expire at any moment.";
        return $"An earlier filter left out {events} that would now be delivered. {advice} {expired}".TrimEnd();
    }

    /// <summary>The warning for the API and the CLI; null if no event was missed.</summary>
    public async Task<string?> GetWarningAsync(SubscriptionView saved)
    {
        if (RangeOf(saved) is not { } range)
        {
            return null;
        }

        return await TryCountAsync(saved.Id, range) switch
        {
            null => "Could not count the events that an earlier filter left out. Each expires "
                + $"{TimeText.Format(policy.Retention)} after it was accepted. {HowToReplay(range.Until - policy.Retention)}",
            { OldestFilteredAt: { } oldest } counted => $"{Describe(counted)} {HowToReplay(oldest)}",
            { Expired: > 0 } counted => Describe(counted),
            _ => null,
        };

        string HowToReplay(DateTimeOffset since) =>
            $"To replay the stored events, run `webhook subscription replay {saved.Id} --since {since.UtcDateTime:s}Z "
            + $"--only-filtered`, or POST since and only_filtered to /v1/subscriptions/{saved.Id}/replay.";
    }

    private static string? DescribeExpired(Replayed counted) => counted switch
    {
        { Expired: > 0 } => (counted is { Expired: < Replayer.MaxCount, UncountedUntil: null } ? "" : "At least ")
            + $"{Events(counted.Expired, "older filtered event")} expired and can no longer be replayed.",
        { UncountedUntil: { } until } => $"Events that were filtered before {TimeText.Utc(until)} may have expired.",
        _ => null,
    };

    private static string Events(int count, string noun = "event") =>
        string.Create(CultureInfo.InvariantCulture, $"{count:N0} {noun}{(count == 1 ? "" : "s")}");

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
