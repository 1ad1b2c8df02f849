using System.Buffers;
using System.Buffers.Text;
using System.Text;

namespace Webhook.Messages;

/// <summary>
/// A single-pass fast path that recognizes payloads that are already valid and canonical. Most are, because senders render them
/// that way. It handles only simple cases and leaves the rest to <see cref="PayloadReader"/>. A typical payload takes 0.6 µs
/// here, against about 6 µs in the full reader.
/// </summary>
/// <remarks>
/// Each scan method returns the length of the value at the start of its input, or 0 if the value might not be canonical.
/// </remarks>
internal static class CanonicalPayloadScanner
{
    /// <summary>Limits the quadratic search for duplicate property names.</summary>
    private const int MaxFields = 16;

    /// <summary>Well below the reader's limit on nesting.</summary>
    private const int MaxDepth = 8;

    /// <summary>Up to this length, no label of a host name can exceed the DNS limit.</summary>
    private const int MaxHostLength = 63;

    /// <summary>Up to this length, a number parses as a decimal without losing digits.</summary>
    private const int MaxDecimalLength = 16;

    /// <summary>The length of the longest placeholder for a missing value: "undefined", including its quotes.</summary>
    private const int MaxPlaceholderLength = 11;

    private static readonly SearchValues<byte> PathCharacters = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~/?=&"u8);

    /// <summary>
    /// Whether <paramref name="payload"/> is valid and <see cref="LessonPayload.Parse"/> would return it unchanged.
    /// </summary>
    public static bool IsCanonical(ReadOnlyMemory<byte> payload)
    {
        try
        {
            var root = EventType.NameIn(payload.Span).IsEmpty ? PayloadField.Root : PayloadField.TypedRoot;
            return payload.Length <= Limits.PayloadBytes
                && Fields(payload.Span, root) is > 0 and var length
                && length == payload.Length;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // Fall back to PayloadReader, which reports the error.
            return false;
        }
    }

    /// <summary>Scans a non-empty string.</summary>
    public static int Text(ReadOnlySpan<byte> from) => TextOrEmpty(from) is > 2 and var length ? length : 0;

    /// <summary>Scans a string that neither contains nor needs escapes.</summary>
    public static int TextOrEmpty(ReadOnlySpan<byte> from)
    {
        if (from.IsEmpty || from[0] != (byte)'"' || from[1..].IndexOf((byte)'"') is not (>= 0 and var length))
        {
            return 0;
        }

        return PayloadJson.WriterOptions.Encoder!.FindFirstCharacterToEncodeUtf8(from.Slice(1, length)) < 0 ? length + 2 : 0;
    }

    /// <summary>Scans an object with unique property names.</summary>
    public static int AnyObject(ReadOnlySpan<byte> from) => Properties(from, depth: 1);

    /// <summary>Scans an object that has no property <c>user</c>.</summary>
    public static int Data(ReadOnlySpan<byte> from) => Properties(from, depth: 1, forbidden: "\"user\""u8);

    /// <summary>Scans the name of any type but that of lessons.</summary>
    public static int TypeName(ReadOnlySpan<byte> from)
    {
        var length = Text(from);
        Span<char> name = stackalloc char[EventType.MaxLength];
        if (length == 0 || !Encoding.UTF8.TryGetChars(from[1..(length - 1)], name, out var count))
        {
            return 0;
        }

        return EventType.IsValid(name[..count]) && name[..count] is not EventType.Lesson ? length : 0;
    }

