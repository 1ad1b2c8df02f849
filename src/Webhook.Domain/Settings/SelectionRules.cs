using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Webhook.Domain.Commands;
using Webhook.Messages;
using static Webhook.Domain.TypeExpressions;

namespace Webhook.Domain;

/// <summary>
/// Rules for changing a subscription's event types and expressions. A request must say what it wants for each type that it
/// affects, because a default could send more than the customer expects, or stop their lessons.
/// </summary>
internal static class SelectionRules
{
    /// <summary>The limit for all entries together, so that the settings fit into a remoting frame.</summary>
    public const int MaxBytes = 100_000;

    /// <summary>Leaves room for the entries of unselected types.</summary>
    public const int MaxEntries = 2 * EventTypeList.MaxTypes;

    private const int MaxExampleLength = 10_000;

    /// <summary>Keeps quotes, backticks and operators unescaped.</summary>
    public static readonly JsonSerializerOptions Json = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Validates a change's entries by themselves.</summary>
    public static CommandRejected? CheckEntries(IReadOnlyDictionary<string, TypeExpressions?>? entries)
    {
        if (entries is null)
        {
            return null;
        }

        foreach (var (type, entry) in entries)
        {
            var problem = type == EventType.Lesson
                ? $"Lessons have no entry. Set their expressions in {FilterField} and {TransformationField}."
                : EventTypeList.CheckName(type);
            if (problem is not null)
            {
                return Invalid(Field, problem);
            }

            var error = SettingsRules.CheckFilter(entry?.Filter) ?? SettingsRules.CheckTransformation(entry?.Transformation);
            if (error is not null)
            {
                return error with { Field = FieldOf(type, error.Field!), Detail = $"{type}: {error.Detail}" };
            }
        }

        // A request can replace all entries, by deleting the old ones.
        return entries.Count > 2 * MaxEntries ? TooManyEntries(entries.Count) : CheckSize(entries.Values);
    }

    /// <summary>Returns why the change must be rejected, or null. Settings that stay as they are never cause that.</summary>
    /// <param name="policy">Analyzes expressions.</param>
    /// <param name="id">The subscription's id.</param>
    /// <param name="stored">Null if the change creates the subscription.</param>
    /// <param name="change">A change whose values are valid by themselves.</param>
    public static CommandRejected? Check(DeliveryPolicy policy, string id, TypeSelection? stored, SettingsChange change)
    {
        if (!change.NamesSelection)
        {
            return null;
        }

        var old = stored ?? default;
        var changed = old.After(change);
        if (id == Ids.Operations)
        {
            return CheckOperations(changed);
        }

        if (stored is not null && old.Selects(null) && !changed.Selects(null) && !change.WithoutLessons)
        {
            return StopsLessons(changed);
        }

        var rejection = CheckNames(old, changed, change);
        if (rejection is not null || changed == old)
        {
            return rejection;
        }

        if (changed.Entries is { Count: > MaxEntries } entries)
        {
            return TooManyEntries(entries.Count);
        }

        return CheckSize(changed.Entries?.Values ?? [])
            ?? CheckLessons(policy, id, old, changed, change)
            ?? CheckVersions(policy, old, changed);
    }

    /// <summary>Without a list, a test of <c>type</c> would let lessons past their expression.</summary>
    public static CommandRejected? CheckWithoutList(DeliveryPolicy policy, string id, string field, string expression)
    {
        if (id == Ids.Operations || !policy.ReadsType(expression))
        {
            return null;
        }

        var problem = $"The {field} reads type, but lessons have that field only while the subscription has a list of event "
            + $"types. Write the {field} without type, or use a list, which can be just {EventType.Lesson}.";
        return Invalid(field, problem) with { Code = CommandRejected.TypeWithoutList };
    }

    private static CommandRejected? CheckOperations(TypeSelection changed)
    {
        if (changed is { List: null, Entries: null })
        {
            return null;
        }

        return Invalid(
            changed.List is null ? Field : EventTypeList.Field,
            $"{Ids.Operations} takes no event types. To choose its notifications, set a filter.");
    }

    private static CommandRejected StopsLessons(TypeSelection changed) => Invalid(
        EventTypeList.Field,
        $"This list replaces the current one, so lessons would no longer be accepted. To keep them, list "
        + $"{string.Join(',', changed.Types.Prepend(EventType.Lesson))}. To stop lessons, add "
        + $"{SettingsChange.WithoutLessonsField} (--without-lessons).") with
    {
        Code = CommandRejected.StopsLessons,
    };

