using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Webhook.Domain.Commands;

namespace Webhook.Domain;

/// <summary>
/// Detects copy-and-paste mistakes in settings. A suspicious value could still be correct, so it is used as entered and only
/// causes a warning. The first matching rule wins, and a warning never quotes the value.
/// </summary>
public static class SettingsWarnings
{
    private const string PlaceholderWarning = "holds a placeholder, such as <token>. Put the real value there.";
    private const string UndefinedWarning =
        "holds “undefined” or the like, which a program wrote where it had no value. Put the real value there.";

    private const string TruncatedWarning = "was copied where it is cut short or hidden. Copy the whole value.";
    private const string DashWarning = "holds a dash, which word processors write for a hyphen. Write “-”.";

    /// <summary>A token that expires sooner than this causes a warning.</summary>
    private static readonly TimeSpan ExpiryWarningPeriod = TimeSpan.FromDays(30);

    private static readonly (Regex Pattern, string Warning)[] UrlRules =
    [
        (Pattern("[,;|]https?://"), "holds two URLs. Enter one; another subscription can have the other."),
        (Pattern("&(amp|lt|gt|quot|#[0-9]+|#x[0-9a-f]+);"),
            "holds characters as they stand in the source of a web page. Write & instead of &amp;."),
        (Pattern(@"\\"),
            "holds a backslash, as in JSON and source code. Write & instead of \\u0026, and / instead of \\/."),
        (Pattern("_x[0-9a-f]{4}_"), "holds a line break as PowerShell and Excel write it. Remove _x000D_ and the like."),
        (Pattern("(%0d|%0a|%09|%20|%c2%a0)$|%e2%80%8b|%ef%bb%bf"),
            "holds a space, a line break or an invisible character, which was copied too. Remove %20, %0A or the like."),
        (Pattern("=3D.*=3D"), "holds “=3D”, as in the source of a mail. Write = instead."),
        (Pattern(@"[/=](undefined|null|\[object Object\])([/&]|$)"), UndefinedWarning),
        (Pattern(@"…|\.{3}$|\*{3}|•"), TruncatedWarning),
        (Pattern(Placeholder), PlaceholderWarning),
        (Pattern("/webhook-test/"),
            "is n8n's address for tests, which takes one request after a click in the editor. Enter the production URL; it has "
                + "/webhook/ there."),
        (Pattern(@"^https://script\.google\.com/.*/dev$"),
            "is Google's address for tests, which only editors of the script can open. Enter the URL of a deployment; it ends "
                + "with /exec."),
        (Pattern(
                @"^https://([^/]*\.safelinks\.protection\.outlook\.com"
                + @"|urldefense(\.proofpoint)?\.com|www\.google\.[a-z.]+/url)\b"),
            "is a link that a mail program put around the real one. Copy the real one."),
        (Pattern(@"^https://(zapier\.com|make\.powerautomate\.com|(eu|us)[0-9]\.make\.com|docs\.google\.com)/"),
            "is the address of a page for people. Copy the webhook's URL that this page shows."),
        (Pattern(@"^https://[^/]*(\.logic\.azure\.com|\.powerplatform\.com)[:/].*/invoke(?!.*[?&]sig=)"),
            "lacks its end with “sig=”. Copy it whole; in a terminal, put it in quotes."),
        (Pattern("%25[0-9a-f]{2}"), "is encoded twice. Write %2F instead of %252F."),
        (Pattern("[–—]"), DashWarning),
        (Pattern("""[.,;"'”’»]$|^[^(]*\)$"""), "ends with a sign that belongs to the text around it. Remove that sign."),
    ];

