using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>A token, or why there is none.</summary>
/// <param name="Authorization">Value of the <c>Authorization</c> header; null without a token.</param>
/// <param name="Error">What went wrong, in sentences that can follow a colon.</param>
/// <param name="ErrorKind">What kind of error that is.</param>
internal sealed record TokenAnswer(Secret? Authorization, string? Error = null, ErrorKind ErrorKind = ErrorKind.Other)
{
    /// <summary>How long the token is used.</summary>
    public TimeSpan Lifetime { get; init; }

    /// <summary>When it came, as <see cref="TimeProvider.GetTimestamp"/>.</summary>
    public long At { get; init; }

    /// <summary>Whether the token server took too long.</summary>
    public bool TimedOut { get; init; }
}

/// <summary>
/// Fetches tokens by OAuth 2 client credentials (RFC 6749, section 4.4). The way there is that of POSTs: the same guard, proxy,
/// TLS and time limit.
/// </summary>
internal sealed class TokenServer : IDisposable
{
    private const int AnswerBytes = 64 * 1024;
    private const int CodeLength = 64;

    /// <summary>For a token whose end the server does not tell. One that ends earlier is replaced after a 401.</summary>
    private static readonly TimeSpan UsualLifetime = TimeSpan.FromHours(1);

    private static readonly TimeSpan LongestLifetime = TimeSpan.FromDays(1);

    private readonly TimeSpan _timeout;
    private readonly ISecretDecryptor _secrets;
    private readonly TimeProvider _clock;
    private readonly HttpClient _http;