    private static CommandRejected? CheckNames(TypeSelection old, TypeSelection changed, SettingsChange change)
    {
        if (!old.HasExpressions && !changed.HasExpressions)
        {
            return null;
        }

        List<string> fields = [];
        if (!old.Selects(null) && changed.Selects(null))
        {
            fields.AddRange(change.Filter.IsGiven ? [] : [FilterField]);
            fields.AddRange(change.Transformation.IsGiven ? [] : [TransformationField]);
        }

        var types = FindMissingEntries(old, changed, change);
        if (fields.Count + types.Count == 0)
        {
            return null;
        }

        var missing = string.Join(", ", fields.Concat(types.Select(type => $"{Field}.{type}")));
        var problem = "Each event type has its own filter and transformation, and filter and transformation apply only to "
            + $"lessons. Nothing was saved, because the request must also name {missing}.";
        var example = new SuggestedRequest(old, change).Build(fields, types);
        var advice = example.Length > MaxExampleLength
            ? $"Give each entry both fields, as in {{\"{FilterField}\": null, \"{TransformationField}\": null}}."
            : $"These types and expressions would be accepted, so adapt them to what you want: {example}";
        var values = $"A filter of null sends every event, and {SuggestedRequest.NothingPasses} sends none. A transformation of "
            + "null sends the whole payload.";
        return Invalid(types.Count > 0 ? Field : fields[0], $"{problem} {values} {advice}") with
        {
            Code = CommandRejected.MissingExpressions,
        };
    }

    private static List<string> FindMissingEntries(TypeSelection old, TypeSelection changed, SettingsChange change)
    {
        var removesAll = change.Expressions is { IsGiven: true, Value: null };
        if (removesAll && !changed.HasExpressions)
        {
            return [];
        }

        var named = change.Expressions.Value;
        var needsAll = removesAll || changed.For(null) != old.For(null) || RemovesShared(old, change);
        return [.. changed.OtherTypes.Where(IsMissing)];

        // Null deletes an entry, but a selected type must have one.
        bool IsMissing(string type) =>
            named is not null && named.TryGetValue(type, out var entry) ? entry is null : needsAll || !old.Selects(type);
    }

    // old data: 0.22
    /// <summary>
    /// Whether the request removes a shared expression, as a script for 0.22.0 would. If lessons are unselected, that would
    /// silently change nothing.
    /// </summary>
    private static bool RemovesShared(TypeSelection old, SettingsChange change)
    {
        if (!old.IsShared)
        {
            return false;
        }

        var shared = old.For(old.Types[0]);
        var requested = new TypeExpressions(change.Filter.Or(shared.Filter), change.Transformation.Or(shared.Transformation));
        return requested.Trim() != shared;
    }

    /// <summary>Equal expressions count once, because they are stored and sent once.</summary>
    private static CommandRejected? CheckSize(IEnumerable<TypeExpressions?> entries)
    {
        var bytes = entries.SelectMany(entry => new[] { entry?.Filter, entry?.Transformation }).OfType<string>().Distinct()
            .Sum(text => Encoding.UTF8.GetByteCount(Json.Encoder!.Encode(text)));
        return bytes <= MaxBytes
            ? null
            : Invalid(
                Field,
                $"The entries' expressions have {bytes:N0} bytes together; the limit is {MaxBytes:N0}. Shorten them, or delete "
                + "the entries of unselected types by setting those to null.");
    }

    private static CommandRejected TooManyEntries(int count) => Invalid(
        Field, $"There are {count} entries; the limit is {MaxEntries}. To delete an unselected type's entry, set it to null.");

    private static CommandRejected? CheckLessons(
        DeliveryPolicy policy, string id, TypeSelection old, TypeSelection changed, SettingsChange change)
    {
        // Before there were lists, an expression could read type, and always got null.
        if (changed.List is not null || (old.List is null && change.AllowLegacyExpressions))
        {
            return null;
        }

        return CheckField(FilterField, old.For(null).Filter, changed.For(null).Filter)
            ?? CheckField(TransformationField, old.For(null).Transformation, changed.For(null).Transformation);

        CommandRejected? CheckField(string field, string? before, string? after)
        {
            var isNew = after != before;
            if (after is null || (!isNew && old.List is null) || CheckWithoutList(policy, id, field, after) is not { } rejection)
            {
                return null;
            }

            return old.List is null
                ? rejection
                : rejection with { Field = isNew ? field : EventTypeList.Field, Code = CommandRejected.EventTypeMismatch };
        }
    }

    // compat: 0.22
    /// <summary>An older node cannot read entries, and would apply the lessons' expressions to every type.</summary>
    private static CommandRejected? CheckVersions(DeliveryPolicy policy, TypeSelection old, TypeSelection changed) =>
        (old.Entries ?? changed.Entries) is not null && policy.HasOlderMember()
            ? new CommandRejected(
                CommandError.Conflict, Field,
                "Expressions for several event types need version 0.23.0 or later on every node. Retry when the upgrade is "
                + "complete.")
            : null;

    private static CommandRejected Invalid(string field, string detail) => new(CommandError.Invalid, field, detail);
}
