using System.Text.Json;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security;

namespace Webhook.Cluster.Api.Events;

/// <summary>Reads the fields that select events to replay, drop or resolve.</summary>
internal static class EventSelection
{
    private const int MaxEvents = 1_000;

    /// <summary>An id that is merely too long is reported as not found, but each id must fit into a remoting frame.</summary>
    private const int MaxReferenceLength = 8_192;

    /// <summary>Reads a body that may list events. The longest ids exceed the default limit.</summary>
    public static Task<(JsonElement Object, IResult? Problem)> ReadBodyAsync(HttpContext context, params string[] known) =>
        JsonBody.ReadObjectAsync(context, ApiLimits.MaxBodyBytes, known);

    /// <summary>
    /// Returns a field's value. JSON null counts as missing, because generated clients send it for unset fields.
    /// </summary>
    public static JsonElement? GetField(JsonElement body, string field) =>
        body.TryGetProperty(field, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;

    /// <summary>Reads the <c>events</c> array. Returns an error response if it is invalid; otherwise null.</summary>
    public static IResult? Read(JsonElement events, out List<string> references)
    {
        var isValid = events.ValueKind == JsonValueKind.Array
            && events.GetArrayLength() is > 0 and <= MaxEvents
            && events.EnumerateArray().All(IsReference);
        references = isValid ? [.. events.EnumerateArray().Select(e => e.GetString()!)] : [];
        return isValid
            ? null
            : Problem.Invalid(
                "events",
                $"Expected an array of 1 to {MaxEvents} event ids or sequence numbers (\"#17\"), without escape sequences.");
    }

    private static bool IsReference(JsonElement value) =>
        value.ValueKind == JsonValueKind.String
        && value.GetRawText() is { Length: <= MaxReferenceLength } text
        && !text.Contains('\\', StringComparison.Ordinal);
}
