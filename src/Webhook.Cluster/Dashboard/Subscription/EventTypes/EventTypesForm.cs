using Webhook.Cluster.Catalog;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>What the dialog for event types offers and asks, and what its choices would do.</summary>
/// <param name="form">The user's input.</param>
/// <param name="catalog">The types to offer.</param>
/// <param name="readsType">Whether an expression reads the field <c>type</c>.</param>
internal sealed class EventTypesForm(SelectionForm form, IReadOnlyList<CatalogEntry> catalog, Func<string, bool> readsType)
{
    private readonly List<string> _names = [.. catalog.Select(entry => entry.Name)];

    /// <summary>The catalog's names, then the selected names that it lacks. Those stay when they are unticked.</summary>
    public IReadOnlyList<string> Names
    {
        get
        {
            _names.AddRange([.. Stored.Types.Union(form.Types).Except(_names)]);
            return _names;
        }
    }

    public bool CanRemoveList => Stored.List is not null && form.Types is [EventType.Lesson];

    public string? Problem => form.Types.Count == 0 ? "Select at least one event type." : EventTypeList.CheckNames(form.Types);

    public bool StopsLessons => Stored.Selects(null) && !form.IsTicked(EventType.Lesson);

    /// <summary>The types whose filter the form shows. An edited field stays, because it will be saved.</summary>
    public IReadOnlyList<string> Filters => ListTypes(input => input.IsFilterEdited || (FilterBreaks && IsLesson(input)));

    /// <inheritdoc cref="Filters"/>
    public IReadOnlyList<string> Transformations =>
        ListTypes(input => input.IsTransformationEdited || (TransformationBreaks && IsLesson(input)));

    /// <summary>A customer without expressions just ticks types.</summary>
    public bool ShowsExpressions => (Stored.HasExpressions && form.NamesTypes) || Filters.Count + Transformations.Count > 0;

    /// <summary>Introduces the fields below the list.</summary>
    public string? Instruction
    {
        get
        {
            if (NewTypes.Count > 0)
            {
                return "Choose a filter and a body for each new type. The other types keep their own.";
            }

            return FilterBreaks || TransformationBreaks
                ? "Lessons will no longer have the field type, so these expressions must not read it."
                : null;
        }
    }

    private TypeSelection Stored => form.Stored;

    private List<string> NewTypes => [.. form.Types.Where(type => form.InputOf(type).IsNew)];

    private bool RemovesList => Stored.List is not null && form.List is null;

    private bool FilterBreaks => !form.RemovesGuard && Breaks(Stored.For(null).Filter);

    private bool TransformationBreaks => Breaks(Stored.For(null).Transformation);

    public CatalogEntry? Find(string name) => catalog.FirstOrDefault(entry => entry.Name == name);

    /// <summary>A sentence for each effect of saving the list, starting with what the user must still do.</summary>
    public IEnumerable<string> DescribeEffects()
    {
        var unanswered = NewTypes.FindAll(type => form.InputOf(type) is { FilterText: null } or { TransformationText: null });
        if (unanswered.Count > 0)
        {
            yield return $"Below the list, choose what to send for {EventTypeList.Describe(unanswered)}.";
        }

        if (form.Types.Except(Stored.Types).ToList() is [_, ..] added)
        {
            yield return $"Your endpoint starts to receive {string.Join(", ", added)}. Earlier events are not sent.";
        }

        if (Stored.Types.Except(form.Types).ToList() is [_, ..] removed)
        {
            var withheld = removed.FindAll(Stored.After(form.Change).Withholds);
            yield return $"Your endpoint stops receiving {string.Join(", ", removed)}. New events of an unselected type are not "
                + "kept, so they cannot be replayed later. "
                + (withheld.Count == 0
                    ? "Queued events are still delivered."
                    : $"Queued events of {string.Join(", ", withheld)} are parked, because they have no transformation.");
        }

        if (Stored.List is null && form.List is not null && form.IsTicked(EventType.Lesson))
        {
            yield return form.InputOf(EventType.Lesson).TransformationText is ""
                ? $"Each lesson gains a first field, \"type\": \"{EventType.Lesson}\". Your endpoint must check that field, "
                    + "because other types have no lesson."
                : $"Each lesson gains a first field, \"type\": \"{EventType.Lesson}\". Your transformation decides whether it is "
                    + "sent. Your endpoint must tell lessons from the other types.";
        }

        if (RemovesList)
        {
            yield return "Lessons no longer have the field type."
                + (form.RemovesGuard ? " Your filter stops testing that field, and sends the same lessons." : "");
        }
    }

    private static bool IsLesson(TypeInput input) => input.Type == EventType.Lesson;

    private bool Breaks(string? expression) => RemovesList && expression is not null && readsType(expression);

    private List<string> ListTypes(Func<TypeInput, bool> isShown) =>
        [.. form.Types.Select(form.InputOf).Where(input => input.IsNew || isShown(input)).Select(input => input.Type)];
}