    /// <summary>Scans a UTC timestamp whose fractional seconds have no trailing zeros.</summary>
    public static int Date(ReadOnlySpan<byte> from)
    {
        // The index after the opening quote and yyyy-MM-ddTHH:mm:ss, where a decimal point or Z follows.
        const int point = 20;
        var length = TextOrEmpty(from);
        if (length < point + 2 || from[11] != (byte)'T' || from[length - 2] != (byte)'Z' || !DateReader.IsYear(from.Slice(1, 4)))
        {
            return 0;
        }

        var fraction = length - 2 - point;
        var isMinimal = fraction == 0 || (fraction is >= 2 and <= 8 && from[point] == (byte)'.' && from[length - 3] != (byte)'0');
        // The JSON reader accepts 24:00:00, whose canonical form is the start of the next day.
        var isEndOfDay = from[12..].StartsWith("24"u8);
        return isMinimal && !isEndOfDay && PayloadJson.Open(from[..length]).TryGetDateTimeOffset(out _) ? length : 0;
    }

    /// <summary>Scans an http or https URL with a DNS name and no port.</summary>
    public static int Url(ReadOnlySpan<byte> from)
    {
        var length = TextOrEmpty(from);
        var scheme = from.StartsWith("\"https://"u8) ? 9 : from.StartsWith("\"http://"u8) ? 8 : 0;
        if (length == 0 || scheme == 0)
        {
            return 0;
        }

        var rest = from[scheme..(length - 1)];
        var host = rest.IndexOf((byte)'/') is >= 0 and var end ? end : rest.Length;
        return IsDnsName(rest[..host]) && !rest[host..].ContainsAnyExcept(PathCharacters) ? length : 0;
    }

    /// <summary>Scans an integer from 0 to 100.</summary>
    public static int IntegerPercent(ReadOnlySpan<byte> from) =>
        Digits(from) is (> 0 and <= 3) and var length
        && Utf8Parser.TryParse(from[..length], out int number, out _)
        && number <= 100
            ? length
            : 0;

    /// <summary>Scans a decimal from 0 to 100.</summary>
    public static int Percent(ReadOnlySpan<byte> from) => Score(from, 100);

    /// <summary>Scans a decimal from 0 to 1.</summary>
    public static int Fraction(ReadOnlySpan<byte> from) => Score(from, 1);

    private static int Score(ReadOnlySpan<byte> from, decimal max)
    {
        var length = Number(from);
        return
            length is > 0 and <= MaxDecimalLength
            && Utf8Parser.TryParse(from[..length], out decimal number, out var read)
            && read == length
            && from[0] != (byte)'-'
            && number <= max
            ? length
            : 0;
    }

    /// <summary>Scans an object whose properties are <paramref name="fields"/>, in that order.</summary>
    private static int Fields(ReadOnlySpan<byte> from, PayloadField[] fields)
    {
        var at = 0;
        foreach (var field in fields)
        {
            if (!StartsWithField(from[at..], at == 0 ? (byte)'{' : (byte)',', field))
            {
                if (field.IsAlwaysSent)
                {
                    return 0;
                }

                continue;
            }

            at += 1 + field.Prefix.Length;
            var length = at == from.Length ? 0 : field.Fields is { } inner ? Fields(from[at..], inner) : field.Scan!(from[at..]);
            if (length == 0 || (field.IfAbsent != IfAbsent.Reject && IsPlaceholder(from.Slice(at, length))))
            {
                return 0;
            }

            at += length;
        }

        return at > 0 && at < from.Length && from[at] == (byte)'}' ? at + 1 : 0;
    }

    /// <summary>
    /// Whether a value is a placeholder such as "N/A". An empty string is not: it is the canonical missing email address.
    /// </summary>
    private static bool IsPlaceholder(ReadOnlySpan<byte> value) =>
        value.Length is > 2 and <= MaxPlaceholderLength
        && value[0] == (byte)'"'
        && ValueTexts.IsPlaceholder(PayloadJson.Open(value));

    private static bool StartsWithField(ReadOnlySpan<byte> from, byte before, PayloadField field) =>
        !from.IsEmpty && from[0] == before && from[1..].StartsWith(field.Prefix);