    /// <param name="options">The time limit.</param>
    /// <param name="connector">Opens connections as for POSTs.</param>
    /// <param name="secrets">Decrypts client secrets.</param>
    /// <param name="clock">Measures time.</param>
    public TokenServer(DeliveryOptions options, EndpointConnector connector, ISecretDecryptor secrets, TimeProvider clock)
    {
        (_timeout, _secrets, _clock) = (options.Timeout, secrets, clock);
        _http = new HttpClient(new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseProxy = false,
            UseCookies = false,
            AutomaticDecompression = DecompressionMethods.All,
            ActivityHeadersPropagator = null,
            ConnectTimeout = options.Timeout,
            // Tokens are fetched rarely, and each new connection looks up and checks the address again.
            PooledConnectionLifetime = TimeSpan.Zero,
            ConnectCallback = connector.ConnectAsync,
        })
        {
            Timeout = Timeout.InfiniteTimeSpan,
        };
    }

    /// <summary>Asks for a token of <paramref name="client"/>, whose secret is sealed. Never throws.</summary>
    public async Task<TokenAnswer> AskAsync(OAuthClient client)
    {
        using var deadline = new CancellationTokenSource(_timeout);
        var exchange = new HttpExchange(deadline, _timeout, _clock);
        try
        {
            var secret = _secrets.Decrypt(client.ClientSecret).Value;
            var answer = await AskAsync(client, secret, isInBody: false, exchange, deadline.Token);
            if (!answer.MayWantBody)
            {
                return answer.Token;
            }

            // Each server has to take the credentials in a header, and some take them only in the body.
            var second = await AskAsync(client, secret, isInBody: true, exchange, deadline.Token);
            return second.Code == "invalid_request" ? answer.Token : second.Token;
        }
        catch (CryptographicException)
        {
            return new TokenAnswer(
                null, "the client secret for the token server cannot be decrypted. Set it again.", ErrorKind.UndecryptableSecret);
        }
        catch (Exception e)
        {
            return FailureOf(e, exchange, deadline.IsCancellationRequested);
        }
    }

    /// <inheritdoc />
    public void Dispose() => _http.Dispose();

    private async Task<(TokenAnswer Token, string? Code, bool MayWantBody)> AskAsync(
        OAuthClient client, string secret, bool isInBody, HttpExchange exchange, CancellationToken deadline)
    {
        var fields = new List<KeyValuePair<string, string>> { new("grant_type", "client_credentials") };
        if (client.Scope is { } scope)
        {
            fields.Add(new("scope", scope));
        }

        using var message = new PostMessage(RequestTarget.Of(new Uri(client.TokenUrl)), exchange);
        message.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue("application/json"));
        message.Headers.TryAddWithoutValidation("User-Agent", WebhookHttpClient.UserAgent);
        // RFC 6749, section 2.3.1, has both encoded before they are joined.
        var credentials = Convert.ToBase64String(
            Encoding.UTF8.GetBytes($"{Uri.EscapeDataString(client.ClientId)}:{Uri.EscapeDataString(secret)}"));
        if (isInBody)
        {
            fields.AddRange([new("client_id", client.ClientId), new("client_secret", secret)]);
        }
        else
        {
            message.Headers.Authorization = new AuthenticationHeaderValue("Basic", credentials);
        }

        message.Content = new FormUrlEncodedContent(fields);
        using var response = await _http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, deadline);
        await using var stream = await response.Content.ReadAsStreamAsync(deadline);
        var buffer = new byte[AnswerBytes];
        var body = buffer.AsMemory(0, await stream.ReadAtLeastAsync(buffer, AnswerBytes, throwOnEndOfStream: false, deadline));
        var json = Parse(body);
        if (response.IsSuccessStatusCode)
        {
            return (TokenOf(json, (int)response.StatusCode), null, false);
        }

        var code = TextOf(json, "error");
        ReadOnlySpan<byte> words =
            TextOf(json, "error_description") is { } description ? Encoding.UTF8.GetBytes(description)
            : code is null ? body.Span
            : default;
        var redactor = new SecretRedactor(credentials, secret);
        return (
            Refusal(
                (int)response.StatusCode, code is null ? null : redactor.Redact(WholeCharacters.Shorten(code, CodeLength)),
                AnswerBody.Read(words, redactor).Excerpt),
            code,
            // The other codes mean that it knows the client.
            response.StatusCode is HttpStatusCode.BadRequest or HttpStatusCode.Unauthorized
                && code is not ("invalid_scope" or "unauthorized_client" or "unsupported_grant_type"));
    }

    private TokenAnswer TokenOf(JsonElement json, int status)
    {
        if (TextOf(json, "access_token") is not { } token || InvisibleCharacters.Find(token) is not null)
        {
            // What it holds instead is not shown: it may be a token under another name.
            return new TokenAnswer(
                null, $"the token server answered {status} without an access_token. Check the token URL.",
                ErrorKind.WrongAuthorization);
        }

        var seconds = double.TryParse(TextOf(json, "expires_in"), CultureInfo.InvariantCulture, out var given) && given > 0
            ? Math.Min(given, LongestLifetime.TotalSeconds)
            : UsualLifetime.TotalSeconds;
        return new TokenAnswer(new Secret($"Bearer {token}"))
        {
            // So that it does not end on its way.
            Lifetime = TimeSpan.FromSeconds(0.9 * seconds),
            At = _clock.GetTimestamp(),
        };
    }

    private static TokenAnswer Refusal(int status, string? code, string words)
    {
        // 408 and 429 come from a server that has no time now, as 5xx do.
        var isBusy = status is 408 or 429 or >= 500;
        var said = string.Concat(code is null ? "" : $" {code}", words.Length == 0 ? "" : $": {words.TrimEnd('.')}");
        var advice = code switch
        {
            "invalid_client" => " Check the client id and the client secret.",
            "invalid_scope" => " Check the scope.",
            "unauthorized_client" or "unsupported_grant_type" => " Allow this client the grant type client_credentials there.",
            null when !isBusy => " Check the token URL.",
            _ => "",
        };
        return new TokenAnswer(
            null, $"the token server answered {status}{said}.{advice}",
            isBusy ? ErrorKind.EndpointSetup : ErrorKind.WrongAuthorization);
    }

    private TokenAnswer FailureOf(Exception failure, HttpExchange exchange, bool timedOut)
    {
        var kind = timedOut && exchange.IsResolving ? ErrorKind.NoNameServer : FailureText.KindOf(failure);
        var reason =
            timedOut ? $"the token server did not answer within {_timeout.TotalSeconds:0.###} s."
            : failure.GetBaseException() is BlockedAddressException blocked
                ? $"the token server must not be reached: {blocked.Message}."
            : $"the token server cannot be reached. {FailureText.Of(failure, isSent: false, _timeout, timedOut: false)}";
        return new TokenAnswer(null, reason, kind is ErrorKind.UnknownHost ? ErrorKind.WrongAuthorization : kind)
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

    private static string? TextOf(JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object
        && json.TryGetProperty(name, out var value)
        && value.ValueKind is JsonValueKind.String or JsonValueKind.Number
        && value.ToString() is { Length: > 0 } text
            ? text
            : null;
}
