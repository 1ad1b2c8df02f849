using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Webhook.Delivery.Transformations;
using Webhook.Messages;

namespace Webhook.Cluster.Subscriptions;

/// <summary>What an endpoint can rely on in the bodies of one event type: their fields, and the values that never vary.</summary>
internal sealed class BodyOutline
{
    /// <summary>Each field's path, with its value if that is constant.</summary>
    private readonly Dictionary<string, string?> _fields;

    private BodyOutline(Dictionary<string, string?> fields) => _fields = fields;

    /// <summary>
    /// Transforms the example, and a copy in which every value but the type differs. Null if the transformation fails on either.
    /// </summary>
    public static BodyOutline? Create(long budget, string? transformation, ReadOnlyMemory<byte> example)
    {
        var root = JsonNode.Parse(example.Span)!;
        var varied = Vary(root)!;
        varied[EventType.Field] = root[EventType.Field]?.DeepClone();
        if (Read(example) is not { } first || Read(Encoding.UTF8.GetBytes(varied.ToJsonString())) is not { } second)
        {
            return null;
        }

        return new BodyOutline(first.ToDictionary(
            field => field.Key, field => second.GetValueOrDefault(field.Key) == field.Value ? field.Value : null));

        Dictionary<string, string?>? Read(ReadOnlyMemory<byte> payload)
        {
            var body = transformation is null
                ? new TransformedPayload(payload, null, null)
                : PayloadTransformer.TransformWithin(budget, transformation, payload);
            return body.Error is null
                ? Flatten(TransformationPreview.ParseJson(body.Body), "").DistinctBy(field => field.Path).ToDictionary()
                : null;
        }
    }

    /// <summary>Whether both have the same fields, and no constant tells them apart.</summary>
    public bool Resembles(BodyOutline other) =>
        _fields.Count == other._fields.Count
        && _fields.All(field => other._fields.TryGetValue(field.Key, out var value)
            && (value is null || field.Value is null || value == field.Value));

    private static JsonNode? Vary(JsonNode? node) => node switch
    {
        JsonObject fields => new JsonObject(fields.Select(field => KeyValuePair.Create(field.Key, Vary(field.Value)))),
        JsonArray items => new JsonArray([.. items.Select(Vary)]),
        null => null,
        _ => node.GetValueKind() switch
        {
            JsonValueKind.String => $"{node}0",
            JsonValueKind.Number => node.ToJsonString() == "1" ? 2 : 1,
            var kind => kind == JsonValueKind.False,
        },
    };

    /// <summary>Null is never a constant, because any optional field can be null.</summary>
    private static IEnumerable<(string Path, string? Value)> Flatten(JsonElement value, string path) => value.ValueKind switch
    {
        JsonValueKind.Object => value.EnumerateObject().SelectMany(field => Flatten(field.Value, $"{path}.{field.Name}")),
        JsonValueKind.Array => value.EnumerateArray().SelectMany((item, i) => Flatten(item, $"{path}[{i}]")),
        JsonValueKind.Null => [(path, null)],
        _ => [(path, value.GetRawText())],
    };
}
