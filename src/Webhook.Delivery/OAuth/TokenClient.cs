using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>The <c>Authorization</c> header value from a token request, or an error that is worded to follow a colon.</summary>
internal sealed record TokenResult(Secret? Authorization, string? Error = null, ErrorKind ErrorKind = ErrorKind.Other)
{
    /// <summary>The token server's own description of the error.</summary>
    public string Excerpt { get; init; } = "";

    /// <summary>How long the token is cached.</summary>
    public TimeSpan Lifetime { get; init; }

    /// <summary>When the token was received, as a <see cref="TimeProvider.GetTimestamp"/> value.</summary>
    public long At { get; init; }

    /// <summary>Whether the token request timed out.</summary>
    public bool TimedOut { get; init; }
}

/// <summary>
/// Fetches tokens with the OAuth 2 client credentials grant (RFC 6749, section 4.4). Token requests use the same egress policy,
/// proxy, TLS settings and timeout as deliveries.
/// </summary>
internal sealed class TokenClient : IDisposable
{
    private const int MaxResponseBytes = 64 * 1024;
    private const int MaxErrorCodeLength = 64;

    /// <summary>
    /// Assumed when the response has no <c>expires_in</c>. A token that expires sooner is replaced after a 401 or 403.
    /// </summary>
    private static readonly TimeSpan DefaultLifetime = TimeSpan.FromHours(1);

    private static readonly TimeSpan MaxLifetime = TimeSpan.FromDays(1);

    private readonly TimeSpan _timeout;
    private readonly ISecretDecryptor _secrets;
    private readonly TimeProvider _clock;
    private readonly HttpClient _http;
    private readonly bool _hasClientCertificate;

