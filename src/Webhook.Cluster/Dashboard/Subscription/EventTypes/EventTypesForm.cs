using Webhook.Cluster.Catalog;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>The choices in the dialog for event types, with the edits of the expressions that those choices need.</summary>
/// <param name="view">The subscription when the dialog opened.</param>
/// <param name="catalog">The types to offer.</param>
internal sealed class EventTypesForm(SubscriptionView view, IReadOnlyList<CatalogEntry> catalog)
{
    private readonly TypeSelection _stored = view.Selection;
    private readonly IReadOnlyList<string> _storedTypes = view.EventTypes ?? [EventType.Lesson];
    private readonly SortedSet<string> _ticked = new(view.EventTypes ?? [EventType.Lesson], StringComparer.Ordinal);

    /// <summary>The catalog's names, then the selected names that it lacks.</summary>
    public IEnumerable<string> Names => catalog.Select(entry => entry.Name).Union(_storedTypes, StringComparer.Ordinal);

    public bool RemovesList { get; set; }

    public bool CanRemoveList => _stored.List is not null && HasOnlyLessons;

    /// <summary>The list to save. A subscription gets none until another type is ticked.</summary>
    public EventTypeList? List => HasOnlyLessons && (RemovesList || _stored.List is null) ? null : [.. _ticked];

    public string? Problem => _ticked.Count == 0 ? "Select at least one event type." : EventTypeList.CheckNames(_ticked);

    public bool StopsLessons => _storedTypes.Contains(EventType.Lesson) && !IsTicked(EventType.Lesson);

    public SettingsChange Change => SettingsChange.None with
    {
        EventTypes = new Optional<string>(ChangesList, ChangesList ? List?.ToString() : null),
        WithoutLessons = StopsLessons,
    };

    public bool HasEdits => ChangesList;

    private bool HasOnlyLessons => _ticked.Count == 1 && IsTicked(EventType.Lesson);

    private bool ChangesList => !Equals(List, _stored.List);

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

        if (_stored.List is null && List is not null && IsTicked(EventType.Lesson))
        {
            yield return $"Each lesson gains a first field, \"type\": \"{EventType.Lesson}\". Your endpoint must check that "
                + "field, because other types have no lesson.";
        }

        if (_stored.List is not null && List is null)
        {
            yield return "Lessons no longer have the field type.";
        }
    }

}
