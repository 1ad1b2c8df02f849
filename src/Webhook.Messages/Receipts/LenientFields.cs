using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Webhook.Messages;

/// <summary>
/// Reads as much as an invalid payload allows: names match in any case, and values before a syntax error count.
/// </summary>
internal static partial class LenientFields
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
            var reader = Open(payload[..Math.Min(payload.Length, maxBytes)]);
            var isInParent = false;
            while ((first is null || second is null) && reader.Read())
            {
                if (reader.TokenType != JsonTokenType.PropertyName)
                {
                    continue;
                }

                var name = NameAt(reader);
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

    /// <summary>
    /// Reads the top-level <c>type</c>. Null if the payload counts as a lesson. Empty if it looks like a typed event, but has no
    /// readable type.
    /// </summary>
    public static string? ReadType(ReadOnlyMemory<byte> payload)
    {
        string? type = null;
        var (hasLesson, hasCompletion, hasTimestamp, hasData) = (false, false, false, false);
        try
        {
            // Read all of an oversized payload, because sorted keys put the type after the data.
            var reader = Open(payload);
            while (reader.Read())
            {
                if (reader is not { TokenType: JsonTokenType.PropertyName, CurrentDepth: 1 })
                {
                    continue;
                }

                var name = NameAt(reader);
                hasLesson |= Ascii.EqualsIgnoreCase(name, "lesson"u8);
                hasCompletion |= Ascii.EqualsIgnoreCase(name, "completed_at"u8) || Ascii.EqualsIgnoreCase(name, "completedAt"u8);
                hasTimestamp |= Ascii.EqualsIgnoreCase(name, "timestamp"u8);
                hasData |= Ascii.EqualsIgnoreCase(name, "data"u8);
                type ??= Ascii.EqualsIgnoreCase(name, "type"u8) ? ReadValue(reader) : null;
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The payload is malformed, or was cut off at the size limit. A type before that still counts.
        }

        if (type is null)
        {
            return (hasTimestamp || hasData) && !hasLesson && !HasLessonField(payload) ? "" : null;
        }

        // An event such as lesson.started may put its lesson at the top level, but it has a timestamp instead of a completion.
        return hasLesson && (hasCompletion || !hasTimestamp) ? null : type;
    }

    /// <summary>Searches the text, so that a field also counts after a syntax error, and inside a string of JSON.</summary>
    private static bool HasLessonField(ReadOnlyMemory<byte> payload) =>
        LessonField().IsMatch(Encoding.UTF8.GetString(Decode(payload).Span));

    [GeneratedRegex(@"""(?:lesson|completed_?at)\\*""\s*:", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex LessonField();

    private static ReadOnlyMemory<byte> Decode(ReadOnlyMemory<byte> payload) =>
        PayloadText.TryDecode(payload, out var decoded) is null ? PayloadText.MaskInfinity(decoded) : payload;

    /// <inheritdoc cref="AddressMentions.ListTexts" path="/summary"/>
    public static List<string> ReadDataTexts(ReadOnlyMemory<byte> payload)
    {
        try
        {
            return AddressMentions.ListTexts(Open(payload));
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return [];
        }
    }

    private static Utf8JsonReader Open(ReadOnlyMemory<byte> payload)
    {
        var reader = new Utf8JsonReader(Decode(payload).Span, Lenient);
        var isEncodedTwice = reader.Read() && reader.TokenType == JsonTokenType.String;
        return isEncodedTwice ? new Utf8JsonReader(Encoding.UTF8.GetBytes(reader.GetString()!), Lenient) : reader;
    }

    private static ReadOnlySpan<byte> NameAt(Utf8JsonReader reader) =>
        reader.ValueIsEscaped ? Encoding.UTF8.GetBytes(reader.GetString()!) : reader.ValueSpan;

    /// <summary>Reads ahead on a copy of the reader.</summary>
    private static string? ReadValue(Utf8JsonReader reader) =>
        !reader.Read() ? null
        : reader.TokenType == JsonTokenType.String ? reader.GetString()
        : reader.TokenType == JsonTokenType.Number ? Encoding.UTF8.GetString(PayloadRules.WithoutZeroFraction(reader.ValueSpan))
        : null;
}
