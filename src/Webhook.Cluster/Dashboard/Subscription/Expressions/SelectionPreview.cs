using System.Text;
using System.Text.Json.Nodes;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>Tries a form's unsaved expressions, each on its own type. A keystroke repeats only the edited type's trial.</summary>
public sealed class SelectionPreview
{
    private const int MaxLearners = 25;

    private readonly SubscriptionView _view;
    private readonly DeliveryPolicy _policy;
    private readonly TransformationScheduler _scheduler;
    private readonly SelectionReview _review;
    private readonly Dictionary<string, (Basis Basis, TypePreview Preview)> _types = new(StringComparer.Ordinal);

    internal SelectionPreview(
        SubscriptionView view, DeliveryPolicy policy, TransformationScheduler scheduler, SelectionReview review)
    {
        _view = view;
        _policy = policy;
        _scheduler = scheduler;
        _review = review;
    }

    /// <summary>The subscription's latest events, of all types; null while they are loading.</summary>
    internal IReadOnlyList<RecentEvent>? Recent { get; set; }

    internal bool RecentFailed { get; set; }

    /// <summary>Empty for a subscription that knows only lessons, whose fields give their own advice.</summary>
    internal IReadOnlyList<SelectionWarning> Warnings { get; private set; } = [];

    internal static List<TypeSnapshot> Snapshot(SelectionForm form, IEnumerable<string> types)
    {
        var selected = new TypeSelection(form.List);
        return
        [
            .. types.Select(form.InputOf).Select(
                input => new TypeSnapshot(input.Type, selected.LabelOf(input.Type), input.FilterText, input.TransformationText)),
        ];
    }

    /// <summary>The latest result, which can be for earlier input; null before the first.</summary>
    internal TypePreview? For(string type) => _types.GetValueOrDefault(type).Preview;

    internal IEnumerable<RecentEvent> RecentOf(string type) =>
        (Recent ?? []).Where(e => (e.Fields.TypeIn(_view.Id) ?? Messages.EventType.Lesson) == type);

    internal IReadOnlyList<string> WarningsFor(string? type, string field) =>
        [.. Warnings.Where(warning => warning.Type == type && warning.Field == field).Select(warning => warning.Text)];

    internal async Task UpdateAsync(SelectionForm form, IEnumerable<string> types, CancellationToken cancellation)
    {
        var (stored, edits, namesTypes) = (form.Stored, form.Edits, form.NamesTypes);
        var basis = new Basis(stored, Recent, namesTypes);
        var changed = stored.After(edits.ApplyTo(SettingsChange.None, stored));
        foreach (var input in Snapshot(form, types))
        {
            if (!_types.TryGetValue(input.Type, out var known) || known.Basis != basis || known.Preview.Input != input)
            {
                var preview = await TryAsync(basis, changed, input, cancellation);
                cancellation.ThrowIfCancellationRequested();
                _types[input.Type] = (basis, preview);
            }
        }

        // An expression with an error is left out, so that it hides no warning about the others.
        var valid = edits with
        {
            Filters = edits.Filters.ToDictionary(e => e.Key, e => For(e.Key)?.FilterError is null ? e.Value : ""),
            Transformations = edits.Transformations
                .ToDictionary(e => e.Key, e => For(e.Key)?.TransformationError is null ? e.Value : ""),
        };
        var warnings = namesTypes
            ? await _review.WarnAsync(_view.Id, stored.StoreIn(_view), valid.ApplyTo(SettingsChange.None, stored), cancellation)
            : [];
        cancellation.ThrowIfCancellationRequested();
        Warnings = warnings;
    }

    /// <summary>Returns the problem of the first field that needs an edit, or null.</summary>
    internal async Task<CommandRejected?> FindProblemAsync(
        SelectionForm form, IEnumerable<string> types, CancellationToken cancellation)
    {
        var stored = form.Stored;
        var fields = Snapshot(form, types).SelectMany(input => new[]
        {
            (input, TypeExpressions.FilterField, form.InputOf(input.Type).Filter.Problem),
            (input, TypeExpressions.TransformationField, form.InputOf(input.Type).TransformationProblem),
        });
        foreach (var (input, field, missing) in fields.ToList())
        {
            if ((missing ?? await CheckAsync(stored, input, field, cancellation)) is { } problem)
            {
                return new CommandRejected(CommandError.Invalid, TypeExpressions.FieldOf(input.Type, field), problem);
            }
        }

        return null;
    }

    private static RecentEvent WithLearner(ReadOnlyMemory<byte> example, RecentEvent learner)
    {
        var root = JsonNode.Parse(example.Span)!;
        root["user"] = JsonNode.Parse(learner.Payload.Span)!["user"]!.DeepClone();
        return ToEvent(Encoding.UTF8.GetBytes(root.ToJsonString()));
    }