    public TokenClient(
        DeliveryOptions options, EndpointConnector connector, TlsCredentials? credentials, ISecretDecryptor secrets,
        TimeProvider clock)
    {
        _hasClientCertificate = credentials?.Client is not null;
        (_timeout, _secrets, _clock) = (options.Timeout, secrets, clock);
        _http = new HttpClient(new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseProxy = false,
            UseCookies = false,
            AutomaticDecompression = DecompressionMethods.All,
            ActivityHeadersPropagator = null,
            ConnectTimeout = options.Timeout,
            // No pooling: token requests are rare, and each new connection resolves and checks the IP address again.
            PooledConnectionLifetime = TimeSpan.Zero,
            ConnectCallback = (context, cancellation) => connector.ConnectAsync(context, credentials, cancellation),
        })
        {
            Timeout = Timeout.InfiniteTimeSpan,
        };
    }

    /// <summary>Requests a token for <paramref name="client"/>, whose secret is still encrypted. Never throws.</summary>
    public async Task<TokenResult> FetchAsync(OAuthClient client)
    {
        using var deadline = new CancellationTokenSource(_timeout);
        var exchange = new HttpExchange(deadline, _timeout, _clock);
        try
        {
            var secret = _secrets.Decrypt(client.ClientSecret).Value;
            var errors = new List<TokenError>();
            foreach (var basic in CredentialForms(client.ClientId, secret))
            {
                var (token, error) = await FetchAsync(client, secret, basic, exchange, deadline.Token);
                if (error is not { MayBeAuthentication: true })
                {
                    return token ?? error!.ToResult();
                }

                errors.Add(error);
            }

            // invalid_request only says that the server does not support the last form.
            return (errors[^1].Code == "invalid_request" ? errors[0] : errors[^1]).ToResult();
        }
        catch (CryptographicException)
        {
            return new TokenResult(
                null, "the client secret cannot be decrypted. Set it again.", ErrorKind.UndecryptableSecret);
        }
        catch (Exception e)
        {
            return FailureOf(e, exchange, deadline.IsCancellationRequested);
        }
    }

    /// <inheritdoc />
    public void Dispose() => _http.Dispose();

    /// <summary>The Basic credentials to try, in order, followed by null for credentials in the request body.</summary>
    internal static IEnumerable<string?> CredentialForms(string clientId, string secret)
    {
        // RFC 6749, section 2.3.1: URL-encode the id and the secret before joining them. Many servers never decode them.
        string[] forms = [$"{Uri.EscapeDataString(clientId)}:{Uri.EscapeDataString(secret)}", $"{clientId}:{secret}"];
        foreach (var form in forms.Distinct(StringComparer.Ordinal))
        {
            yield return Convert.ToBase64String(Encoding.UTF8.GetBytes(form));
        }

        // The RFC requires servers to support Basic authentication, but some accept credentials only in the body.
        yield return null;
    }

    private async Task<(TokenResult? Token, TokenError? Error)> FetchAsync(
        OAuthClient client, string secret, string? basic, HttpExchange exchange, CancellationToken deadline)
    {
        var fields = new List<KeyValuePair<string, string>> { new("grant_type", "client_credentials") };
        if (client.Scope is { } scope)
        {
            fields.Add(new("scope", scope));
        }

        if (client.Audience is { } audience)
        {
            fields.Add(new("audience", audience));
        }

        using var message = new PostMessage(RequestTarget.From(new Uri(client.TokenUrl)), exchange);
        message.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue("application/json"));
        message.Headers.TryAddWithoutValidation("User-Agent", WebhookHttpClient.UserAgent);
        if (basic is null)
        {
            fields.AddRange([new("client_id", client.ClientId), new("client_secret", secret)]);
        }
        else
        {
            message.Headers.Authorization = new AuthenticationHeaderValue("Basic", basic);
        }

        message.Content = new FormUrlEncodedContent(fields);
        using var response = await _http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, deadline);
        await using var stream = await response.Content.ReadAsStreamAsync(deadline);
        var buffer = new byte[MaxResponseBytes];
        var body = buffer.AsMemory(
            0, await stream.ReadAtLeastAsync(buffer, MaxResponseBytes, throwOnEndOfStream: false, deadline));
        return ReadResponse(response, body, secret, basic, _clock.GetTimestamp());
    }

    /// <summary>Interprets a token server's response. The credentials that were sent are redacted from errors.</summary>
    internal static (TokenResult? Token, TokenError? Error) ReadResponse(
        HttpResponseMessage response, ReadOnlyMemory<byte> body, string secret, string? basic, long receivedAt)
    {
        var json = Parse(body);
        if (ResponseReader.FindFirewall(response) is { } firewall)
        {
            var reason = $"{firewall} returned HTTP {(int)response.StatusCode} in place of the token server. Exempt the token "
                + "URL from the firewall's bot check.";
            return (new TokenResult(null, reason, ErrorKind.EndpointSetup), null);
        }

        if (response.IsSuccessStatusCode)
        {
            return (ReadToken(json, (int)response.StatusCode, receivedAt), null);
        }

        var code = GetText(json, "error");
        ReadOnlySpan<byte> excerpt =
            GetText(json, "error_description") is { } description ? Encoding.UTF8.GetBytes(description)
            : code is null ? body.Span
            : default;
        var redactor = new SecretRedactor(basic ?? "", secret);
        return (
            null,
            new TokenError(
                (int)response.StatusCode,
                code is null ? null : redactor.Redact(Truncation.Shorten(code, MaxErrorCodeLength)),
                ResponseBody.Read(excerpt, redactor, json.ValueKind == JsonValueKind.Undefined ? response.Content.Headers : null)
                    .Excerpt));
    }

    private static TokenResult ReadToken(JsonElement json, int status, long receivedAt)
    {
        if (GetText(json, "access_token") is not { } token || InvisibleCharacters.Find(token) is not null)
        {
            // Do not show the body, which may contain a token under another name.
            return new TokenResult(
                null, $"the token server returned HTTP {status} without an access_token. Check the token URL.",
                ErrorKind.WrongAuthorization);
        }

        var seconds = double.TryParse(GetText(json, "expires_in"), CultureInfo.InvariantCulture, out var given) && given > 0
            ? Math.Min(given, MaxLifetime.TotalSeconds)
            : DefaultLifetime.TotalSeconds;
        return new TokenResult(new Secret($"Bearer {token}"))
        {
            // Refresh early, so that the token does not expire in transit.
            Lifetime = TimeSpan.FromSeconds(0.9 * seconds),
            At = receivedAt,
        };
    }

    private TokenResult FailureOf(Exception failure, HttpExchange exchange, bool timedOut)
    {
        var kind = timedOut && exchange.IsResolving ? ErrorKind.NoNameServer : FailureText.KindOf(failure);
        var reason =
            timedOut ? $"the token server timed out after {_timeout.TotalSeconds:0.###} s."
            : failure.GetBaseException() is BlockedAddressException blocked
                ? $"the token URL is blocked: {blocked.Message}."
            : "the token server is unreachable. "
                + FailureText.Describe(failure, isSent: false, _timeout, timedOut: false, _hasClientCertificate);
        return new TokenResult(null, reason, kind is ErrorKind.UnknownHost ? ErrorKind.WrongAuthorization : kind)
        {
            TimedOut = timedOut,
        };
    }

    private static JsonElement Parse(ReadOnlyMemory<byte> body)
    {
        try
        {
            using var document = JsonDocument.Parse(body.Span.StartsWith("\ufeff"u8) ? body[3..] : body);
            return document.RootElement.Clone();
        }
        catch (JsonException)
        {
            return default;
        }
    }

    private static string? GetText(JsonElement json, string name)
    {
        try
        {
            return json.ValueKind == JsonValueKind.Object
                && json.TryGetProperty(name, out var value)
                && value.ValueKind is JsonValueKind.String or JsonValueKind.Number
                && value.ToString() is { Length: > 0 } text
                    ? text
                    : null;
        }
        catch (InvalidOperationException)
        {
            // Strings are decoded lazily, and may not be valid Unicode, such as a description in Latin-1.
            return null;
        }
    }
}
