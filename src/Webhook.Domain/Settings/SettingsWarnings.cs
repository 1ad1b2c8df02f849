using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Webhook.Domain.Commands;

namespace Webhook.Domain;

/// <summary>
/// What came along, or was lost, when a value was copied. Such a value can hardly work, but it could be right, so it is sent as
/// it is written. The first rule that fits counts. A warning never repeats the value.
/// </summary>
public static class SettingsWarnings
{
    private const string HoldsPlaceholder = "holds a placeholder, such as <token>. Put the real value there.";
    private const string HoldsNothing =
        "holds “undefined” or the like, which a program wrote where it had no value. Put the real value there.";

    private const string IsCut = "was copied where it is cut short or hidden. Copy the whole value.";
    private const string HoldsDash = "holds a dash, which word processors write for a hyphen. Write “-”.";

    /// <summary>A token that ends sooner leaves no time to replace it.</summary>
    private static readonly TimeSpan ShortLife = TimeSpan.FromDays(30);

    private static readonly (Regex Sign, string Warning)[] InUrls =
    [
        (Sign("[,;|]https?://"), "holds two URLs. Enter one; another subscription can have the other."),
        (Sign("&(amp|lt|gt|quot|#[0-9]+|#x[0-9a-f]+);"),
            "holds characters as they stand in the source of a web page. Write & instead of &amp;."),
        (Sign(@"\\"),
            "holds a backslash, as in JSON and source code. Write & instead of \\u0026, and / instead of \\/."),
        (Sign("_x[0-9a-f]{4}_"), "holds a line break as PowerShell and Excel write it. Remove _x000D_ and the like."),
        (Sign("(%0d|%0a|%09|%20|%c2%a0)$|%e2%80%8b|%ef%bb%bf"),
            "holds a space, a line break or an invisible character, which was copied too. Remove %20, %0A or the like."),
        (Sign("=3D.*=3D"), "holds “=3D”, as in the source of a mail. Write = instead."),
        (Sign(@"[/=](undefined|null|\[object Object\])([/&]|$)"), HoldsNothing),
        (Sign(@"…|\.{3}$|\*{3}|•"), IsCut),
        (Sign(Placeholder), HoldsPlaceholder),
        (Sign("/webhook-test/"),
            "is n8n's address for tests, which takes one request after a click in the editor. Enter the production URL; it has "
                + "/webhook/ there."),
        (Sign(@"^https://script\.google\.com/.*/dev$"),
            "is Google's address for tests, which only editors of the script can open. Enter the URL of a deployment; it ends "
                + "with /exec."),
        (Sign(@"^https://([^/]*\.safelinks\.protection\.outlook\.com|urldefense(\.proofpoint)?\.com|www\.google\.[a-z.]+/url)\b"),
            "is a link that a mail program put around the real one. Copy the real one."),
        (Sign(@"^https://(zapier\.com|make\.powerautomate\.com|(eu|us)[0-9]\.make\.com|docs\.google\.com)/"),
            "is the address of a page for people. Copy the webhook's URL that this page shows."),
        (Sign(@"^https://[^/]*(\.logic\.azure\.com|\.powerplatform\.com)[:/].*/invoke(?!.*[?&]sig=)"),
            "lacks its end with “sig=”. Copy it whole; in a terminal, put it in quotes."),
        (Sign("%25[0-9a-f]{2}"), "is encoded twice. Write %2F instead of %252F."),
        (Sign("[–—]"), HoldsDash),
        (Sign("""[.,;"'”’»]$|^[^(]*\)$"""), "ends with a sign that belongs to the text around it. Remove that sign."),
    ];

    private static readonly (Regex Sign, string Warning)[] InHeaders =
    [
        (Sign("""^(["'`]).*\1$|^“.*”$|^‘.*’$"""),
            "stands in quotes, which are sent as part of it. Remove them unless the endpoint expects them."),
        (Sign(@"^(-H\W+)?\W*Authorization\W*[:=]"),
            "begins with the header's name, which is sent as part of it. Remove \"Authorization:\" unless the endpoint expects "
                + "it."),
        (Sign("whsec_"), "holds a signing secret, which is never sent. Enter it as signing secret instead."),
        (Sign("^(Basic|Bearer|Token) *:"), "has a colon after its first word. Write a space instead."),
        (Sign("^(Basic|Bearer|Token)$"), "is incomplete. Write the token behind it."),
        (Sign("^[a-z]+  "), "has two spaces after its first word, and many programs take one. Remove the other."),
        (Sign(@"(^| )(undefined|null|\[object Object\])$"), HoldsNothing),
        (Sign(@"^([a-z]+) +\1 "), "begins with the same word twice. Write it once."),
        (Sign(Placeholder), HoldsPlaceholder),
        (Sign(@"…|\.{3}$|\*{3}|•"), IsCut),
        (Sign("""^[a-z]+ +(["']).*\1$"""), "has quotes around its second part, which are sent too. Remove them."),
        (Sign("[–—]"), HoldsDash),
    ];

