using System.Buffers;
using System.Text;
using System.Text.Json;

namespace Webhook.Delivery;

/// <summary>Extracts error messages from a JSON response, which may start with a stack trace or an echo of the request.</summary>
internal static class JsonErrorText
{
    /// <summary>Longer strings are usually stack traces, so they are listed last.</summary>
    private const int LongTextLength = 200;

    /// <summary>Substrings of the property names that usually hold error messages.</summary>
    private static readonly SearchValues<string> ErrorKeywords = SearchValues.Create(
        ["message", "msg", "error", "detail", "description", "reason", "hint", "cause", "fault"],
        StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Joins the error messages in possibly truncated JSON, or all its strings if it has no error properties. Returns null if it
    /// has no strings.
    /// </summary>
    public static string? Extract(string json)
    {
        var texts = new List<(string Text, bool IsError)>();
        var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(json), isFinalBlock: false, state: default);
        // Tracks whether each open object or array, and the next value, is inside an error property.
        var open = new Stack<bool>([false]);
        var isError = false;
        try
        {
            while (reader.Read())
            {
                switch (reader.TokenType)
                {
                    case JsonTokenType.PropertyName:
                        isError = open.Peek() || reader.GetString().AsSpan().ContainsAny(ErrorKeywords);
                        break;
                    case JsonTokenType.StartObject or JsonTokenType.StartArray:
                        open.Push(isError);
                        break;
                    case JsonTokenType.EndObject or JsonTokenType.EndArray:
                        open.Pop();
                        isError = open.Peek();
                        break;
                    case JsonTokenType.String when reader.GetString() is { Length: > 0 } text:
                        texts.Add((text, isError));
                        break;
                    default:
                        break;
                }
            }
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // The rest is invalid JSON or a truncated character. Use the strings read so far.
        }

        var chosen = texts.Exists(text => text.IsError) ? texts.Where(text => text.IsError) : texts;
        return texts.Count == 0
            ? null
            : string.Join(" · ", chosen.Select(t => t.Text).Distinct(StringComparer.Ordinal)
                .OrderBy(t => t.Length > LongTextLength));
    }
}
