using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Webhook.Delivery;

/// <summary>
/// The body of a POST in ASCII. Many receivers read a body without a charset as ISO-8859-1, and would then find its signature
/// wrong.
/// </summary>
internal static class PostBody
{
    /// <summary>A body that is longer in ASCII is sent as UTF-8.</summary>
    private const int AsciiBytesAtMost = 64 * 1024;

    /// <summary>What is sent of <paramref name="json"/>: other characters, which stand in texts only, as escapes.</summary>
    public static ReadOnlyMemory<byte> Of(ReadOnlyMemory<byte> json)
    {
        if (Ascii.IsValid(json.Span))
        {
            return json;
        }

        var ascii = new ArrayBufferWriter<byte>(2 * json.Length);
        Span<char> units = stackalloc char[2];
        for (var rest = json.Span; !rest.IsEmpty && ascii.WrittenCount <= AsciiBytesAtMost;)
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

        return ascii.WrittenCount <= AsciiBytesAtMost ? ascii.WrittenMemory : json;
    }

    /// <summary>The <c>Content-Type</c> of what <see cref="Of"/> gives.</summary>
    public static string TypeOf(ReadOnlySpan<byte> body) =>
        Ascii.IsValid(body) ? "application/json" : "application/json; charset=utf-8";
}
