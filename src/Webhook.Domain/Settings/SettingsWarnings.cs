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
    private const string PlaceholderWarning = "contains a placeholder, such as <token>. Replace it with the real value.";
    private const string UndefinedWarning =
        "contains “undefined” or similar, which indicates a missing variable. Replace it with the real value.";

    private const string TruncatedWarning = "appears to be truncated or masked. Copy the full value.";
    private const string DashWarning =
        "contains a typographic dash, which word processors substitute for a hyphen. Replace it with “-”.";

    /// <summary>A token that expires sooner than this causes a warning.</summary>
    private static readonly TimeSpan ExpiryWarningPeriod = TimeSpan.FromDays(30);

    private static readonly (Regex Pattern, string Warning)[] UrlRules =
    [
        (Pattern("[,;|]https?://"), "contains two URLs. Enter one, and create a second subscription for the other."),
        (Pattern("&(amp|lt|gt|quot|#[0-9]+|#x[0-9a-f]+);"),
            "contains HTML entities. Replace &amp; with &."),
        (Pattern(@"\\"),
            "contains a backslash, probably from JSON or source code. Replace \\u0026 with &, and \\/ with /."),
        (Pattern("_x[0-9a-f]{4}_"),
            "contains a line break escaped by PowerShell or Excel. Remove _x000D_ and similar sequences."),
        (Pattern("(%0d|%0a|%09|%20|%c2%a0)$|%e2%80%8b|%ef%bb%bf"),
            "contains an encoded space, line break or invisible character. Remove the stray %20, %0A or similar."),
        (Pattern("=3D.*=3D"), "contains “=3D”, probably from the raw source of an email. Replace it with =."),
        (Pattern(@"[/=](undefined|null|\[object Object\])([/&]|$)"), UndefinedWarning),
        (Pattern(@"…|\.{3}$|\*{3}|•"), TruncatedWarning),
        (Pattern(Placeholder), PlaceholderWarning),
        (Pattern("/webhook-test/"),
            "is an n8n test URL, which accepts one request after a click in the editor. Use the production URL, which contains "
            + "/webhook/."),
        (Pattern(@"^https://script\.google\.com/.*/dev$"),
            "is a Google Apps Script test URL, which only the script's editors can open. Use the deployment URL, which ends in "
            + "/exec."),
        (Pattern(
                @"^https://([^/]*\.safelinks\.protection\.outlook\.com"
                + @"|urldefense(\.proofpoint)?\.com|www\.google\.[a-z.]+/url)\b"),
            "is a redirect link added by an email client or filter. Copy the original URL."),
        (Pattern(@"^https://(zapier\.com|make\.powerautomate\.com|(eu|us)[0-9]\.make\.com|docs\.google\.com)/"),
            "points to a web page, not a webhook. Copy the webhook URL shown on that page."),
        (Pattern(@"^https://[^/]*(\.logic\.azure\.com|\.powerplatform\.com)[:/].*/invoke(?!.*[?&]sig=)"),
            "is missing its “sig=” parameter. Copy the full URL, and quote it in a terminal."),
        (Pattern("%25[0-9a-f]{2}"), "is encoded twice. Replace %252F with %2F, for example."),
        (Pattern("[–—]"), DashWarning),
        (Pattern("""[.,;"'”’»]$|^[^(]*\)$"""),
            "ends with punctuation, probably from the surrounding text. Remove the last character."),
    ];

    private static readonly (Regex Pattern, string Warning)[] HeaderRules =
    [
        (Pattern("""^(["'`]).*\1$|^“.*”$|^‘.*’$"""),
            "is enclosed in quotes, which are sent as part of the value. Remove them unless the endpoint expects them."),
        (Pattern(@"^(-H\W+)?\W*Authorization\W*[:=]"),
            "starts with the header's name, which is sent as part of the value. Remove “Authorization:” unless the endpoint "
            + "expects it."),
        (Pattern("whsec_"), "contains a signing secret, which should never be sent. Enter it as the signing secret instead."),
        (Pattern("^(Basic|Bearer|Token) *:"), "has a colon after the scheme. Replace it with a space."),
        (Pattern("^(Basic|Bearer|Token)$"), "is incomplete. Add the token after the scheme."),
        (Pattern("^[a-z]+  "), "has two spaces after the scheme, which many servers reject. Remove one."),
        (Pattern(@"(^| )(undefined|null|\[object Object\])$"), UndefinedWarning),
        (Pattern(@"^([a-z]+) +\1 "), "starts with the same word twice. Remove the duplicate."),
        (Pattern(Placeholder), PlaceholderWarning),
        (Pattern(@"…|\.{3}$|\*{3}|•"), TruncatedWarning),
        (Pattern("""^[a-z]+ +(["']).*\1$"""), "has quotes around the token, which are sent with it. Remove them."),
        (Pattern("[–—]"), DashWarning),
    ];

    /// <summary>Rules for <c>Authorization</c> only. Other secrets can take any form, such as <c>id:key</c>.</summary>
    private static readonly (Regex Pattern, string Warning)[] AuthorizationRules =
    [
        .. HeaderRules,
        (Pattern("""^(-H )?\W*((x-[\w-]+|(\w+-)*api[-_]?key)["']? *[:=]|\w+(-\w+)+["']?: )"""),
            "starts with the name of another header, but is sent as Authorization. Add it as a custom header instead, with the "
            + "name and the value entered separately."),
        (Pattern(@"^[^\s:=]+:(?!//)."),
            "looks like name:password. For Basic authentication, enter “Basic”, a space and the base64 of name:password."),
    ];

    /// <summary>Matches placeholders copied from documentation, such as <c>YOUR_API_KEY</c>.</summary>
    private const string Placeholder =
        @"<[^<>]*>|%3C[^/]*%3E|\{\{?[\w .-]+\}|(?-i:\$\{?[A-Z_]{3,})|\bx{4,}\b"
            + @"|\byour[-_ ]?(api|app|token|key|secret|password|value|id|domain|url)\b";

    /// <summary>Returns the warnings for a change whose secrets are still plaintext; null if there are none.</summary>
    public static string? For(SettingsChange change, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(change);
        string?[] warnings =
        [
            change.CallbackUrl.Value is { } url ? ForUrl(url) : null,
            ForSecret("The header value", change.Authorization.Value, AuthorizationRules, now),
            .. (change.Headers.Value ?? HeaderCollection.None).Select(h => ForCustomHeader(h.Key, h.Value, now)),
            .. (change.Headers.Value ?? HeaderCollection.None).Where(h => h.Value is not null).Select(h => ForHeaderName(h.Key)),
            ForSecret("The client secret", change.OAuth.Value?.ClientSecret.Value, HeaderRules, now),
        ];
        return string.Join(' ', warnings.OfType<string>()) is { Length: > 0 } warning ? warning : null;
    }

    /// <summary>Returns the warning for a callback URL; null if there is none.</summary>
    public static string? ForUrl(string url) => First(UrlRules, url) is { } warning ? $"The callback URL {warning}" : null;

    private static string? ForHeaderName(string name) =>
        name.Contains('_', StringComparison.Ordinal)
            ? $"The header name {name} has an underscore, and nginx and other servers drop such headers by default. Use a hyphen "
                + "unless the endpoint expects this name."
            : null;

    private static string? ForCustomHeader(string name, Secret? secret, DateTimeOffset now) =>
        secret is { IsEncrypted: false } && secret.Value.StartsWith($"{name}:", StringComparison.OrdinalIgnoreCase)
            ? $"The value of {name} starts with the header's name, which is sent as part of the value. Remove “{name}:”."
            : ForSecret($"The value of {name}", secret, HeaderRules, now);

    private static string? ForSecret(
        string subject, Secret? secret, (Regex Pattern, string Warning)[] rules, DateTimeOffset now) =>
        secret is not { IsEncrypted: false, Value: var value } ? null
        : First(rules, value) is { } warning ? $"{subject} {warning}"
        : !IsValidIfBasic(value)
            ? $"{subject} is not valid for Basic authentication. “Basic” must be followed by the base64 of name:password."
        : ReadJwtExpiry(value) is not { } end || end > now + ExpiryWarningPeriod ? null
        : end <= now ? $"{subject} contains a token that expired on {FormatDate(end)}. Enter a new token."
        : $"{subject} contains a token that expires on {FormatDate(end)}, when deliveries will start to fail. Use a long-lived "
            + "token.";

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