    private static int Properties(ReadOnlySpan<byte> from, int depth, ReadOnlySpan<byte> forbidden = default)
    {
        if (from.StartsWith("{}"u8))
        {
            return 2;
        }

        Span<Range> names = stackalloc Range[MaxFields];
        var at = 0;
        for (var count = 0; count < MaxFields && at < from.Length && from[at] == (count == 0 ? (byte)'{' : (byte)','); count++)
        {
            at++;
            var name = at..(at + TextOrEmpty(from[at..]));
            if (IsDuplicate(from, names[..count], from[name]) || Ascii.EqualsIgnoreCase(from[name], forbidden))
            {
                return 0;
            }

            names[count] = name;
            at = name.End.Value;
            var length = at + 1 < from.Length && from[at] == (byte)':' ? Value(from[(at + 1)..], depth) : 0;
            if (length == 0)
            {
                return 0;
            }

            at += 1 + length;
        }

        return at > 0 && at < from.Length && from[at] == (byte)'}' ? at + 1 : 0;
    }

    private static int Items(ReadOnlySpan<byte> from, int depth)
    {
        if (from.StartsWith("[]"u8))
        {
            return 2;
        }

        var at = 0;
        while (at + 1 < from.Length && from[at] == (at == 0 ? (byte)'[' : (byte)','))
        {
            var length = Value(from[(at + 1)..], depth);
            if (length == 0)
            {
                return 0;
            }

            at += 1 + length;
        }

        return at > 0 && at < from.Length && from[at] == (byte)']' ? at + 1 : 0;
    }

    private static int Value(ReadOnlySpan<byte> from, int depth) => from[0] switch
    {
        (byte)'{' => depth < MaxDepth ? Properties(from, depth + 1) : 0,
        (byte)'[' => depth < MaxDepth ? Items(from, depth + 1) : 0,
        (byte)'"' => TextOrEmpty(from),
        (byte)'t' => from.StartsWith("true"u8) ? 4 : 0,
        (byte)'f' => from.StartsWith("false"u8) ? 5 : 0,
        (byte)'n' => from.StartsWith("null"u8) ? 4 : 0,
        _ => Number(from),
    };

    /// <summary>Scans a number without an exponent.</summary>
    private static int Number(ReadOnlySpan<byte> from)
    {
        var at = from[0] == (byte)'-' ? 1 : 0;
        var whole = Digits(from[at..]);
        at += whole;
        if (whole == 0 || at == from.Length || from[at] != (byte)'.')
        {
            return whole == 0 ? 0 : at;
        }

        var fraction = CountOfDigits(from[(at + 1)..]);
        return fraction == 0 ? 0 : at + 1 + fraction;
    }

    /// <summary>Scans digits without a leading zero.</summary>
    private static int Digits(ReadOnlySpan<byte> from) =>
        CountOfDigits(from) is var count && count > 1 && from[0] == (byte)'0' ? 0 : count;

    private static int CountOfDigits(ReadOnlySpan<byte> from) =>
        from.IndexOfAnyExceptInRange((byte)'0', (byte)'9') is >= 0 and var end ? end : from.Length;

    /// <summary>Whether <paramref name="name"/> is a duplicate, or could not be scanned.</summary>
    private static bool IsDuplicate(ReadOnlySpan<byte> from, ReadOnlySpan<Range> names, ReadOnlySpan<byte> name)
    {
        var isDuplicate = name.IsEmpty;
        foreach (var earlier in names)
        {
            isDuplicate |= from[earlier].SequenceEqual(name);
        }

        return isDuplicate;
    }

    /// <summary>
    /// Whether the host starts with a letter and consists of letters and digits separated by single dots or hyphens.
    /// </summary>
    private static bool IsDnsName(ReadOnlySpan<byte> host)
    {
        var before = (byte)'.';
        foreach (var character in host)
        {
            var isSeparator = character is (byte)'.' or (byte)'-';
            if (isSeparator ? before is (byte)'.' or (byte)'-' : !char.IsAsciiLetterOrDigit((char)character))
            {
                return false;
            }

            before = character;
        }

        return host.Length is > 0 and <= MaxHostLength
            && char.IsAsciiLetter((char)host[0])
            && before is not ((byte)'.' or (byte)'-');
    }
}
