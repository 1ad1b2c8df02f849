using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>Validates settings. Each error names the field, the problem and the fix, and never quotes a secret.</summary>
public static partial class SettingsRules
{
    /// <summary>The maximum number of custom headers.</summary>
    public const int MaxHeaders = 10;

    /// <summary>The maximum length of a transformation or filter, in characters.</summary>
    public const int MaxTransformationLength = 4_096;

    /// <summary>
    /// The JSON depth for code that reads or writes a transformation's result, which can have just over 100 levels. The default
    /// is 64.
    /// </summary>
    public const int MaxTransformedDepth = 128;

    private const int MaxUrlLength = 2_048;
    private const int MaxValueLength = 4_096;
    private const int MaxHeaderNameLength = 128;
    private const string SecretPrefix = "whsec_";

    private static readonly SearchValues<char> HeaderNameCharacters =
        SearchValues.Create("!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");

    /// <summary>Headers that the sender sets itself, or that describe the connection or the body.</summary>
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

    /// <summary>Matches a second scheme in place of the host. A URL inside the path or query is valid.</summary>
    [GeneratedRegex(@"^https?:/*https?(:/|//)", RegexOptions.IgnoreCase)]
    private static partial Regex RepeatedScheme { get; }

    /// <summary>Matches a URL that follows other text, such as an HTTP method or another URL.</summary>
    [GeneratedRegex(@"\s\W*https?://", RegexOptions.IgnoreCase)]
    private static partial Regex TextBeforeUrl { get; }

    /// <summary>Returns why no subscription can have this id, or null.</summary>
    public static CommandRejected? CheckId(string id) =>
        Ids.CheckAnySubscriptionId(id) is { } error ? Invalid("id", error) : null;

    /// <summary>
    /// Trims the spaces, line breaks and invisible characters that pasting or reading from a file adds to values.
    /// </summary>
    public static SettingsChange Trim(SettingsChange change)
    {
        ArgumentNullException.ThrowIfNull(change);
        foreach (var text in SettingsTable.Texts)
        {
            change = text.Give(change, text.Given(change).Select(InvisibleCharacters.Trim));
        }

        return change.SelectSecrets(
            static (given, _) => given.IsEncrypted ? given : new Secret(InvisibleCharacters.Trim(given.Value))) with
        {
            CallbackUrl = change.CallbackUrl.Select(InvisibleCharacters.Trim),
            Expressions = change.Expressions.Select(
                static entries => entries.ToDictionary(entry => entry.Key, entry => entry.Value?.Trim())),
            OAuth = change.OAuth.Select(static client => client with
            {
                TokenUrl = client.TokenUrl.Select(InvisibleCharacters.Trim),
                ClientId = client.ClientId.Select(InvisibleCharacters.Trim),
                Scope = client.Scope.Select(InvisibleCharacters.Trim),
                Audience = client.Audience.Select(InvisibleCharacters.Trim),
            }),
        };
    }

    /// <summary>Returns the first validation error, or null if the change is valid.</summary>
    /// <param name="change">The fields to validate.</param>
    /// <param name="allowHttp">Whether plain HTTP is allowed.</param>
    /// <param name="isNew">Whether the subscription is being created, which requires a URL.</param>
    public static CommandRejected? Check(SettingsChange change, bool allowHttp, bool isNew) =>
        CheckUrl(change.CallbackUrl, allowHttp, isNew)
        ?? CheckMaxInFlight(change.MaxInFlight.Value)
        ?? SettingsTable.Texts.Select(text => text.Check(text.Given(change).Value)).FirstOrDefault(error => error is not null)
        ?? SelectionRules.CheckEntries(change.Expressions.Value)
        ?? CheckOAuth(change, allowHttp)
        ?? CheckSecrets(change);

    /// <summary>
    /// Returns the first validation error in a plaintext secret, or null. Encrypted secrets were validated earlier.
    /// </summary>
    public static CommandRejected? CheckSecrets(SettingsChange change) =>
        CheckValue("authorization", "", Plaintext(change.Authorization))
        ?? CheckSecret(Plaintext(change.SigningSecret))
        ?? CheckHeaders(change.Headers.Value)
        ?? CheckValue("oauth.client_secret", "", Plaintext(change.OAuth.Value?.ClientSecret ?? default));

