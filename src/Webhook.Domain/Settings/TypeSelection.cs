using System.Text;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>
/// A subscription's event types, and the expressions of each. Nothing else may choose an event's expression. The default value
/// selects only lessons. A parameter <c>type</c> takes null or <see cref="EventType.Lesson"/> for lessons.
/// </summary>
internal readonly record struct TypeSelection
{
    private static readonly EventTypeList OnlyLessons = [EventType.Lesson];

    private static readonly byte[] LessonLabel = Encoding.UTF8.GetBytes($"{{\"{EventType.Field}\":\"{EventType.Lesson}\",");

    private readonly string? _filter;
    private readonly string? _transformation;
    private readonly TypeMap<TypeExpressions>? _entries;

    /// <summary>Takes the four settings as they are stored.</summary>
    public TypeSelection(
        EventTypeList? list, string? filter = null, string? transformation = null,
        IReadOnlyDictionary<string, TypeExpressions>? entries = null)
    {
        List = list;
        _filter = filter;
        _transformation = transformation;
        _entries = TypeMap<TypeExpressions>.From(entries);
    }

    /// <summary>Null if the subscription has no list, and so receives only lessons, without the field <c>type</c>.</summary>
    public EventTypeList? List { get; }

    /// <summary>The selected types.</summary>
    public EventTypeList Types => List ?? OnlyLessons;

    /// <summary>The selected types besides lessons.</summary>
    public IEnumerable<string> OtherTypes => Types.Where(type => type != EventType.Lesson);

    public bool SelectsOthers => List is not (null or [EventType.Lesson]);

    /// <summary>The type that tests and previews use unless they name one.</summary>
    public string DefaultType => Selects(null) ? EventType.Lesson : Types[0];

    /// <summary>The entries of the types besides lessons, including unselected types. Null if there are none.</summary>
    public IReadOnlyDictionary<string, TypeExpressions>? Entries
    {
        get
        {
            if (!IsShared)
            {
                return _entries;
            }

            var shared = Stored;
            return TypeMap<TypeExpressions>.From(OtherTypes.ToDictionary(type => type, _ => shared));
        }
    }

    /// <summary>Whether any type, selected or not, has a filter or transformation.</summary>
    public bool HasExpressions => _filter is not null || _transformation is not null || _entries is not null;

    /// <summary>Whether a selected type has a filter.</summary>
    public bool HasFilter
    {
        get
        {
            var self = this;
            return Types.Any(type => self.For(type).Filter is not null);
        }
    }

    /// <summary>Whether any type, selected or not, has a transformation.</summary>
    public bool HasTransformation =>
        _transformation is not null || _entries?.Values.Any(entry => entry.Transformation is not null) == true;

    // old data: 0.22
    /// <summary>Whether one filter and one transformation are stored for all selected types, each of which has a copy.</summary>
    public bool IsShared => _entries is null && SelectsOthers && HasExpressions;

    private TypeExpressions Stored =>
        _filter is null && _transformation is null ? TypeExpressions.None : new TypeExpressions(_filter, _transformation);

    public static bool IsLesson(string? type) => type is null or EventType.Lesson;

    public bool Selects(string? type) => Types.Has(type ?? EventType.Lesson);

    /// <summary>
    /// Whether a rejected event is the subscription's problem. An invalid name may have been meant for any type but lessons.
    /// </summary>
    public bool Concerns(string? type) => type == EventType.InvalidName ? SelectsOthers : Selects(type);

    /// <summary>A type's expressions; none if it has no entry.</summary>
    public TypeExpressions For(string? type) => Find(type) ?? TypeExpressions.None;

    /// <summary>A type's entry. Null if the type is unselected, and nothing says what to send for it.</summary>
    public TypeExpressions? Find(string? type)
    {
        if (IsShared)
        {
            return Selects(type) ? Stored : null;
        }

        if (IsLesson(type))
        {
            return Selects(type) || _filter is not null || _transformation is not null ? Stored : null;
        }

        return _entries?.GetValueOrDefault(type!) ?? (Selects(type) ? TypeExpressions.None : null);
    }

    /// <summary>
    /// Whether the type's events must not be sent. The endpoint expects transformed bodies, and no entry says what to send.
    /// </summary>
    public bool Withholds(string? type) => Find(type) is null && HasTransformation;

    /// <summary>The value of the field <c>type</c> as expressions and the endpoint see it; null if there is none.</summary>
    public string? LabelOf(string? type)
    {
        if (IsLesson(type))
        {
            return List is null ? null : EventType.Lesson;
        }

        return type;
    }

    /// <summary>
    /// The payload as expressions and the endpoint see it: while there is a list, a lesson names its type too. The stored payload
    /// never does, or a resend after a change of the list would be a conflict.
    /// </summary>
    public ReadOnlyMemory<byte> Label(ReadOnlyMemory<byte> payload) => List is null ? payload : AddLabel(payload);

    /// <summary>Gives a lesson the field <c>type</c>, unless the payload has one.</summary>
    public static ReadOnlyMemory<byte> AddLabel(ReadOnlyMemory<byte> payload)
    {
        if (payload.IsEmpty || !EventType.NameIn(payload.Span).IsEmpty)
        {
            return payload;
        }

        return (byte[])[.. LessonLabel, .. payload.Span[1..]];
    }

    /// <summary>Pairs a stored or labelled payload with the expressions of its own type.</summary>
    public SelectedEvent Prepare(string subscriptionId, ReadOnlyMemory<byte> payload) =>
        new(this, EventType.FromCanonical(subscriptionId, payload.Span), payload);

    /// <summary>Whether a queued event could get another body, or be withheld by only one of the two.</summary>
    public bool SendsDifferently(TypeSelection other)
    {
        if ((List is null) != (other.List is null) || HasTransformation != other.HasTransformation)
        {
            return true;
        }

        var self = this;
        string[] types = [EventType.Lesson, .. Entries?.Keys ?? [], .. other.Entries?.Keys ?? []];
        return types.Any(type =>
            self.Withholds(type) != other.Withholds(type) || self.For(type).Transformation != other.For(type).Transformation);
    }

    /// <summary>The same selection, with an entry for each copy of shared expressions.</summary>
    public TypeSelection Expand() =>
        IsShared ? new TypeSelection(List, For(null).Filter, For(null).Transformation, Entries) : this;

    /// <summary>
    /// Applies a change without checking it; see <see cref="SelectionRules"/>. If nothing changes, the stored form stays too.
    /// </summary>
    public TypeSelection After(SettingsChange change)
    {
        var old = Expand();
        var list = change.EventTypes.IsGiven ? EventTypeList.Parse(change.EventTypes.Value) : List;
        var lessons = new TypeExpressions(change.Filter.Or(old._filter), change.Transformation.Or(old._transformation)).Trim();
        var entries = change.Expressions is { IsGiven: true, Value: null } ? [] : old._entries?.ToDictionary() ?? [];
        if (lessons != old.Stored)
        {
            // Such an entry would keep sending whole payloads, after the customer may have decided to send less.
            entries = entries.Where(entry => entry.Value.Transformation is not null || list?.Has(entry.Key) == true)
                .ToDictionary();
        }

        foreach (var (type, entry) in change.Expressions.Value ?? TypeMap<TypeExpressions?>.Empty)
        {
            entries.Remove(type);
            if (entry is not null)
            {
                entries[type] = entry.Trim();
            }
        }

        foreach (var type in new TypeSelection(list).OtherTypes)
        {
            entries.TryAdd(type, TypeExpressions.None);
        }

        var hasExpressions = entries.Values.Append(lessons).Any(entry => entry != TypeExpressions.None);
        var changed = new TypeSelection(list, lessons.Filter, lessons.Transformation, hasExpressions ? entries : null);
        return changed == old ? this : changed;
    }

    public SubscriptionSettings StoreIn(SubscriptionSettings settings) =>
        settings with { EventTypes = List, Filter = _filter, Transformation = _transformation, Expressions = _entries };

    public SubscriptionView StoreIn(SubscriptionView view) =>
        view with { EventTypes = List, Filter = _filter, Transformation = _transformation, Expressions = _entries };
}

/// <summary>An event with the expressions of its own type.</summary>
internal readonly struct SelectedEvent(TypeSelection selection, string? type, ReadOnlyMemory<byte> payload)
{
    public string Type => type ?? EventType.Lesson;

    public bool IsSelected => selection.Selects(type);

    /// <inheritdoc cref="TypeSelection.Withholds"/>
    public bool IsWithheld => selection.Withholds(type);

    public string? Filter => selection.For(type).Filter;

    public string? Transformation => selection.For(type).Transformation;

    /// <summary>The problem of an event that <see cref="IsWithheld"/>.</summary>
    public string WithheldReason =>
        $"The type {Type} is no longer selected and has no transformation of its own, so the event was not sent. "
        + "Select the type again and replay the event, or discard it.";

    /// <inheritdoc cref="TypeSelection.Label"/>
    public ReadOnlyMemory<byte> Label() => selection.Label(payload);
}
