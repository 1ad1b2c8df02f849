using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;
using static Webhook.Domain.TypeExpressions;

namespace Webhook.Cluster.Subscriptions;

/// <summary>
/// Checks a change of event types or expressions before it is saved, for the API and the forms alike. Each expression is tried
/// only on its own type, and takes a turn of its own.
/// </summary>
/// <remarks>A parameter <c>stored</c> is null if the subscription does not exist.</remarks>
public sealed class SelectionReview(TransformationScheduler scheduler, DeliveryPolicy policy)
{
    /// <summary>Returns why saving would reject the change's types or expressions, or null.</summary>
    internal async Task<CommandRejected?> CheckAsync(
        string id, SubscriptionView? stored, SettingsChange change, CancellationToken cancellation)
    {
        var isNew = stored is null || stored.CallbackUrl == RemovalRules.Url;
        if (SelectionRules.Check(policy, id, isNew ? null : stored!.Selection, change) is { } rejection)
        {
            return rejection;
        }

        var old = stored?.Selection ?? default;
        var changed = old.After(change);
        foreach (var expression in List(changed).Where(expression => expression.IsNewIn(old)))
        {
            if (await CheckAsync(id, expression, change.AllowLegacyExpressions, cancellation) is { } invalid)
            {
                return invalid with
                {
                    Field = FieldOf(expression.Type, expression.Field),
                    Detail = changed.Entries is null ? invalid.Detail : $"{expression.Type}: {invalid.Detail}",
                };
            }
        }

        return null;
    }

    /// <summary>Returns why a new expression cannot be saved, whatever the other settings are; or null.</summary>
    internal Task<CommandRejected?> CheckAsync(
        string id, OwnExpression expression, bool allowLegacy, CancellationToken cancellation)
    {
        var (_, field, text, label) = expression;
        return RunAsync(
            id,
            budget => (field == FilterField
                    ? ExpressionChecks.CheckFilter(text, label)
                    : ExpressionChecks.CheckTransformation(budget, text, label))
                ?? (allowLegacy ? null : ExpressionChecks.CheckNew(budget, field, text, label)),
            cancellation);
    }

    /// <summary>Returns every warning about a change that has passed the checks.</summary>
    internal async Task<IReadOnlyList<SelectionWarning>> WarnAsync(
        string id, SubscriptionView? stored, SettingsChange change, CancellationToken cancellation)
    {
        var old = stored?.Selection ?? default;
        var changed = old.After(change);
        List<SelectionWarning> warnings = [];
        foreach (var (type, field, text, label) in List(changed).Where(IsConcerned))
        {
            var found = await RunAsync(
                id,
                budget => (field == FilterField
                    ? ExpressionWarnings.ForFilter(policy, text, label)
                    : ExpressionWarnings.ForTransformation(policy, budget, text, label)).ToList(),
                cancellation);
            warnings.AddRange(found.Select(warning => new SelectionWarning(type, field, warning)));
            if (!changed.Selects(type))
            {
                warnings.Add(new(type, field, "This type is not selected, so no new events meet its expressions."));
            }
        }

        if (changed is { List.Count: > 1, HasTransformation: true } && (old.SendsDifferently(changed) || AddsTypes()))
        {
            warnings.AddRange(await FindLookalikesAsync(id, changed, cancellation));
        }

        return warnings;

        bool AddsTypes() => !changed.Types.All(old.Selects);

        // A copy of a shared expression has branches for other types, which are no mistake.
        bool IsConcerned(OwnExpression expression) => expression.IsNewIn(old)
            || (changed.Entries is null && (expression.Field == FilterField ? change.Filter : change.Transformation).IsGiven);
    }

    /// <summary>The warnings for the response to a request. Each names its types, unless lessons are the only type.</summary>
    internal static IEnumerable<string> Describe(IEnumerable<SelectionWarning> warnings, TypeSelection changed) =>
        warnings.GroupBy(warning => warning.Text, warning => warning.Type).Select(group =>
            changed.Entries is not null && group.OfType<string>().Distinct().ToList() is [_, ..] types
                ? $"{EventTypeList.Describe(types)}: {group.Key}"
                : group.Key);

    private static IEnumerable<OwnExpression> List(TypeSelection selection)
    {
        foreach (var type in (selection.Entries?.Keys ?? []).Prepend(EventType.Lesson))
        {
            var (filter, transformation) = selection.For(type);
            if (transformation is not null)
            {
                yield return new OwnExpression(type, TransformationField, transformation, selection.LabelOf(type));
            }

            if (filter is not null)
            {
                yield return new OwnExpression(type, FilterField, filter, selection.LabelOf(type));
            }
        }
    }

    private async Task<IEnumerable<SelectionWarning>> FindLookalikesAsync(
        string id, TypeSelection selection, CancellationToken cancellation)
    {
        List<List<(string Type, BodyOutline Outline)>> groups = [];
        foreach (var type in selection.Types)
        {
            var example = selection.Prepare(id, EventTypeRules.SampleOf(policy, type));
            var outline = await RunAsync(
                id, budget => BodyOutline.Create(budget, example.Transformation, example.Label()), cancellation);
            if (outline is null)
            {
                continue;
            }

            if (groups.Find(group => group[0].Outline.Resembles(outline)) is { } similar)
            {
                similar.Add((type, outline));
            }
            else
            {
                groups.Add([(type, outline)]);
            }
        }

        return groups.Where(group => group.Count > 1).Select(group => new SelectionWarning(
            null, TransformationField,
            $"The endpoint could not tell {EventTypeList.Describe([.. group.Select(item => item.Type)])} apart, because their "
            + "bodies have the same fields. Add type: type to their transformations."));
    }

    private Task<T> RunAsync<T>(string id, Func<long, T> evaluate, CancellationToken cancellation) =>
        scheduler.RunAsync(id, EvaluationKind.Interactive, evaluate, cancellation);
}

/// <summary>A filter or transformation, with the type that it belongs to.</summary>
/// <param name="Type">The event type.</param>
/// <param name="Field"><c>filter</c> or <c>transformation</c>.</param>
/// <param name="Text">The expression.</param>
/// <param name="Label">The type's <see cref="TypeSelection.LabelOf"/>.</param>
internal sealed record OwnExpression(string Type, string Field, string Text, string? Label)
{
    public bool IsNewIn(TypeSelection old) =>
        Text != (Field == FilterField ? old.For(Type).Filter : old.For(Type).Transformation);
}

/// <summary>Why a change of event types or expressions is unlikely to work.</summary>
/// <param name="Type">The event type; null if the warning concerns several.</param>
/// <param name="Field"><c>filter</c> or <c>transformation</c>.</param>
/// <param name="Text">The problem and its fix.</param>
internal sealed record SelectionWarning(string? Type, string Field, string Text);