    /// <summary>What documents write where the reader has a value of their own.</summary>
    private const string Placeholder =
        @"<[^<>]*>|%3C[^/]*%3E|\{\{?[\w .-]+\}|(?-i:\$\{?[A-Z_]{3,})|\bx{4,}\b"
            + @"|\byour[-_ ]?(api|app|token|key|secret|password|value|id|domain|url)\b";

    /// <summary>What is probably not meant in <paramref name="change"/>; null when it looks well.</summary>
    /// <param name="change">The fields given; secrets in clear.</param>
    /// <param name="now">UTC.</param>
    public static string? Of(SettingsChange change, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(change);
        string?[] warnings =
        [
            change.CallbackUrl.Value is { } url ? OfUrl(url) : null,
            OfHeader("The header value", change.Authorization.Value, now),
            .. (change.Headers.Value ?? HeaderCollection.None).Select(h => OfHeader($"The value of {h.Key}", h.Value, now)),
            OfHeader("The client secret", change.OAuth.Value?.ClientSecret.Value, now),
        ];
        return string.Join(' ', warnings.OfType<string>()) is { Length: > 0 } warning ? warning : null;
    }

    /// <summary>The same of a callback URL alone.</summary>
    public static string? OfUrl(string url) => First(InUrls, url) is { } warning ? $"The callback URL {warning}" : null;

    private static string? OfHeader(string subject, Secret? secret, DateTimeOffset now) =>
        secret is not { IsSealed: false, Value: var value } ? null
        : First(InHeaders, value) is { } warning ? $"{subject} {warning}"
        : !HoldsCredentials(value)
            ? $"{subject} is not what Basic needs. After “Basic” stands the base64 of name:password."
        : ExpiryOf(value) is not { } end || end > now + ShortLife ? null
        : end <= now ? $"{subject} holds a token that expired on {DayOf(end)}. Enter a new one."
        : $"{subject} holds a token that expires on {DayOf(end)}. Enter one that lives longer, or deliveries will fail then.";

    private static string? First((Regex Sign, string Warning)[] rules, string value) =>
        Array.Find(rules, rule => rule.Sign.IsMatch(value)).Warning;

    private static Regex Sign(string pattern) => new(pattern, RegexOptions.IgnoreCase | RegexOptions.CultureInvariant);

    /// <summary>Whether a value for Basic authentication is base64 of a name and a password (RFC 7617). Others are.</summary>
    private static bool HoldsCredentials(string value)
    {
        const string scheme = "Basic ";
        var coded = value.StartsWith(scheme, StringComparison.OrdinalIgnoreCase) ? value[scheme.Length..].Trim() : null;
        var bytes = new byte[coded?.Length ?? 0];
        return coded is null
            || (Convert.TryFromBase64String(coded, bytes, out var length) && bytes.AsSpan(0, length).Contains((byte)':'));
    }

    /// <summary>When a JSON Web Token ends (RFC 7519); null when there is none, or it does not say.</summary>
    private static DateTimeOffset? ExpiryOf(string value)
    {
        var parts = value[(value.LastIndexOf(' ') + 1)..].Split('.');
        if (parts is not [['e', 'y', ..], ['e', 'y', ..] claims, _] || !Base64Url.IsValid(claims))
        {
            return null;
        }

        try
        {
            using var json = JsonDocument.Parse(Base64Url.DecodeFromChars(claims));
            return json.RootElement.ValueKind == JsonValueKind.Object
                && json.RootElement.TryGetProperty("exp", out var seconds)
                && seconds.TryGetInt64(out var end)
                    ? DateTimeOffset.FromUnixTimeSeconds(end)
                    : null;
        }
        catch (Exception e) when (e is JsonException or ArgumentOutOfRangeException or InvalidOperationException)
        {
            return null;
        }
    }

    private static string DayOf(DateTimeOffset time) => time.UtcDateTime.ToString("d MMMM yyyy", CultureInfo.InvariantCulture);
}
