using System.Buffers;
using System.Text;
using System.Text.Json;

namespace Webhook.Delivery;

/// <summary>What a JSON answer says to people. Its begin may be a stack trace or an echo of the request.</summary>
internal static class JsonTexts
{
    /// <summary>Longer texts are mostly stack traces, and stand at the end.</summary>
    private const int LongText = 200;

    /// <summary>Parts of the names of properties that tell what is wrong.</summary>
    private static readonly SearchValues<string> Telling = SearchValues.Create(
        ["message", "msg", "error", "detail", "description", "reason", "hint", "cause", "fault"],
        StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// The texts of <paramref name="json"/>, whose end may be missing: those that tell what is wrong, or all where none does.
    /// Null when there is none.
    /// </summary>
    public static string? Of(string json)
    {
        var texts = new List<(string Text, bool IsTelling)>();
        var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(json), isFinalBlock: false, state: default);
        // Whether each object or array that is open belongs to a telling property, and whether the next value does.
        var open = new Stack<bool>([false]);
        var isTelling = false;
        try
        {
            while (reader.Read())
            {
                switch (reader.TokenType)
                {
                    case JsonTokenType.PropertyName:
                        isTelling = open.Peek() || reader.GetString().AsSpan().ContainsAny(Telling);
                        break;
                    case JsonTokenType.StartObject or JsonTokenType.StartArray:
                        open.Push(isTelling);
                        break;
                    case JsonTokenType.EndObject or JsonTokenType.EndArray:
                        open.Pop();
                        isTelling = open.Peek();
                        break;
                    case JsonTokenType.String when reader.GetString() is { Length: > 0 } text:
                        texts.Add((text, isTelling));
                        break;
                    default:
                        break;
                }
            }
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // What follows is no JSON, or half a character.
        }

        var chosen = texts.Exists(text => text.IsTelling) ? texts.Where(text => text.IsTelling) : texts;
        return texts.Count == 0
            ? null
            : string.Join(" · ", chosen.Select(t => t.Text).Distinct(StringComparer.Ordinal).OrderBy(t => t.Length > LongText));
    }
}
