using System.Text.Json.Serialization;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>
/// What a type's current filter has done with the events that were accepted or replayed since it was set. The outermost fields
/// are about lessons.
/// </summary>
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

    /// <summary>The results of the other types' filters, by type. Omitted if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, FilterResults>? Types { get; init => field = TypeMap<FilterResults>.From(value); }

    /// <summary>Like <see cref="LeftOutSince"/>, but across filters. The deadline for a replay runs from this time.</summary>
    internal DateTimeOffset? NothingPassedSince => HasPassed ? null : MissedSince ?? LeftOutSince;

    /// <summary>The results of the filter that was changed last. Among several, those with the oldest missed events.</summary>
    internal FilterResults LatestChange => (Types?.Values ?? []).Prepend(this)
        .OrderByDescending(results => results.ChangedAt)
        .ThenBy(results => results.MissedSince ?? DateTimeOffset.MaxValue)
        .First();

    /// <summary>The earliest <see cref="NothingPassedSince"/> of a subscription that has the problem.</summary>
    internal static DateTimeOffset NothingPassedIn(Commands.SubscriptionView view) =>
        view.FilterResults!.PassingNothing(view.Selection).First().Results.NothingPassedSince!.Value;

    /// <summary>Counts an accepted event. A working filter keeps its instance, since this runs for every event.</summary>
    internal static FilterResults? After(SubscriptionState state, EventAccepted e)
    {
        if (state.Settings?.Selection is not { HasExpressions: true } selection)
        {
            return state.FilterResults;
        }

        var type = TypeOf(state, e.Payload);
        if (selection.For(type).Filter is null || !selection.Selects(type))
        {
            return state.FilterResults;
        }

        var all = state.FilterResults ?? None;
        var before = all.For(type) ?? None;
        var after = before.Count(e);
        return ReferenceEquals(after, before) ? all : all.With(type, after);
    }

    /// <summary>Counts a replayed event. Only a pass counts, because a replay leaves out no new event.</summary>
    internal static FilterResults? AfterReplay(SubscriptionState state, ReadOnlyMemory<byte> payload, bool isFilterPass)
    {
        if (!isFilterPass)
        {
            return state.FilterResults;
        }

        var all = state.FilterResults ?? None;
        var type = TypeOf(state, payload);
        return all.With(type, (all.For(type) ?? None).WithPass());
    }

    /// <summary>Starts counting again for each type to which <paramref name="settings"/> give another filter.</summary>
    internal static FilterResults? After(SubscriptionState state, SubscriptionSettings settings, DateTimeOffset at)
    {
        var old = state.Settings?.Selection ?? default;
        var changed = settings.Selection;
        if (old == changed)
        {
            return state.FilterResults;
        }

        var lessons = Restart(EventType.Lesson);
        var others = changed.OtherTypes.Select(type => (Type: type, Results: Restart(type)))
            .Where(item => item.Results is not null).ToDictionary(item => item.Type, item => item.Results!);
        return lessons is null && others.Count == 0 ? null : (lessons ?? None) with { Types = others };

        FilterResults? Restart(string type)
        {
            if (!changed.Selects(type) || old.Find(type) is not { } entry)
            {
                return null;
            }

            var previous = old.Selects(type) ? state.FilterResults?.For(type) : null;
            if (entry.Filter == changed.For(type).Filter)
            {
                return previous;
            }

            if (state.Filtered == 0)
            {
                return null;
            }

            // Passes are not counted while there is no filter.
            var hasDeliveredUnfiltered = entry.Filter is null && state.DeliveredAt >= previous?.ChangedAt;
            var missedSince = hasDeliveredUnfiltered ? null : previous?.NothingPassedSince;
            return new FilterResults { ChangedAt = at, MissedSince = missedSince };
        }
    }

    /// <summary>The results of one type's filter; null if it has none. <paramref name="type"/> can be null for lessons.</summary>
    internal FilterResults? For(string? type) => TypeSelection.IsLesson(type) ? this : Types?.GetValueOrDefault(type!);

    /// <summary>The results of the selected types' filters.</summary>
    internal IEnumerable<(string Type, FilterResults Results)> ByType(TypeSelection selection) =>
        (Types?.Select(item => (Type: item.Key, Results: item.Value)) ?? []).Prepend((Type: EventType.Lesson, Results: this))
        .Where(item => selection.Selects(item.Type));

    /// <summary>The filters that are a problem because they pass nothing, starting with the oldest left-out event.</summary>
    internal IEnumerable<(string Type, FilterResults Results)> PassingNothing(TypeSelection selection) =>
        ByType(selection).Where(item => item.Results.LeftOut >= StatusRules.MinLeftOut)
            .OrderBy(item => item.Results.NothingPassedSince);

    /// <summary>Whether <see cref="PassingNothing"/> finds a filter. Without other types, this allocates nothing.</summary>
    internal bool PassesNothing(TypeSelection selection) =>
        selection.SelectsOthers ? PassingNothing(selection).Any() : LeftOut >= StatusRules.MinLeftOut;

    private static string? TypeOf(SubscriptionState state, ReadOnlyMemory<byte> payload) =>
        state.Notifications.OperatorsSince is null ? EventType.FromCanonical("", payload.Span) : null;

    private FilterResults With(string? type, FilterResults results)
    {
        if (TypeSelection.IsLesson(type))
        {
            return results;
        }

        var types = Types?.ToDictionary() ?? [];
        types[type!] = results;
        return this with { Types = types };
    }

    private FilterResults Count(EventAccepted e)
    {
        var results = this;
        if (e.HasFilterError != FailingSince.HasValue)
        {
            results = this with { FailingSince = e.HasFilterError ? e.At : null };
        }

        // An event that is delivered because of an error or null does not show that the filter can pass one.
        if (HasPassed || e.HasFilterError || e.IsFilterUndecided)
        {
            return results;
        }

        return e.IsFiltered ? results with { LeftOut = LeftOut + 1, LeftOutSince = LeftOutSince ?? e.At } : results.WithPass();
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
