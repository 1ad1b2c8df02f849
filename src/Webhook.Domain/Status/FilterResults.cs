using System.Text.Json.Serialization;
using Webhook.Domain.Events;

namespace Webhook.Domain;

/// <summary>What the current filter has done with the events that were accepted or replayed since it was set.</summary>
public sealed record FilterResults
{
    public static readonly FilterResults None = new();

    /// <summary>Whether the filter has given <c>true</c> for an event.</summary>
    public bool HasPassed { get; init; }

    /// <summary>How many events the filter has left out, as long as it has passed none; then 0.</summary>
    public long LeftOut { get; init; }

    /// <summary>When the first of those events was accepted, in UTC. Omitted if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? LeftOutSince { get; init; }

    /// <summary>Since when the filter has given an error for every event, in UTC. Omitted if the latest event had none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? FailingSince { get; init; }

    /// <summary>When the filter was changed or removed, in UTC. Omitted if no event had been filtered by then.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? ChangedAt { get; init; }

    /// <summary>
    /// If the preceding filters passed nothing, when they left out their first event, in UTC. Omitted otherwise.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? MissedSince { get; init; }

    /// <summary>Like <see cref="LeftOutSince"/>, but across filters. The deadline for a replay runs from this time.</summary>
    internal DateTimeOffset? NothingPassedSince => HasPassed ? null : MissedSince ?? LeftOutSince;

    /// <summary>Counts an accepted event. A working filter keeps its instance, since this runs for every event.</summary>
    internal static FilterResults? After(SubscriptionState state, EventAccepted e)
    {
        if (state.Settings?.Filter is null)
        {
            return state.FilterResults;
        }

        var results = state.FilterResults ?? None;
        if (e.HasFilterError != results.FailingSince.HasValue)
        {
            results = results with { FailingSince = e.HasFilterError ? e.At : null };
        }

        // An event that is delivered because of an error or null does not show that the filter can pass one.
        if (results.HasPassed || e.HasFilterError || e.IsFilterUndecided)
        {
            return results;
        }

        return e.IsFiltered
            ? results with { LeftOut = results.LeftOut + 1, LeftOutSince = results.LeftOutSince ?? e.At }
            : results.WithPass();
    }

    /// <summary>Counts a replayed event. Only a pass counts, because a replay leaves out no new event.</summary>
    internal static FilterResults? AfterReplay(SubscriptionState state, bool isFilterPass) =>
        isFilterPass ? (state.FilterResults ?? None).WithPass() : state.FilterResults;

    /// <summary>Starts counting again if <paramref name="settings"/> have another filter.</summary>
    internal static FilterResults? After(SubscriptionState state, SubscriptionSettings settings, DateTimeOffset at)
    {
        if (settings.Filter == state.Settings?.Filter)
        {
            return state.FilterResults;
        }

        if (state.Filtered == 0)
        {
            return null;
        }

        // Passes are not counted while there is no filter.
        var previous = state.FilterResults ?? None;
        var hasDeliveredUnfiltered = state.Settings?.Filter is null && state.DeliveredAt >= previous.ChangedAt;
        return new FilterResults { ChangedAt = at, MissedSince = hasDeliveredUnfiltered ? null : previous.NothingPassedSince };
    }

    private FilterResults WithPass() => this with { HasPassed = true, LeftOut = 0, LeftOutSince = null };
}

/// <summary>What a filter decides for one event.</summary>
public enum FilterOutcome
{
    Passed,
    LeftOut,

    /// <summary>The filter gave an error, so the event is delivered.</summary>
    Failed,

    /// <summary>The filter gave null, so the event is delivered.</summary>
    Undecided,
}
