using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>
/// What the user has changed in a <see cref="SelectionForm"/>. A request must also repeat expressions that stay, so it is built
/// only from the latest settings. Otherwise it would undo a colleague's change.
/// </summary>
/// <param name="Ticks">The types that are selected or unselected.</param>
/// <param name="RemovesList">Whether to remove a list that has only lessons.</param>
/// <param name="Filters">The new filters by type. An empty text means none.</param>
/// <param name="Transformations">The new transformations by type. An empty text means none.</param>
internal sealed record SelectionEdits(
    IReadOnlyDictionary<string, bool> Ticks, bool RemovesList, IReadOnlyDictionary<string, string> Filters,
    IReadOnlyDictionary<string, string> Transformations)
{
    /// <summary>The list to save. A subscription gets none until another type is ticked.</summary>
    public static EventTypeList? ListFor(TypeSelection stored, IReadOnlyDictionary<string, bool> ticks, bool removesList)
    {
        EventTypeList list = [.. stored.Types.Union(ticks.Keys).Where(type => ticks.GetValueOrDefault(type, true))];
        return list is [EventType.Lesson] && (removesList || stored.List is null) ? null : list;
    }

    /// <summary>Replaces the event types and expressions of <paramref name="change"/>.</summary>
    public SettingsChange ApplyTo(SettingsChange change, TypeSelection stored)
    {
        var list = ListFor(stored, Ticks, RemovesList);
        var selected = new TypeSelection(list);
        var edited = Filters.Keys.Union(Transformations.Keys).ToList();
        // An added type without an answer stays unnamed, so that the request is rejected.
        var repeated = edited.Contains(EventType.Lesson) ? selected.OtherTypes.Where(stored.Selects) : [];
        var entries = edited.Union(repeated).Where(type => type != EventType.Lesson).ToDictionary(type => type, EntryOf);
        return change with
        {
            EventTypes = Equals(list, stored.List) ? default : new Optional<string>(true, list?.ToString()),
            WithoutLessons = stored.Selects(null) && !selected.Selects(null),
            Filter = LessonsOf(Filters),
            Transformation = LessonsOf(Transformations),
            Expressions = entries.Count == 0 ? default : new(IsGiven: true, entries),
        };

        TypeExpressions? EntryOf(string type) => new TypeExpressions(
            Filters.GetValueOrDefault(type) ?? stored.For(type).Filter,
            Transformations.GetValueOrDefault(type) ?? stored.For(type).Transformation).Trim();

        static Optional<string> LessonsOf(IReadOnlyDictionary<string, string> texts) =>
            new(texts.TryGetValue(EventType.Lesson, out var text), text);
    }
}