    private static RecentEvent ToEvent(ReadOnlyMemory<byte> payload) =>
        new(PersonalData.EventId, payload, EventFields.FromPayload(payload));

    private async Task<TypePreview> TryAsync(
        Basis basis, TypeSelection changed, TypeSnapshot input, CancellationToken cancellation)
    {
        var preview = new TypePreview(input)
        {
            FilterError = await CheckAsync(basis.Stored, input, TypeExpressions.FilterField, cancellation),
            TransformationError = await CheckAsync(basis.Stored, input, TypeExpressions.TransformationField, cancellation),
        };
        if (input.Filter is not null && preview.FilterError is null)
        {
            var (trial, events) = ChooseEvents(input, basis.NamesTypes);
            var filtered = await FilterPreview.ApplyAsync(_scheduler, _view.Id, changed, events, cancellation);
            preview = preview with { Trial = trial, Filtered = filtered };
        }

        return basis.NamesTypes ? preview with { Body = await DescribeBodyAsync(changed, preview, cancellation) } : preview;
    }

    private async Task<string?> CheckAsync(TypeSelection stored, TypeSnapshot input, string field, CancellationToken cancellation)
    {
        var isFilter = field == TypeExpressions.FilterField;
        var text = isFilter ? input.Filter : input.Transformation;
        if (string.IsNullOrEmpty(text))
        {
            return null;
        }

        var expression = new OwnExpression(input.Type, field, text, input.Label);
        var isNew = expression.IsNewIn(stored);
        var rejection = isFilter ? SettingsRules.CheckFilter(text) : SettingsRules.CheckTransformation(text);
        if (input.Label is null && (isNew || stored.List is not null))
        {
            rejection ??= SelectionRules.CheckWithoutList(_policy, _view.Id, field, text);
        }

        if (isNew)
        {
            rejection ??= await _review.CheckAsync(_view.Id, expression, allowLegacy: false, cancellation);
        }

        return rejection?.Detail;
    }

    private (FilterTrial Trial, List<RecentEvent> Events) ChooseEvents(TypeSnapshot input, bool namesTypes)
    {
        if (RecentOf(input.Type).ToList() is [_, ..] recent)
        {
            return (FilterTrial.RecentEvents, recent);
        }

        if (!namesTypes || input.Filter is "" || !EventTypeRules.HasExample(_policy, input.Type))
        {
            return (FilterTrial.None, []);
        }

        var example = ToEvent(EventTypeRules.SampleOf(_policy, input.Type));
        return WithRecentLearners(example) is [_, ..] learners
            ? (FilterTrial.RecentLearners, learners)
            : (FilterTrial.Example, [example]);
    }

    private async Task<string> DescribeBodyAsync(TypeSelection changed, TypePreview preview, CancellationToken cancellation)
    {
        var (type, _, _, transformation) = preview.Input;
        if (transformation is null || preview.TransformationError is not null)
        {
            return "The transformation needs an edit.";
        }

        // A transformation can send a name only for some learners, so the example is not enough.
        var example = EventTypeRules.HasExample(_policy, type) ? ToEvent(EventTypeRules.SampleOf(_policy, type)) : null;
        var recent = RecentOf(type).DistinctBy(e => e.Fields.UserId).Take(MaxLearners).ToList();
        var others = recent.Count == 0 && example is not null ? WithRecentLearners(example) : recent;
        if (example is null && others.Count == 0)
        {
            return transformation.Length == 0
                ? "The body is the whole payload, with the name and email address of any learner."
                : ExpressionWarnings.DescribeUntried(TypeExpressions.TransformationField);
        }

        PersonalData? all = null;
        foreach (var e in example is null ? others : others.Prepend(example))
        {
            var selected = changed.Prepare(_view.Id, e.Payload);
            var found = await _scheduler.RunAsync(
                _view.Id, EvaluationKind.Interactive,
                budget => PersonalData.Find(budget, selected.Transformation, selected.Label()), cancellation);
            all = found is null ? all : found.Union(all ?? found);
            if (all is { HasName: true, HasEmail: true })
            {
                break;
            }
        }

        var subject = (example, others.Count) switch
        {
            (null, _) => "recent learners",
            (_, 0) => "the example",
            _ => "the example or recent learners",
        };
        return all?.Describe(subject) ?? $"The transformation fails for {subject}.";
    }

    private List<RecentEvent> WithRecentLearners(RecentEvent example)
    {
        if (example.Fields.Learner is null)
        {
            return [];
        }

        var learners = (Recent ?? []).Where(e => e.Fields.Learner is not null).DistinctBy(e => e.Fields.UserId);
        return [.. learners.Take(MaxLearners).Select(learner => WithLearner(example.Payload, learner))];
    }

    /// <summary>What a type's preview depends on, besides its input.</summary>
    private sealed record Basis(TypeSelection Stored, IReadOnlyList<RecentEvent>? Recent, bool NamesTypes);
}
