using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;
using Webhook.Domain.Commands;

namespace Webhook.Domain;

/// <summary>What settings may hold; a fault names the field, what is wrong and the remedy, and never repeats a secret.</summary>
public static partial class SettingsRules
{
    /// <summary>How many further headers a POST may carry.</summary>
    public const int HeadersAtMost = 10;

    /// <summary>The longest transformation, in characters.</summary>
    public const int TransformationLength = 4_096;

    private const int UrlLength = 2_048;
    private const int AuthorizationLength = 4_096;
    private const int HeaderNameLength = 128;
    private const string SecretPrefix = "whsec_";

    private static readonly SearchValues<char> HeaderNameCharacters =
        SearchValues.Create("!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");

    /// <summary>What the POST sets itself, and what tells of the connection or of a body rather than of the request.</summary>
    private static readonly SearchValues<string> ReservedHeaders = SearchValues.Create(
        [
            "Allow",
            "Expires",
            "Last-Modified",
            "Accept",
            "User-Agent",
            "traceparent",
            "Host",
            "Connection",
            "Transfer-Encoding",
            "Expect",
            "Keep-Alive",
            "Proxy-Authorization",
            "Proxy-Connection",
            "TE",
            "Trailer",
            "Upgrade",
        ],
        StringComparison.OrdinalIgnoreCase);

    /// <summary>One that stands where the host does; in a path or query another URL is fine.</summary>
    [GeneratedRegex(@"^https?:/*https?(:/|//)", RegexOptions.IgnoreCase)]
    private static partial Regex RepeatedScheme { get; }

    /// <summary>Words before a URL, such as its method, or another URL.</summary>
    [GeneratedRegex(@"\s\W*https?://", RegexOptions.IgnoreCase)]
    private static partial Regex LaterUrl { get; }

    /// <summary>
    /// <paramref name="change"/> without what comes along when values are copied or read from files: spaces, line breaks and
    /// invisible characters at their ends.
    /// </summary>
    public static SettingsChange Trim(SettingsChange change)
    {
        ArgumentNullException.ThrowIfNull(change);
        return change.SelectSecrets(
            static (given, _) => given.IsSealed ? given : new Secret(InvisibleCharacters.Trim(given.Value))) with
        {
            CallbackUrl = change.CallbackUrl.Select(InvisibleCharacters.Trim),
            Transformation = change.Transformation.Select(InvisibleCharacters.Trim),
            ContactEmail = change.ContactEmail.Select(InvisibleCharacters.Trim),
            OAuth = change.OAuth.Select(static client => client with
            {
                TokenUrl = client.TokenUrl.Select(InvisibleCharacters.Trim),
                ClientId = client.ClientId.Select(InvisibleCharacters.Trim),
                Scope = client.Scope.Select(InvisibleCharacters.Trim),
            }),
        };
    }

    /// <summary>The first fault of <paramref name="change"/>, or null.</summary>
    /// <param name="change">The fields given.</param>
    /// <param name="allowHttp">Whether <c>http</c> is allowed.</param>
    /// <param name="isNew">Whether a subscription is created, and so needs a URL.</param>
    public static CommandRejected? Check(SettingsChange change, bool allowHttp, bool isNew) =>
        CheckUrl(change.CallbackUrl, allowHttp, isNew)
        ?? CheckMaxInFlight(change.MaxInFlight.Value)
        ?? CheckTransformation(change.Transformation.Value)
        ?? CheckEmail(change.ContactEmail.Value)
        ?? CheckOAuth(change, allowHttp)
        ?? CheckSecrets(change);

    /// <summary>The first fault of a secret that is in clear, or null; one that is sealed was checked before.</summary>
    public static CommandRejected? CheckSecrets(SettingsChange change) =>
        CheckValue("authorization", "", InClear(change.Authorization))
        ?? CheckSecret(InClear(change.SigningSecret))
        ?? CheckHeaders(change.Headers.Value)
        ?? CheckValue("oauth.client_secret", "", InClear(change.OAuth.Value?.ClientSecret ?? default));

    private static CommandRejected? CheckUrl(Optional<string> given, bool allowHttp, bool isNew)
    {
        if (!given.IsGiven)
        {
            return isNew ? Fault("callback_url", "It is missing; a new subscription needs an absolute https URL.") : null;
        }

        var text = given.Value;
        if (string.IsNullOrWhiteSpace(text))
        {
            return Fault(
                "callback_url", "It is blank and cannot be removed; give an absolute https URL, or cancel the subscription.");
        }

        return CheckUrl("callback_url", text, allowHttp, "authorization");
    }

    /// <param name="field">The field to name.</param>
    /// <param name="text">The URL, which is not blank.</param>
    /// <param name="allowHttp">Whether <c>http</c> is allowed.</param>
    /// <param name="credentials">The field for user names and passwords, which the URL must not hold.</param>
    private static CommandRejected? CheckUrl(string field, string text, bool allowHttp, string credentials)
    {
        if (text.Length > UrlLength)
        {
            return Fault(field, $"It has {text.Length} characters; at most {UrlLength} are taken.");
        }

        if (LaterUrl.IsMatch(text))
        {
            return Fault(field, "It is not one URL alone; enter one, without words before it, such as POST.");
        }

        if (InvisibleCharacters.Find(text) is var (character, phrase))
        {
            return Fault(
                field,
                $"{phrase}; remove it, or write {Uri.EscapeDataString(character.ToString())} for it if it belongs to the URL.");
        }

        if (RepeatedScheme.IsMatch(text))
        {
            return Fault(field, "It begins with a scheme twice, such as https://https://; write it once.");
        }

        if (!Uri.TryCreate(text, UriKind.Absolute, out var url)
            || url.Host.Length == 0
            || !text.Contains("://", StringComparison.Ordinal))
        {
            return Fault(
                field,
                "It is not an absolute URL; write it like https://example.com/hook, without quotes or other signs around it.");
        }

        if (HostName.InAscii(url) is null)
        {
            return Fault(
                field,
                "Its host is no name by the rules for international names (IDNA); write it as its owner registered it.");
        }

        if (url.Scheme == Uri.UriSchemeHttp && !allowHttp)
        {
            return Fault(field, "Plain http:// is not allowed; use https://.") with { ErrorKind = ErrorKind.PlainHttp };
        }

        if (url.Scheme != Uri.UriSchemeHttps && url.Scheme != Uri.UriSchemeHttp)
        {
            return Fault(field, $"The scheme {url.Scheme} is not taken; use https.");
        }

        if (url.UserInfo.Length > 0)
        {
            return Fault(field, $"It holds a user name or password; put credentials into {credentials} instead.");
        }

        return text.Contains('#', StringComparison.Ordinal)
            ? Fault(field, "It holds a fragment (#…), which is never sent; remove it.")
            : null;
    }

