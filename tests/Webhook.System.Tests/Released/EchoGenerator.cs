using System.Net;
using System.Text;
using System.Text.Encodings.Web;
using Webhook.Domain;

namespace Webhook.Tests.Released;

/// <summary>Generates a subscription's secrets, and responses with whole, partial and encoded echoes of them.</summary>
internal sealed class EchoGenerator(Random random)
{
    private static readonly string[] Alphabets =
    [
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.",
        "0123456789abcdef",
        "ab1",
        "abcdefghij ",
        "aB3+/=&<>\"' %",
        "äÖßİıKſ日本語٣x1-",
    ];

    private static readonly string[] Words =
        ["production", "Authentication", "INTERNATIONAL", "unauthorized", "password", "is", "1", "Zugangsschlüssel", "😀"];

    private static readonly string[] Prefixes = ["", " ", "Bearer ", "Authorization: Bearer ", "SharedAccessSignature "];

    private static readonly string[] Separators =
    [
        "", "", " ", "-", "_", "\n", "\t \u00a0", ": ", "=", "\"", "<b>", "</P >", "<", ">", "&amp;", "&nbsp;", "<!--", "-->",
        "<style>", "</STYLE >", "<svg ", "</script>", "<title>", "<Title lang=en>", "</title\n>", "<title ", "<titles>",
        "<meta charset='latin1'>", "<meta ", "charset = utf-8", "<?xml encoding=\"cp1251\"?>", "\\u0041", "\\ud83d\\ude00",
    ];

    private readonly List<string> _secrets = [];

    public SubscriptionSettings NextSettings()
    {
        var headers = HeaderCollection.None;
        for (var count = random.Next(3); count > 0; count--)
        {
            headers = headers.With(Pick(["X-Api-Key", "X-Tenant", "Cookie"]), NextHeaderValue());
        }

        return new SubscriptionSettings(
            "https://example.com/hook", NextHeaderValue(), 1, NextSigningSecret(), NextSigningSecret(), DateTimeOffset.MaxValue)
        {
            Headers = headers,
        };
    }

    public string NextResponse()
    {
        var text = new StringBuilder(Pick(["", "{\"error\":\"", "<html>", "<fault>"]));
        for (var parts = random.Next(1, 7); parts > 0; parts--)
        {
            text.AppendJoin("", random.GetItems(Separators, random.Next(4)));
            text.Append(random.Next(2) == 0 ? NextText() : NextEcho());
        }

        return text.ToString();
    }

    private Secret? NextSigningSecret() =>
        random.Next(2) == 0 ? null : Remember($"whsec_{ToBase64(random.GetString(Alphabets[0], 32))}");

    private Secret NextHeaderValue()
    {
        var value = NextText();
        if (_secrets.Count > 0 && random.Next(3) == 0)
        {
            // A fragment can be an ordinary word in one secret, and sensitive in another.
            value += Pick([.. _secrets]);
        }

        _secrets.Add(value);
        return Remember(random.Next(6) == 0 ? $"Basic {ToBase64($"user:{value}")}" : Pick(Prefixes) + value);
    }

    private string NextText() => random.Next(3) == 0
        ? string.Join(Pick(["", " ", "-", "7"]), random.GetItems(Words, random.Next(1, 4)))
        : random.GetString(Pick(Alphabets), random.Next(1, Pick([6, 16, 50, 50, 400])));

    private string NextEcho()
    {
        var echo = Encode(Pick([.. _secrets]));
        var start = random.Next(echo.Length);
        return random.Next(6) switch
        {
            0 => echo,
            1 => echo[..Math.Min(echo.Length, random.Next(20))],
            2 => echo[Math.Max(0, echo.Length - random.Next(12))..],
            3 => echo.Insert(start, Pick(Separators)),
            _ => echo[start..Math.Min(echo.Length, start + random.Next(6, 14))],
        };
    }

    private string Encode(string secret) => random.Next(9) switch
    {
        0 => Uri.EscapeDataString(secret),
        1 => JavaScriptEncoder.Default.Encode(secret),
        2 => WebUtility.HtmlEncode(secret),
        3 => Convert.ToHexStringLower(Encoding.UTF8.GetBytes(secret)),
        4 => ToBase64(new string('x', random.Next(3)) + secret + new string('y', random.Next(3))),
        5 => secret.ToUpperInvariant(),
        _ => secret,
    };

    private Secret Remember(string secret)
    {
        _secrets.Add(secret);
        return new Secret(secret);
    }

    private T Pick<T>(T[] items) => items[random.Next(items.Length)];

    private static string ToBase64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
}
