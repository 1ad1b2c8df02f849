using System.Buffers;
using System.Buffers.Text;

namespace Webhook.Messages;

/// <summary>
/// Recognizes payloads that are valid and in canonical form already, in one pass over their bytes. Most are, since senders render
/// them so. It knows the simple cases only; <see cref="PayloadReader"/> reads all others.
/// </summary>
/// <remarks>Each method returns the length of the value at the start of the bytes, or 0 where it is not certain to be
/// canonical.</remarks>
internal static class CanonicalPayloadScanner
{
    /// <summary>The most fields of an object whose names are compared here, each with each.</summary>
    private const int FieldsAtMost = 16;

    /// <summary>The longest host name that is looked at here: no part of it can be too long then.</summary>
    private const int HostAtMost = 63;

    /// <summary>The longest decimal number that is looked at here: no digit of it can be lost.</summary>
    private const int DecimalAtMost = 16;

    /// <summary>The longest word for a missing value is "undefined", in its quotes.</summary>
    private const int WordAtMost = 11;

    private static readonly SearchValues<byte> OfPath = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~/?=&"u8);

    /// <summary>
    /// Whether <paramref name="payload"/> has no fault and <see cref="LessonPayload.Parse"/> would return it unchanged.
    /// </summary>
    public static bool IsCanonical(ReadOnlyMemory<byte> payload)
    {
        try
        {
            return payload.Length <= Limits.PayloadBytes
                && Fields(payload.Span, PayloadField.OfPayload) is > 0 and var length
                && length == payload.Length;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The reader says what is wrong.
            return false;
        }
    }

    /// <summary>Text that is not empty.</summary>
    public static int Text(ReadOnlySpan<byte> from) => TextOrEmpty(from) is > 2 and var length ? length : 0;

    /// <summary>Text without escapes in which nothing is to be escaped.</summary>
    public static int TextOrEmpty(ReadOnlySpan<byte> from)
    {
        if (from.IsEmpty || from[0] != (byte)'"' || from[1..].IndexOf((byte)'"') is not (>= 0 and var length))
        {
            return 0;
        }

        return PayloadJson.Writing.Encoder!.FindFirstCharacterToEncodeUtf8(from.Slice(1, length)) < 0 ? length + 2 : 0;
    }

    /// <summary>An object of texts, numbers, true, false and null, its names all different.</summary>
    public static int AnyObject(ReadOnlySpan<byte> from)
    {
        if (from.StartsWith("{}"u8))
        {
            return 2;
        }

        Span<Range> names = stackalloc Range[FieldsAtMost];
        var at = 0;
        for (var count = 0; count < FieldsAtMost && at < from.Length && from[at] == (count == 0 ? (byte)'{' : (byte)','); count++)
        {
            at++;
            var name = at..(at + TextOrEmpty(from[at..]));
            if (Holds(from, names[..count], from[name]))
            {
                return 0;
            }

            names[count] = name;
            at = name.End.Value;
            var length = at + 1 < from.Length && from[at] == (byte)':' ? Simple(from[(at + 1)..]) : 0;
            if (length == 0)
            {
                return 0;
            }

            at += 1 + length;
        }

        return at > 0 && at < from.Length && from[at] == (byte)'}' ? at + 1 : 0;
    }

    /// <summary>A date in UTC, a fraction of a second without zeros at its end.</summary>
    public static int Date(ReadOnlySpan<byte> from)
    {
        // yyyy-MM-ddTHH:mm:ss in quotes; then a fraction's point, or Z.
        const int point = 20;
        var length = TextOrEmpty(from);
        if (length < point + 2 || from[11] != (byte)'T' || from[length - 2] != (byte)'Z' || !DateReader.IsYear(from.Slice(1, 4)))
        {
            return 0;
        }

        var fraction = length - 2 - point;
        var isOneForm = fraction == 0 || (fraction is >= 2 and <= 8 && from[point] == (byte)'.' && from[length - 3] != (byte)'0');
        return isOneForm && PayloadJson.Open(from[..length]).TryGetDateTimeOffset(out _) ? length : 0;
    }

    /// <summary>An http or https URL of a named host, without a port.</summary>
    public static int WebAddress(ReadOnlySpan<byte> from)
    {
        var length = TextOrEmpty(from);
        var scheme = from.StartsWith("\"https://"u8) ? 9 : from.StartsWith("\"http://"u8) ? 8 : 0;
        if (length == 0 || scheme == 0)
        {
            return 0;
        }

        var rest = from[scheme..(length - 1)];
        var host = rest.IndexOf((byte)'/') is >= 0 and var end ? end : rest.Length;
        return IsName(rest[..host]) && !rest[host..].ContainsAnyExcept(OfPath) ? length : 0;
    }