    /// <param name="field">The field to name.</param>
    /// <param name="header">Begins what is said, where the field has several values.</param>
    /// <param name="value">The value, if it is in clear.</param>
    private static CommandRejected? CheckValue(string field, string header, Secret? value)
    {
        if (value is null)
        {
            return null;
        }

        if (value.Value.Length > AuthorizationLength)
        {
            return Fault(field, $"{header}It has {value.Value.Length} characters; at most {AuthorizationLength} are taken.");
        }

        if (InvisibleCharacters.Find(value.Value, new Rune(' ')) is var (_, phrase))
        {
            return Fault(field, $"{header}{phrase}; remove it.");
        }

        return value.Value.EnumerateRunes().Any(r => r == Rune.ReplacementChar)
            ? Fault(
                field,
                $"{header}It holds a broken character (half a surrogate pair or U+FFFD); write it as whole Unicode characters.")
            : null;
    }

    private static CommandRejected? CheckHeaders(HeaderCollection? headers)
    {
        foreach (var (name, value) in headers ?? HeaderCollection.None)
        {
            if (CheckHeaderName(name) is { } problem)
            {
                return Fault("headers", problem);
            }

            if (CheckValue("headers", $"{name}: ", InClear(value)) is { } fault)
            {
                return fault;
            }
        }

        return null;
    }

    private static string? CheckHeaderName(string name)
    {
        if (name.Length is 0 or > HeaderNameLength || name.AsSpan().ContainsAnyExcept(HeaderNameCharacters))
        {
            return $"A header's name has 1 to {HeaderNameLength} letters, digits and hyphens, as in X-Api-Key; write it without "
                + "a colon, and the value separately.";
        }

        if (name.Equals("Authorization", StringComparison.OrdinalIgnoreCase))
        {
            return "Authorization has a field of its own; set authorization instead.";
        }

        return
            ReservedHeaders.Contains(name)
            || name.StartsWith("Content-", StringComparison.OrdinalIgnoreCase)
            || name.StartsWith("webhook-", StringComparison.OrdinalIgnoreCase)
            ? $"{name}: This header belongs to the POST itself and cannot be set; leave it out, or choose another name."
            : null;
    }

    /// <summary>Whether <paramref name="expression"/> is too long to be read; null when it is not.</summary>
    public static CommandRejected? CheckTransformation(string? expression) =>
        expression?.Length > TransformationLength
            ? Fault("transformation", $"It has {expression.Length} characters; at most {TransformationLength} are taken.")
            : null;

    private static CommandRejected? CheckEmail(string? email) =>
        string.IsNullOrWhiteSpace(email) || EmailAddress.Is(email)
            ? null
            : Fault(
                "contact_email",
                "It is not one e-mail address; write it like webhooks@example.com, without a name or other signs around it.");

    private static CommandRejected? CheckOAuth(SettingsChange change, bool allowHttp) =>
        change.OAuth.Value is not { } client ? null
        : !string.IsNullOrWhiteSpace(change.Authorization.Value?.Value)
            ? Fault(
                "oauth",
                "It cannot stand beside authorization, since a POST has one Authorization header; give one of them, and leave "
                    + "the other out.")
        : (string.IsNullOrWhiteSpace(client.TokenUrl.Value)
                ? null
                : CheckUrl("oauth.token_url", client.TokenUrl.Value, allowHttp, "client_id and client_secret"))
            ?? CheckValue("oauth.client_id", "", InClear(client.ClientId))
            ?? CheckValue("oauth.scope", "", InClear(client.Scope));

    private static CommandRejected? CheckMaxInFlight(int? value) =>
        value is < 1 or > 32 ? Fault("max_in_flight", $"{value} is out of range; give 1 (keeps order) to 32.") : null;

    private static CommandRejected? CheckSecret(Secret? value)
    {
        if (string.IsNullOrWhiteSpace(value?.Value))
        {
            return null;
        }

        Span<byte> key = stackalloc byte[96];
        return value.Value.StartsWith(SecretPrefix, StringComparison.Ordinal)
            && Convert.TryFromBase64String(value.Value[SecretPrefix.Length..], key, out var length)
            && length is >= 24 and <= 64
                ? null
                : Fault("secret", "It is not a Standard Webhooks secret; write whsec_ and the base64 of 24 to 64 random bytes.");
    }

    private static Secret? InClear(Optional<Secret> given) => given.Value is { IsSealed: false } secret ? secret : null;

    private static Secret? InClear(Optional<string> given) => given.Value is { } text ? new Secret(text) : null;

    private static CommandRejected Fault(string field, string detail) => new(CommandFault.Invalid, field, detail);
}