    private static CommandRejected? CheckUrl(Optional<string> given, bool allowHttp, bool isNew)
    {
        if (!given.IsGiven)
        {
            return isNew ? Invalid("callback_url", "The URL is missing. A new subscription needs an absolute https URL.") : null;
        }

        var text = given.Value;
        if (string.IsNullOrWhiteSpace(text))
        {
            return Invalid(
                "callback_url", "The URL cannot be blank. Enter an absolute https URL, or cancel the subscription.");
        }

        return CheckUrl("callback_url", text, allowHttp, "authorization");
    }

    /// <summary>
    /// Validates a non-blank URL. <paramref name="credentials"/> names the field to suggest if the URL contains a user name or
    /// password.
    /// </summary>
    private static CommandRejected? CheckUrl(string field, string text, bool allowHttp, string credentials)
    {
        if (text.Length > MaxUrlLength)
        {
            return Invalid(field, $"The URL has {text.Length} characters; the limit is {MaxUrlLength}.");
        }

        if (TextBeforeUrl.IsMatch(text))
        {
            return Invalid(field, "Expected a single URL. Remove any other text, such as a leading POST.");
        }

        if (InvisibleCharacters.Find(text) is var (character, phrase))
        {
            return Invalid(
                field,
                $"{phrase}. Remove it, or write it as {Uri.EscapeDataString(character.ToString())} if it belongs in the URL.");
        }

        if (RepeatedScheme.IsMatch(text))
        {
            return Invalid(field, "The URL repeats its scheme, as in https://https://. Remove the duplicate.");
        }

        if (!Uri.TryCreate(text, UriKind.Absolute, out var url)
            || url.Host.Length == 0
            || !text.Contains("://", StringComparison.Ordinal))
        {
            return Invalid(
                field,
                "The URL must be absolute, such as https://example.com/hook, without quotes or other surrounding characters.");
        }

        if (HostName.ToAscii(url) is null)
        {
            return Invalid(
                field,
                "The host is not a valid internationalized domain name (IDNA). Enter it exactly as it is registered.");
        }

        if (url.Scheme == Uri.UriSchemeHttp && !allowHttp)
        {
            return Invalid(field, "Plain http:// is not allowed. Use https://.") with { ErrorKind = ErrorKind.PlainHttp };
        }

        if (url.Scheme != Uri.UriSchemeHttps && url.Scheme != Uri.UriSchemeHttp)
        {
            return Invalid(field, $"The {url.Scheme} scheme is not supported. Use https.");
        }

        if (url.UserInfo.Length > 0)
        {
            return Invalid(field, $"The URL contains a user name or password. Put credentials in {credentials} instead.");
        }

        return text.Contains('#', StringComparison.Ordinal)
            ? Invalid(field, "The URL contains a fragment (#…), which is never sent. Remove it.")
            : null;
    }

    /// <summary>
    /// Validates a plaintext value. <paramref name="header"/> prefixes the error if the field has several values.
    /// </summary>
    private static CommandRejected? CheckValue(string field, string header, Secret? value)
    {
        if (value is null)
        {
            return null;
        }

        if (value.Value.Length > MaxValueLength)
        {
            return Invalid(field, $"{header}The value has {value.Value.Length} characters; the limit is {MaxValueLength}.");
        }

        if (InvisibleCharacters.Find(value.Value, new Rune(' ')) is var (_, phrase))
        {
            return Invalid(field, $"{header}{phrase}. Remove it.");
        }

        return value.Value.EnumerateRunes().Any(r => r == Rune.ReplacementChar)
            ? Invalid(
                field,
                $"{header}The value contains invalid Unicode (an unpaired surrogate or U+FFFD). Enter it again.")
            : null;
    }

