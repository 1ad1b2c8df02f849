using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Webhook.Messages;

/// <summary>Finds an email address inside other text. Nodes and outboxes share these rules.</summary>
internal static class AddressMentions
{
    /// <summary>Whether the text has the complete address, and not just a longer address that includes it.</summary>
    public static bool IsIn(string text, string address)
    {
        text = AddressSpelling.Normalize(text);
        address = AddressSpelling.Normalize(address);
        for (var at = 0; (at = text.IndexOf(address, at, StringComparison.OrdinalIgnoreCase)) >= 0; at++)
        {
            if (!ContinuesName(text.AsSpan(0, at), address[0]) && !ContinuesDomain(text.AsSpan(at + address.Length), address[^1]))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Lists the strings and property names in a payload's <c>data</c> that have an at sign.</summary>
    /// <param name="reader">A reader at the start of the payload's object. Strings before a syntax error count.</param>
    public static List<string> ListTexts(Utf8JsonReader reader)
    {
        var texts = new List<string>();
        var isInData = false;
        try
        {
            while (reader.Read())
            {
                if (reader is { TokenType: JsonTokenType.PropertyName, CurrentDepth: 1 })
                {
                    isInData = Ascii.EqualsIgnoreCase(reader.GetString(), "data"u8);
                }
                else if (isInData && ReadText(reader) is { } text && text.Contains('@'))
                {
                    texts.Add(text);
                }
            }
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // An outbox also has malformed and truncated payloads.
        }

        return texts;
    }

    /// <summary>Like <see cref="ListTexts"/>, but skips most canonical payloads without parsing them.</summary>
    public static IReadOnlyList<string> ListTextsInCanonical(ReadOnlySpan<byte> payload)
    {
        var data = EventType.NameIn(payload).IsEmpty ? -1 : payload.IndexOf("\"data\":"u8);
        return data >= 0 && payload[data..].Contains((byte)'@') ? ListTexts(PayloadJson.Open(payload)) : [];
    }

    private static string? ReadText(Utf8JsonReader reader)
    {
        var isText = reader.TokenType is JsonTokenType.String or JsonTokenType.PropertyName;
        if (!isText || !(reader.ValueIsEscaped || reader.ValueSpan.Contains((byte)'@')))
        {
            return null;
        }

        try
        {
            return reader.GetString();
        }
        catch (InvalidOperationException)
        {
            // Half an emoji, or bytes that are not UTF-8. The rest of the string may still have the address.
            return Encoding.UTF8.GetString(reader.ValueSpan);
        }
    }

    /// <summary>An apostrophe belongs to the name in <c>o'brien@</c>, but not as a quotation mark.</summary>
    private static bool ContinuesName(ReadOnlySpan<char> before, char first) => before switch
    {
        // An escaped line break or tab, as in JSON inside a string.
        [.., '\\', 'n' or 'r' or 't'] => false,
        [.., var letter, '\''] => Joins(letter, first),
        [.., '.', '.'] => false,
        [.., var last] => Joins(last, first) || last is '.' or '-' or '_' or '+',
        [] => false,
    };

    private static bool ContinuesDomain(ReadOnlySpan<char> after, char last) =>
        (after is ['.', .. var label] ? label : after.TrimStart('-')) is [var next, ..] && Joins(next, last);

    /// <summary>Chinese, Japanese and Thai put no space between their letters and a Latin address.</summary>
    private static bool Joins(char neighbor, char edge) =>
        char.IsLetterOrDigit(neighbor) && (!IsCaseless(neighbor) || IsCaseless(edge));

    private static bool IsCaseless(char character) =>
        char.GetUnicodeCategory(character) is UnicodeCategory.OtherLetter or UnicodeCategory.ModifierLetter;
}
