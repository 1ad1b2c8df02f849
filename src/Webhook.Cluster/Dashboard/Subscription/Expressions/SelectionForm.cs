using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>The model of every form that edits event types, filters or transformations.</summary>
public sealed class SelectionForm
{
    private readonly Dictionary<string, bool> _ticks = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TypeInput> _inputs = new(StringComparer.Ordinal);
    private readonly IReadOnlyList<string> _unselected;

    /// <param name="stored">The subscription's types and expressions.</param>
    /// <param name="unselected">Unselected types whose expressions can be edited too, because events of theirs are held.</param>
    internal SelectionForm(TypeSelection stored, IReadOnlyList<string>? unselected = null)
    {
        Stored = stored;
        _unselected = unselected ?? [];
    }

    /// <summary>The settings against which input counts as edited.</summary>
    internal TypeSelection Stored { get; private set; }

    internal bool RemovesList { get; set; }

    /// <summary>The list to save, which can be empty or too long.</summary>
    internal EventTypeList? List => SelectionEdits.ListFor(Stored, _ticks, RemovesList);

    /// <summary>The ticked types, starting with lessons.</summary>
    internal IReadOnlyList<string> Types => [.. new TypeSelection(List).Types.OrderByDescending(TypeSelection.IsLesson)];

    /// <summary>False for a subscription that knows only lessons. Its forms never mention event types.</summary>
    internal bool NamesTypes => Stored.List is not null || List is not null || _unselected.Count > 0;

    internal bool ChangesList => !Equals(List, Stored.List);

    internal bool HasEdits => ChangesList || Inputs.Any(input => input.IsFilterEdited || input.IsTransformationEdited);

    /// <summary>The complete input that differs from <see cref="Stored"/>, and the answers for new types.</summary>
    internal SelectionEdits Edits
    {
        get
        {
            var inputs = Inputs.ToList();
            var filters = inputs.Where(input => input.FilterText is not null
                && (input.IsNew || input.IsFilterEdited || (input.Type == EventType.Lesson && RemovesGuard)));
            var transformations = inputs.Where(
                input => input.TransformationText is not null && (input.IsNew || input.IsTransformationEdited));
            return new SelectionEdits(
                _ticks.ToDictionary(), RemovesList, filters.ToDictionary(input => input.Type, input => input.FilterText!),
                transformations.ToDictionary(input => input.Type, input => input.TransformationText!));
        }
    }

    internal SettingsChange Change => Edits.ApplyTo(SettingsChange.None, Stored);

    internal SelectionDraft Draft => new()
    {
        Ticks = _ticks.ToDictionary(),
        RemovesList = RemovesList,
        Filters = Inputs.Where(input => input.IsFilterEdited).ToDictionary(input => input.Type, input => input.Filter.Draft),
        Transformations = Inputs.Where(input => input.IsTransformationEdited)
            .ToDictionary(input => input.Type, input => input.TransformationText!),
    };

    // old data: 0.22
    /// <summary>Whether the lessons' preset loses its test of <c>type</c>, because lessons lose that field.</summary>
    internal bool RemovesGuard => List is null && Stored.List is not null && Stored.Selects(null)
        && FilterForm.Parse(Stored.For(null).Filter, EventType.Lesson).Expression != (Stored.For(null).Filter ?? "");

    /// <summary>The input of an unticked type is kept, but not saved.</summary>
    private IEnumerable<TypeInput> Inputs => Types.Union(_unselected).Select(InputOf);

    internal bool IsTicked(string type) => _ticks.GetValueOrDefault(type, Stored.Selects(type));

    internal bool IsEditable(string type) => IsTicked(type) || _unselected.Contains(type);

    internal void Tick(string type, bool isTicked)
    {
        _ticks.Remove(type);
        if (isTicked != Stored.Selects(type))
        {
            _ticks[type] = isTicked;
        }
    }

    internal TypeInput InputOf(string type)
    {
        if (!_inputs.TryGetValue(type, out var input))
        {
            var isNew = Stored.HasExpressions && !Stored.Selects(type) && !_unselected.Contains(type);
            input = new TypeInput(type, Stored, isNew);
            _inputs[type] = input;
        }

        return input;
    }

    /// <summary>The filters that a type can copy.</summary>
    internal IReadOnlyList<ExpressionSource> ListFilters(string type) => ListSources(
        type, input => input.FilterText, other => FilterForm.Parse(Stored.For(other).Filter, Stored.LabelOf(other)).Expression);

    /// <summary>The transformations that a type can copy.</summary>
    internal IReadOnlyList<ExpressionSource> ListTransformations(string type) =>
        ListSources(type, input => input.TransformationText, other => Stored.For(other).Transformation);

    internal void Restore(SelectionDraft draft)
    {
        RemovesList = draft.RemovesList;
        foreach (var (type, isTicked) in draft.Ticks)
        {
            Tick(type, isTicked);
        }

        foreach (var (type, filter) in draft.Filters)
        {
            InputOf(type).Filter = FilterForm.From(filter);
        }

        foreach (var (type, transformation) in draft.Transformations)
        {
            InputOf(type).Transformation = transformation;
            InputOf(type).Transforms = !InputOf(type).IsNew || transformation.Length > 0;
        }
    }

    /// <summary>Shows the current value of whatever the user has not edited, and keeps the edits.</summary>
    internal void Rebase(TypeSelection current)
    {
        if (current == Stored)
        {
            return;
        }

        var draft = Draft;
        Stored = current;
        _ticks.Clear();
        _inputs.Clear();
        Restore(draft);
    }

    /// <summary>A type that is selected again can also copy its own earlier expression.</summary>
    private List<ExpressionSource> ListSources(string type, Func<TypeInput, string?> entered, Func<string, string?> stored)
    {
        var others = Types.Union(Stored.Types).Prepend(EventType.Lesson).Distinct().Where(other => other != type)
            .Select(other => new ExpressionSource(other, (IsTicked(other) ? entered(InputOf(other)) : stored(other)) ?? ""));
        var sources = InputOf(type).IsNew ? others.Prepend(new ExpressionSource(type, stored(type) ?? "")) : others;
        return [.. sources.Where(source => source.Text.Length > 0)];
    }
}

/// <summary>An expression that can be copied, and the event type that has it.</summary>
public sealed record ExpressionSource(string Type, string Text);