    private static readonly (Regex Pattern, string Warning)[] HeaderRules =
    [
        (Pattern("""^(["'`]).*\1$|^“.*”$|^‘.*’$"""),
            "stands in quotes, which are sent as part of it. Remove them unless the endpoint expects them."),
        (Pattern(@"^(-H\W+)?\W*Authorization\W*[:=]"),
            "begins with the header's name, which is sent as part of it. Remove \"Authorization:\" unless the endpoint expects "
                + "it."),
        (Pattern("whsec_"), "holds a signing secret, which is never sent. Enter it as signing secret instead."),
        (Pattern("^(Basic|Bearer|Token) *:"), "has a colon after its first word. Write a space instead."),
        (Pattern("^(Basic|Bearer|Token)$"), "is incomplete. Write the token behind it."),
        (Pattern("^[a-z]+  "), "has two spaces after its first word, and many programs take one. Remove the other."),
        (Pattern(@"(^| )(undefined|null|\[object Object\])$"), UndefinedWarning),
        (Pattern(@"^([a-z]+) +\1 "), "begins with the same word twice. Write it once."),
        (Pattern(Placeholder), PlaceholderWarning),
        (Pattern(@"…|\.{3}$|\*{3}|•"), TruncatedWarning),
        (Pattern("""^[a-z]+ +(["']).*\1$"""), "has quotes around its second part, which are sent too. Remove them."),
        (Pattern("[–—]"), DashWarning),
    ];

    /// <summary>Matches placeholders copied from documentation, such as <c>YOUR_API_KEY</c>.</summary>
    private const string Placeholder =
        @"<[^<>]*>|%3C[^/]*%3E|\{\{?[\w .-]+\}|(?-i:\$\{?[A-Z_]{3,})|\bx{4,}\b"
            + @"|\byour[-_ ]?(api|app|token|key|secret|password|value|id|domain|url)\b";

    /// <summary>Returns the warnings for a change whose secrets are still plaintext; null if there are none.</summary>
    public static string? Of(SettingsChange change, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(change);
        string?[] warnings =
        [
            change.CallbackUrl.Value is { } url ? OfUrl(url) : null,
            ForHeader("The header value", change.Authorization.Value, now),
            .. (change.Headers.Value ?? HeaderCollection.None).Select(h => ForHeader($"The value of {h.Key}", h.Value, now)),
            ForHeader("The client secret", change.OAuth.Value?.ClientSecret.Value, now),
        ];
        return string.Join(' ', warnings.OfType<string>()) is { Length: > 0 } warning ? warning : null;
    }

    /// <summary>Returns the warning for a callback URL; null if there is none.</summary>
    public static string? OfUrl(string url) => First(UrlRules, url) is { } warning ? $"The callback URL {warning}" : null;

    private static string? ForHeader(string subject, Secret? secret, DateTimeOffset now) =>
        secret is not { IsSealed: false, Value: var value } ? null
        : First(HeaderRules, value) is { } warning ? $"{subject} {warning}"
        : !IsValidIfBasic(value)
            ? $"{subject} is not what Basic needs. After “Basic” stands the base64 of name:password."
        : ReadJwtExpiry(value) is not { } end || end > now + ExpiryWarningPeriod ? null
        : end <= now ? $"{subject} holds a token that expired on {FormatDate(end)}. Enter a new one."
        : $"{subject} holds a token that expires on {FormatDate(end)}. "
            + "Enter one that lives longer, or deliveries will fail then.";

    private static string? First((Regex Pattern, string Warning)[] rules, string value) =>
        Array.Find(rules, rule => rule.Pattern.IsMatch(value)).Warning;

    private static Regex Pattern(string pattern) => new(pattern, RegexOptions.IgnoreCase | RegexOptions.CultureInvariant);

    /// <summary>False only for a Basic value that is not the base64 of a user name and password (RFC 7617).</summary>
    private static bool IsValidIfBasic(string value)
    {
        const string scheme = "Basic ";
        var encoded = value.StartsWith(scheme, StringComparison.OrdinalIgnoreCase) ? value[scheme.Length..].Trim() : null;
        var bytes = new byte[encoded?.Length ?? 0];
        return encoded is null
            || (Convert.TryFromBase64String(encoded, bytes, out var length) && bytes.AsSpan(0, length).Contains((byte)':'));
    }

    /// <summary>The expiry of a JSON Web Token (RFC 7519); null if the value is not a JWT or has no <c>exp</c> claim.</summary>
    private static DateTimeOffset? ReadJwtExpiry(string value)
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

    private static string FormatDate(DateTimeOffset time) =>
        time.UtcDateTime.ToString("d MMMM yyyy", CultureInfo.InvariantCulture);
}