    /// <summary>A whole number from 0 to 100.</summary>
    public static int WholePercent(ReadOnlySpan<byte> from) =>
        Digits(from) is (> 0 and <= 3) and var length
        && Utf8Parser.TryParse(from[..length], out int number, out _)
        && number <= 100
            ? length
            : 0;

    /// <summary>A decimal number from 0 to 100.</summary>
    public static int Percent(ReadOnlySpan<byte> from) => Score(from, 100);

    /// <summary>A decimal number from 0 to 1.</summary>
    public static int Fraction(ReadOnlySpan<byte> from) => Score(from, 1);

    private static int Score(ReadOnlySpan<byte> from, decimal max)
    {
        var length = Number(from);
        return
            length is > 0 and <= DecimalAtMost
            && Utf8Parser.TryParse(from[..length], out decimal number, out var read)
            && read == length
            && from[0] != (byte)'-'
            && number <= max
            ? length
            : 0;
    }

    /// <summary>An object of <paramref name="fields"/>, in their order.</summary>
    private static int Fields(ReadOnlySpan<byte> from, PayloadField[] fields)
    {
        var at = 0;
        foreach (var field in fields)
        {
            if (!BeginsWith(from[at..], at == 0 ? (byte)'{' : (byte)',', field))
            {
                if (field.IsAlwaysSent)
                {
                    return 0;
                }

                continue;
            }

            at += 1 + field.Opening.Length;
            var length = at == from.Length ? 0 : field.Fields is { } inner ? Fields(from[at..], inner) : field.Scan!(from[at..]);
            if (length == 0 || (field.IfAbsent != IfAbsent.Refuse && SaysNothing(from.Slice(at, length))))
            {
                return 0;
            }

            at += length;
        }

        return at > 0 && at < from.Length && from[at] == (byte)'}' ? at + 1 : 0;
    }

    /// <summary>Whether a canonical value is a word for a missing one. An empty e-mail address is sent as it is.</summary>
    private static bool SaysNothing(ReadOnlySpan<byte> value) =>
        value.Length is > 2 and <= WordAtMost && value[0] == (byte)'"' && ValueTexts.SaysNothing(PayloadJson.Open(value));

    private static bool BeginsWith(ReadOnlySpan<byte> from, byte before, PayloadField field) =>
        !from.IsEmpty && from[0] == before && from[1..].StartsWith(field.Opening);

    private static int Simple(ReadOnlySpan<byte> from) => from[0] switch
    {
        (byte)'"' => TextOrEmpty(from),
        (byte)'t' => from.StartsWith("true"u8) ? 4 : 0,
        (byte)'f' => from.StartsWith("false"u8) ? 5 : 0,
        (byte)'n' => from.StartsWith("null"u8) ? 4 : 0,
        _ => Number(from),
    };

    /// <summary>A number without an exponent.</summary>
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

    /// <summary>Digits without a zero before others.</summary>
    private static int Digits(ReadOnlySpan<byte> from) =>
        CountOfDigits(from) is var count && count > 1 && from[0] == (byte)'0' ? 0 : count;

    private static int CountOfDigits(ReadOnlySpan<byte> from) =>
        from.IndexOfAnyExceptInRange((byte)'0', (byte)'9') is >= 0 and var end ? end : from.Length;

    /// <summary>Whether an object has <paramref name="name"/> already; an empty one counts as such.</summary>
    private static bool Holds(ReadOnlySpan<byte> from, ReadOnlySpan<Range> names, ReadOnlySpan<byte> name)
    {
        var holds = name.IsEmpty;
        foreach (var earlier in names)
        {
            holds |= from[earlier].SequenceEqual(name);
        }

        return holds;
    }

    /// <summary>Letters, digits and single hyphens in parts between dots, the first of them a letter.</summary>
    private static bool IsName(ReadOnlySpan<byte> host)
    {
        var before = (byte)'.';
        foreach (var character in host)
        {
            var isMark = character is (byte)'.' or (byte)'-';
            if (isMark ? before is (byte)'.' or (byte)'-' : !char.IsAsciiLetterOrDigit((char)character))
            {
                return false;
            }

            before = character;
        }

        return host.Length is > 0 and <= HostAtMost
            && char.IsAsciiLetter((char)host[0])
            && before is not ((byte)'.' or (byte)'-');
    }
}
