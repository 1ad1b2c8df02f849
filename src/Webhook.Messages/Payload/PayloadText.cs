using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;

namespace Webhook.Messages;

/// <summary>
/// Converts strings and payloads to valid UTF-8. Partial characters, as left by truncating a string, become U+FFFD.
/// </summary>
internal static partial class PayloadText
{
    private static ReadOnlySpan<byte> ByteOrderMark => [0xEF, 0xBB, 0xBF];

    /// <summary>Replaces unpaired surrogates with U+FFFD.</summary>
    public static string Valid(string text) =>
        text.AsSpan().ContainsAnyInRange('\uD800', '\uDFFF') ? Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) : text;

    /// <summary>Decodes JSON from UTF-8 or UTF-16, and replaces NaN with null.</summary>
    /// <param name="bytes">The payload as it was received.</param>
    /// <param name="json">The payload in UTF-8, without a byte order mark.</param>
    /// <returns>An error message, or null on success.</returns>
    public static string? TryDecode(ReadOnlyMemory<byte> bytes, out ReadOnlyMemory<byte> json)
    {
        var fault = TryDecodeKeepingNaN(bytes, out json);
        json = WithoutNaN(json);
        return fault;
    }

    /// <summary>Like <see cref="TryDecode"/>, for text whose payloads have not been validated yet.</summary>
    public static string? TryDecodeKeepingNaN(ReadOnlyMemory<byte> bytes, out ReadOnlyMemory<byte> json)
    {
        // JSON starts with an ASCII character, so a zero in the first two bytes indicates UTF-16.
        json = bytes.Span switch
        {
            [0xFF, 0xFE, ..] or [not 0, 0, ..] => FromUtf16(Encoding.Unicode, bytes.Span),
            [0xFE, 0xFF, ..] or [0, not 0, ..] => FromUtf16(Encoding.BigEndianUnicode, bytes.Span),
            _ => bytes,
        };
        if (json.Span.StartsWith(ByteOrderMark))
        {
            json = json[ByteOrderMark.Length..];
        }

        if (!Utf8.IsValid(json.Span) && TryRepairUtf8(json.Span, out json) is { } fault)
        {
            return fault;
        }

        json = WithValidEscapes(json);
        return null;
    }

    /// <summary>Replaces NaN with null. Python and other languages write NaN for a missing number.</summary>
    public static ReadOnlyMemory<byte> WithoutNaN(ReadOnlyMemory<byte> json) => ReplaceLiteral(json, "NaN", "null");

    /// <summary>Replaces NaN with valid JSON of the same length, so that a parser's positions apply to the original.</summary>
    public static ReadOnlyMemory<byte> MaskNaN(ReadOnlyMemory<byte> json) => ReplaceLiteral(json, "NaN", "[ ]");

    /// <summary>Lets a parser read on after an infinite number. The result must never be delivered.</summary>
    public static ReadOnlyMemory<byte> MaskInfinity(ReadOnlyMemory<byte> json) => ReplaceLiteral(json, "Infinity", "1e999999");

    private static byte[] FromUtf16(Encoding encoding, ReadOnlySpan<byte> bytes) =>
        Encoding.UTF8.GetBytes(encoding.GetString(bytes));

    /// <summary>
    /// Replaces truncated UTF-8 sequences. A single invalid byte is an error instead: it indicates another encoding, and
    /// replacing it would corrupt every accented letter.
    /// </summary>
    private static string? TryRepairUtf8(ReadOnlySpan<byte> bytes, out ReadOnlyMemory<byte> json)
    {
        json = default;
        var text = new StringBuilder(bytes.Length);
        for (var at = 0; at < bytes.Length;)
        {
            var isValid = Rune.DecodeFromUtf8(bytes[at..], out var character, out var length) == OperationStatus.Done;
            if (bytes[at..] is [0xED, >= 0xA0 and <= 0xBF and var middle, >= 0x80 and <= 0xBF and var last, ..])
            {
                // A surrogate encoded on its own (CESU-8), as some older encoders do. Adjacent halves recombine into one
                // character.
                text.Append((char)(0xD000 | ((middle & 0x3F) << 6) | (last & 0x3F)));
                length = 3;
            }
            else if (isValid || length > 1)
            {
                text.Append(character);
            }
            else
            {
                return bytes[..at] is [0x1F] && bytes[at] == 0x8B
                    ? "The payload is compressed with gzip. Send it uncompressed."
                    : $"Byte {at + 1} (0x{bytes[at]:X2}) is not UTF-8; the payload may be in Windows-1252 or another encoding. "
                        + "Encode it as UTF-8.";
            }

            at += length;
        }

        json = Encoding.UTF8.GetBytes(text.ToString());
        return null;
    }

    /// <summary>Replaces escapes of unpaired surrogates, such as a lone <c>\ud83d</c>.</summary>
    private static ReadOnlyMemory<byte> WithValidEscapes(ReadOnlyMemory<byte> json)
    {
        byte[]? changed = null;
        var bytes = json.Span;
        for (var at = 0; bytes[at..].IndexOf((byte)'\\') is >= 0 and var next;)
        {
            at += next;
            var unit = Escaped(bytes[at..]);
            if (char.IsHighSurrogate(unit) && char.IsLowSurrogate(Escaped(bytes[(at + 6)..])))
            {
                at += 12;
            }
            else if (char.IsSurrogate(unit))
            {
                changed ??= json.ToArray();
                "fffd"u8.CopyTo(changed.AsSpan(at + 2));
                at += 6;
            }
            else
            {
                at = Math.Min(at + 2, bytes.Length);
            }
        }

        return changed ?? json;
    }

    private static ReadOnlyMemory<byte> ReplaceLiteral(ReadOnlyMemory<byte> json, string literal, string replacement)
    {
        Span<byte> bytes = stackalloc byte[literal.Length];
        Encoding.ASCII.GetBytes(literal, bytes);
        return json.Span.IndexOf(bytes) < 0 ? json : Replace(Encoding.UTF8.GetString(json.Span), literal, replacement);

        static byte[] Replace(string text, string literal, string replacement) =>
            Encoding.UTF8.GetBytes(StringOrLiteral().Replace(text, match => match.Value == literal ? replacement : match.Value));
    }

    [GeneratedRegex(@"""(?>(?:[^""\\]+|\\.)*)""?|\b(?:NaN|Infinity)\b", RegexOptions.Singleline)]
    private static partial Regex StringOrLiteral();

    /// <summary>
    /// Returns the UTF-16 code unit of the escape at the start of <paramref name="json"/>, or zero if there is no such escape.
    /// </summary>
    private static char Escaped(ReadOnlySpan<byte> json) =>
        json is [(byte)'\\', (byte)'u', _, _, _, _, ..]
        && Utf8Parser.TryParse(json.Slice(2, 4), out ushort unit, out var read, 'x')
        && read == 4
            ? (char)unit
            : '\0';
}
