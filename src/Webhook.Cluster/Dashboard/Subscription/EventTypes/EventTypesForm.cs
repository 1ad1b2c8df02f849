using Webhook.Cluster.Catalog;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>The choices in the dialog for event types, with the edits of the expressions that those choices need.</summary>
/// <param name="view">The subscription when the dialog opened.</param>
/// <param name="catalog">The types to offer.</param>
internal sealed class EventTypesForm(SubscriptionView view, IReadOnlyList<CatalogEntry> catalog)
{
    private readonly ExpressionSettings _stored = ExpressionSettings.From(view);
    private readonly IReadOnlyList<string> _storedTypes = view.EventTypes ?? [EventType.Lesson];
    private readonly SortedSet<string> _ticked = new(view.EventTypes ?? [EventType.Lesson], StringComparer.Ordinal);

    /// <summary>The catalog's names, then the selected names that it lacks.</summary>
    public IEnumerable<string> Names => catalog.Select(entry => entry.Name).Union(_storedTypes, StringComparer.Ordinal);

    public bool RemovesList { get; set; }

    /// <summary>Whether the user has accepted <see cref="FilterCorrection"/>.</summary>
    public bool CorrectsFilter { get; set; }

    public string Filter { get; set; } = view.Filter ?? "";

    public string Transformation { get; set; } = view.Transformation ?? "";

    public bool CanRemoveList => _stored.EventTypes is not null && HasOnlyLessons;

    /// <summary>The list to save. A subscription gets none until another type is ticked.</summary>
    public string? List => HasOnlyLessons && (RemovesList || _stored.EventTypes is null) ? null : EventTypeList.Join(_ticked);

    public string? Problem => _ticked.Count == 0 ? "Select at least one event type." : EventTypeList.CheckNames(_ticked);

    public bool StopsLessons => _storedTypes.Contains(EventType.Lesson) && !IsTicked(EventType.Lesson);

    /// <summary>Why the stored filter does not fit the list; null if it does.</summary>
    public string? FilterMismatch =>
        Analyze(_stored.Filter) is { } use && ChangesList ? ExpressionRules.FindFilterProblem(use, List) : null;

    /// <summary>Why the stored transformation does not fit the list; null if it does.</summary>
    public string? TransformationMismatch =>
        Analyze(_stored.Transformation) is { } use && ChangesList ? ExpressionRules.FindTransformationProblem(use, List) : null;

    /// <summary>A filter that fits the list, and selects the same lessons. Null if the user must write it.</summary>
    public string? FilterCorrection
    {
        get
        {
            if (FilterMismatch is null || IsFilterEdited)
            {
                return null;
            }

            return List is null ? LessonFilter.RemoveGuard(_stored.Filter!) : LessonFilter.AddGuard(_stored.Filter!);
        }
    }

    /// <summary>An edited field stays visible, because it will be saved.</summary>
    public bool ShowsFilter => FilterCorrection is null && (IsFilterEdited || FilterMismatch is not null
        || (AddsTypes && FilterForm.Parse(_stored.Filter, hasList: true).Kind == FilterKind.Expression));

    /// <inheritdoc cref="ShowsFilter" />
    public bool ShowsTransformation =>
        IsTransformationEdited || TransformationMismatch is not null || (AddsTypes && _stored.Transformation is not null);

    /// <summary>Points to an expression that does not fit the list, and is still unchanged; otherwise null.</summary>
    public string? RemainingStep
    {
        get
        {
            if (FilterMismatch is not null && !IsFilterEdited && !(CorrectsFilter && FilterCorrection is not null))
            {
                return "Change the filter together with the event types. See Filter, below the list.";
            }

            return TransformationMismatch is not null && !IsTransformationEdited
                ? "Change the transformation together with the event types. See Transformation, below the list."
                : null;
        }
    }

    public SettingsChange Change
    {
        get
        {
            var filter = CorrectsFilter && FilterCorrection is { } correction ? correction : Filter;
            return SettingsChange.None with
            {
                EventTypes = new Optional<string>(ChangesList, ChangesList ? List : null),
                Filter = filter == (_stored.Filter ?? "") ? default : new Optional<string>(true, filter),
                Transformation = IsTransformationEdited ? new Optional<string>(true, Transformation) : default,
            };
        }
    }

    public bool HasEdits => ChangesList || IsFilterEdited || IsTransformationEdited;

    private bool HasOnlyLessons => _ticked.Count == 1 && IsTicked(EventType.Lesson);

    private bool ChangesList => List != _stored.EventTypes;

    private bool AddsTypes => _ticked.Except(_storedTypes).Any();

    private bool IsFilterEdited => Filter != (_stored.Filter ?? "");

    private bool IsTransformationEdited => Transformation != (_stored.Transformation ?? "");

    public CatalogEntry? Find(string name) => catalog.FirstOrDefault(entry => entry.Name == name);

    public bool IsTicked(string name) => _ticked.Contains(name);

    public void Tick(string name, bool isTicked)
    {
        if (isTicked)
        {
            _ticked.Add(name);
        }
        else
        {
            _ticked.Remove(name);
        }
    }

    /// <summary>A sentence for each effect of saving the list.</summary>
    public IEnumerable<string> DescribeEffects()
    {
        if (_ticked.Except(_storedTypes).ToList() is [_, ..] added)
        {
            yield return $"Your endpoint starts to receive {string.Join(", ", added)}. Earlier events are not sent.";
        }

        if (_storedTypes.Except(_ticked).ToList() is [_, ..] removed)
        {
            yield return $"Your endpoint stops receiving {string.Join(", ", removed)}. New events of an unselected type are not "
                + "kept, so they cannot be replayed later. Queued events are still delivered.";
        }

        if (_stored.EventTypes is null && List is not null && IsTicked(EventType.Lesson))
        {
            yield return $"Each lesson gains a first field, \"type\": \"{EventType.Lesson}\". Your endpoint must check that "
                + "field, because other types have no lesson.";
        }

        if (_stored.EventTypes is not null && List is null)
        {
            yield return "Lessons no longer have the field type.";
        }
    }

    /// <summary>Without a ticked type, there is no list to fit.</summary>
    private FieldUse? Analyze(string? expression) =>
        expression is null || _ticked.Count == 0 ? null : FieldUseAnalysis.Analyze(expression);
}
