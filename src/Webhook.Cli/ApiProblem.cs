using System.Text.Json;

namespace Webhook.Cli;

/// <summary>A node's error response (RFC 9457).</summary>
/// <param name="Kind">The last part of the problem's type, such as <c>invalid</c>.</param>
/// <param name="Field">The field that the problem concerns, if any.</param>
/// <param name="Detail">The problem and how to fix it.</param>
/// <param name="Code">Why the field is invalid, if the node has a code for that.</param>
/// <param name="Header">The custom header that is invalid, if any.</param>
internal sealed record ApiProblem(string Kind, string? Field, string Detail, string? Code = null, string? Header = null)
{
    public const string Invalid = "invalid";
    public const string NotAllowed = "not-allowed";
    public const string SubscriptionNotFound = "subscription-not-found";
    public const string TooLarge = "too-large";
    public const string TooManyCalls = "too-many-calls";

    private const string TypePrefix = "urn:webhook-actors:problem:";

    /// <summary>The detail, preceded by the field.</summary>
    public string Text =>
        string.IsNullOrEmpty(Field) || Detail.StartsWith($"{Field}: ", StringComparison.Ordinal) ? Detail : $"{Field}: {Detail}";

    /// <summary>Reads a JSON error response. The kind is empty if the response has no problem type of a node.</summary>
    public static ApiProblem From(JsonElement response) => new(
        GetString(response, "type") is { } type && type.StartsWith(TypePrefix, StringComparison.Ordinal)
            ? type[TypePrefix.Length..]
            : "",
        GetString(response, "field"),
        GetString(response, "detail") ?? response.GetRawText(),
        GetString(response, "code"),
        GetString(response, "header"));

    private static string? GetString(JsonElement response, string name) =>
        response.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;
}
