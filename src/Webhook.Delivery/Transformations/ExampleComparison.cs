using System.Text.Json;
using Webhook.Domain;

namespace Webhook.Delivery.Transformations;

/// <summary>Finds out what a filter or transformation does differently on a new example of its event type.</summary>
internal static class ExampleComparison
{
    private static readonly JsonDocumentOptions Body = new() { MaxDepth = SettingsRules.MaxTransformedDepth };

    /// <summary>Returns the change of the outcome, and then the changes of the fields that the expression reads.</summary>
    public static IReadOnlyList<ExampleFinding> Compare(string expression, bool isFilter, byte[] current, byte[] proposed)
    {
        if (TransformationExpression.TryParse(expression) is not { } parsed)
        {
            return [];
        }

        var outcome = isFilter ? CompareVerdicts(expression, current, proposed) : CompareBodies(expression, current, proposed);
        var fields = ExampleField.Parse(current);
        var changes = CompareFields(fields, ExampleField.Parse(proposed), FieldReads.Find(parsed.Root, fields));
        return outcome is null ? [.. changes] : [outcome, .. changes];
    }

    private static ExampleFinding? CompareVerdicts(string filter, byte[] current, byte[] proposed)
    {
        var before = PayloadFilter.Evaluate(filter, current);
        var after = PayloadFilter.Evaluate(filter, proposed);
        if (after.Outcome == before.Outcome)
        {
            return null;
        }

        if (after.Error is { } error)
        {
            return new ExampleFinding(ExampleFinding.Fails, $"Fails, so such events would be sent. {error}");
        }

        var effect = after.LeavesOut ? "left out" : "sent";
        return new ExampleFinding(
            ExampleFinding.VerdictChanged,
            $"Gives {Describe(after)} instead of {Describe(before)}, so such events would be {effect}.");
    }

    private static string Describe(FilterResult result) => result.Outcome switch
    {
        FilterOutcome.Passed => "true",
        FilterOutcome.LeftOut => "false",
        FilterOutcome.Failed => "an error",
        _ => "null",
    };

    private static ExampleFinding? CompareBodies(string transformation, byte[] current, byte[] proposed)
    {
        var before = Transform(current);
        if (before.Error is not null)
        {
            return null;
        }

        var after = Transform(proposed);
        if (after.PreviewError is { } error)
        {
            return new ExampleFinding(ExampleFinding.Fails, $"Fails, so such events would be parked. {error}");
        }

        var lost = FindLost(JsonElement.Parse(before.Body.Span, Body), JsonElement.Parse(after.Body.Span, Body), "").ToList();
        return lost.Count == 0
            ? null
            : new ExampleFinding(ExampleFinding.ValueLost, $"Sends no value for {EventTypeList.Describe(lost)}.");

        // With an event id, is_test() is false, as it is for real events.
        TransformedPayload Transform(byte[] example) => PayloadTransformer.Transform(transformation, example, eventId: "example");
    }

    /// <summary>Returns the paths in a body that had a value, and have none now. A shorter list loses nothing.</summary>
    private static IEnumerable<string> FindLost(JsonElement before, JsonElement after, string path)
    {
        if (!HasValue(before))
        {
            return [];
        }

        if (!HasValue(after))
        {
            return [path.Length == 0 ? "the body" : path];
        }

        return (before.ValueKind, after.ValueKind) switch
        {
            (JsonValueKind.Object, JsonValueKind.Object) => before.EnumerateObject().SelectMany(field => FindLost(
                field.Value, after.TryGetProperty(field.Name, out var value) ? value : default,
                ExampleField.Append(path, field.Name))),
            (JsonValueKind.Array, JsonValueKind.Array) => before.EnumerateArray().Zip(after.EnumerateArray())
                .SelectMany((items, i) => FindLost(items.First, items.Second, $"{path}[{i}]")),
            _ => [],
        };
    }

    private static bool HasValue(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Undefined or JsonValueKind.Null => false,
        JsonValueKind.String => !value.ValueEquals(""),
        JsonValueKind.Array => value.GetArrayLength() > 0,
        _ => true,
    };

    /// <summary>Names only the outermost field of each change.</summary>
    private static IEnumerable<ExampleFinding> CompareFields(
        ExampleField before, ExampleField after, IReadOnlySet<ExampleField> read) =>
        before.Fields.Where(field => read.Contains(field.Value))
            .SelectMany(field => CompareField(field.Value, after.Fields.GetValueOrDefault(field.Key), read));

    private static IEnumerable<ExampleFinding> CompareField(
        ExampleField before, ExampleField? after, IReadOnlySet<ExampleField> read)
    {
        if (after is null)
        {
            return [new ExampleFinding(ExampleFinding.FieldGone, $"Reads {before.Path}, which is gone.")];
        }

        if (before.Type is not null && before.Type != after.Type)
        {
            return [TypeChanged(before.Path, before.Type, after.Type ?? "null")];
        }

        // An empty list says nothing about its items.
        if (before.IsList && (before.ItemType is null || after.ItemType is null))
        {
            return [];
        }

        return before.IsList && before.ItemType != after.ItemType
            ? [TypeChanged($"{before.Path}[]", before.ItemType!, after.ItemType!)]
            : CompareFields(before, after, read);
    }

    private static ExampleFinding TypeChanged(string path, string before, string after) =>
        new(ExampleFinding.FieldTypeChanged, $"Reads {path}, which changes from {before} to {after}.");
}