    private static CommandRejected? CheckHeaders(HeaderCollection? headers)
    {
        foreach (var (name, value) in headers ?? HeaderCollection.None)
        {
            if (CheckHeaderName(name) is { } problem)
            {
                // A malformed name may contain the value.
                var isName = name.Length <= MaxHeaderNameLength && !name.AsSpan().ContainsAnyExcept(HeaderNameCharacters);
                return Invalid("headers", problem) with { Header = isName ? name : null };
            }

            if (CheckValue("headers", $"{name}: ", Plaintext(value)) is { } error)
            {
                return error with { Header = name };
            }
        }

        return null;
    }

    private static string? CheckHeaderName(string name)
    {
        if (name.Length is 0 or > MaxHeaderNameLength || name.AsSpan().ContainsAnyExcept(HeaderNameCharacters))
        {
            return $"A header name must be 1 to {MaxHeaderNameLength} letters, digits and hyphens, as in X-Api-Key. Omit the "
                + "colon, and enter the value separately.";
        }

        if (name.Equals("Authorization", StringComparison.OrdinalIgnoreCase))
        {
            return "Authorization cannot be a custom header. Use the authorization field instead.";
        }

        return
            ReservedHeaders.Contains(name)
            || name.StartsWith("Content-", StringComparison.OrdinalIgnoreCase)
            || name.StartsWith("webhook-", StringComparison.OrdinalIgnoreCase)
            ? $"{name}: This header is reserved. Remove it, or choose another name."
            : null;
    }

    /// <summary>Rejects an expression that is too long to parse; otherwise returns null.</summary>
    public static CommandRejected? CheckTransformation(string? expression) => CheckExpression("transformation", expression);

    /// <inheritdoc cref="CheckTransformation" />
    public static CommandRejected? CheckFilter(string? expression) => CheckExpression("filter", expression);

    private static CommandRejected? CheckExpression(string field, string? expression) =>
        expression?.Length > MaxTransformationLength
            ? Invalid(field, DescribeLongExpression($"{expression.Length}"))
            : null;

    internal static string DescribeLongExpression(string length) =>
        $"The expression has {length} characters; the limit is {MaxTransformationLength}.";

    internal static CommandRejected? CheckEmail(string? email)
    {
        if (string.IsNullOrWhiteSpace(email) || EmailAddress.IsValid(email))
        {
            return null;
        }

        var problem = EmailAddress.HasUnsupportedCharacters(email)
            ? "The address has unsupported characters, such as a curly apostrophe. Type the address instead of pasting it."
            : "Expected a single email address, such as webhooks@example.com, without a name or surrounding characters.";
        return Invalid("contact_email", problem);
    }

    private static CommandRejected? CheckOAuth(SettingsChange change, bool allowHttp)
    {
        if (change.OAuth.Value is not { } client)
        {
            return null;
        }

        if (!string.IsNullOrWhiteSpace(change.Authorization.Value?.Value))
        {
            return Invalid(
                "oauth",
                "OAuth cannot be combined with authorization, because both set the Authorization header. Use only one of them.");
        }

        var urlError = string.IsNullOrWhiteSpace(client.TokenUrl.Value)
            ? null
            : CheckUrl("oauth.token_url", client.TokenUrl.Value, allowHttp, "client_id and client_secret");
        return urlError
            ?? CheckValue("oauth.client_id", "", Plaintext(client.ClientId))
            ?? CheckValue("oauth.scope", "", Plaintext(client.Scope))
            ?? CheckValue("oauth.audience", "", Plaintext(client.Audience));
    }

    private static CommandRejected? CheckMaxInFlight(int? value) =>
        value is < 1 or > 32 ? Invalid("max_in_flight", $"{value} is out of range. Use 1 (in order) to 32.") : null;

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
                : Invalid(
                    "secret", "Expected a Standard Webhooks secret: whsec_ followed by 24 to 64 random bytes in base64.");
    }

    private static Secret? Plaintext(Optional<Secret> given) => given.Value is { IsEncrypted: false } secret ? secret : null;

    private static Secret? Plaintext(Optional<string> given) => given.Value is { } text ? new Secret(text) : null;

    private static CommandRejected Invalid(string field, string detail) => new(CommandError.Invalid, field, detail);
}
