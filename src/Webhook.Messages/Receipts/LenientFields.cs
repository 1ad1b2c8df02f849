using System.Text;
using System.Text.Json;

namespace Webhook.Messages;

/// <summary>
/// Reads as much as an invalid payload allows: names match in any case, and values before a syntax error count.
/// </summary>
internal static class LenientFields
{
    private static readonly JsonReaderOptions Lenient = new()
    {
        AllowTrailingCommas = true,
        CommentHandling = JsonCommentHandling.Skip,
        MaxDepth = int.MaxValue,
    };

    /// <summary>Reads two strings or numbers of the top-level object <paramref name="parent"/>; null where that fails.</summary>
    public static (string? First, string? Second) Read(
        ReadOnlyMemory<byte> payload, ReadOnlySpan<byte> parent, ReadOnlySpan<byte> firstName, ReadOnlySpan<byte> secondName,
        int maxBytes = LessonPayload.MaxJsonBytes)
    {
        string? first = null, second = null;
        try
        {
            payload = payload[..Math.Min(payload.Length, maxBytes)];
            var json = PayloadText.TryDecode(payload, out var decoded) is null ? decoded : payload;
            var reader = new Utf8JsonReader(json.Span, Lenient);
            if (reader.Read() && reader.TokenType == JsonTokenType.String)
            {
                // The JSON was encoded twice.
                reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(reader.GetString()!), Lenient);
            }

            var isInParent = false;
            while ((first is null || second is null) && reader.Read())
            {
                if (reader.TokenType != JsonTokenType.PropertyName)
                {
                    continue;
                }

                var name = reader.ValueIsEscaped ? Encoding.UTF8.GetBytes(reader.GetString()!) : reader.ValueSpan;
                if (reader.CurrentDepth == 1)
                {
                    isInParent = Ascii.EqualsIgnoreCase(name, parent);
                }
                else if (reader.CurrentDepth == 2 && isInParent)
                {
                    first ??= Ascii.EqualsIgnoreCase(name, firstName) ? ReadValue(reader) : null;
                    second ??= Ascii.EqualsIgnoreCase(name, secondName) ? ReadValue(reader) : null;
                }
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The rejection must be recorded whatever the payload contains.
        }

        return (first, second);
    }

    /// <summary>Reads ahead on a copy of the reader.</summary>
    private static string? ReadValue(Utf8JsonReader reader) =>
        !reader.Read() ? null
        : reader.TokenType == JsonTokenType.String ? reader.GetString()
        : reader.TokenType == JsonTokenType.Number ? Encoding.UTF8.GetString(PayloadRules.WithoutZeroFraction(reader.ValueSpan))
        : null;
}
