using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Webhook.Delivery;

/// <summary>
/// Encodes request bodies as ASCII. Many receivers decode a body without a charset as ISO-8859-1, which would break signature
/// verification.
/// </summary>
internal static class PostBody
{
    /// <summary>A body that would exceed this size in ASCII is sent as UTF-8 instead.</summary>
    private const int MaxAsciiBytes = 64 * 1024;

    /// <summary>
    /// Escapes the non-ASCII characters in <paramref name="json"/>. This is safe because they occur only in strings.
    /// </summary>
    public static ReadOnlyMemory<byte> Encode(ReadOnlyMemory<byte> json)
    {
        if (Ascii.IsValid(json.Span))
        {
            return json;
        }

        var ascii = new ArrayBufferWriter<byte>(2 * json.Length);
        Span<char> units = stackalloc char[2];
        for (var rest = json.Span; !rest.IsEmpty && ascii.WrittenCount <= MaxAsciiBytes;)
        {
            var plain = rest.IndexOfAnyInRange((byte)0x80, (byte)0xff);
            ascii.Write(rest[..(plain < 0 ? rest.Length : plain)]);
            rest = plain < 0 ? default : rest[plain..];
            if (!rest.IsEmpty)
            {
                Rune.DecodeFromUtf8(rest, out var rune, out var length);
                rest = rest[length..];
                foreach (var unit in units[..rune.EncodeToUtf16(units)])
                {
                    Utf8.TryWrite(ascii.GetSpan(6), CultureInfo.InvariantCulture, $"\\u{(int)unit:x4}", out var written);
                    ascii.Advance(written);
                }
            }
        }

        return ascii.WrittenCount <= MaxAsciiBytes ? ascii.WrittenMemory : json;
    }

    /// <summary>The <c>Content-Type</c> for an encoded body.</summary>
    public static string TypeOf(ReadOnlySpan<byte> body) =>
        Ascii.IsValid(body) ? "application/json" : "application/json; charset=utf-8";
}
