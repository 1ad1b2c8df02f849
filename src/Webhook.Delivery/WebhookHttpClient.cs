using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Microsoft.Extensions.ObjectPool;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Delivery;

/// <summary>Sends POSTs over pooled connections. One timeout covers each whole attempt.</summary>
public sealed class WebhookHttpClient : IWebhookPoster, IDisposable
{
    /// <summary>The <c>Accept</c> header. It prefers JSON but allows anything, so that no server has to return 406.</summary>
    internal const string Accepted = "application/json, */*;q=0.5";

    /// <summary>The <c>User-Agent</c> header, by which firewalls can identify deliveries.</summary>
    internal static readonly string UserAgent =
        $"Webhook.Actors/{typeof(WebhookHttpClient).Assembly.GetName().Version!.ToString(3)}";

    /// <summary>How many subscriptions with their own TLS settings keep their handlers and connections.</summary>
    private const int MaxIsolatedClients = 1_000;

    /// <summary>
    /// If a token request takes longer than this, a timeout error mentions it, since the endpoint had less time.
    /// </summary>
    private static readonly TimeSpan SlowTokenThreshold = TimeSpan.FromSeconds(1);

    private readonly TimeSpan _timeout;
    private readonly ISecretDecryptor _secrets;
    private readonly TimeProvider _clock;
    private readonly ObjectPool<CancellationTokenSource> _deadlines;
    private readonly Func<string, TlsSettings?, EndpointClient> _createClient;
    private readonly EndpointClient _shared;
    private readonly IsolatedClients _isolated;

    /// <summary>Operators' notifications may reach the node's machine, so customers must not reuse their connections.</summary>
    private readonly EndpointClient _operations;

    /// <summary>Creates a client with its own connection pool.</summary>
    /// <param name="options">The timeout and limits.</param>
    /// <param name="policy">Decides which IP addresses are allowed.</param>
    /// <param name="names">Resolves host names.</param>
    /// <param name="secrets">Decrypts the secrets that are not in a request's cache.</param>
    /// <param name="clock">Provides start times and <c>webhook-timestamp</c>.</param>
    public WebhookHttpClient(
        DeliveryOptions options, EgressPolicy policy, INameResolver names, ISecretDecryptor secrets, TimeProvider clock)
        : this(options, new EndpointConnector(policy, names, ForwardProxy.Create(options, names)), secrets, clock)
    {
    }

    /// <summary>Creates a client with a custom connector.</summary>
    internal WebhookHttpClient(DeliveryOptions options, EndpointConnector connector, ISecretDecryptor secrets, TimeProvider clock)
    {
        _timeout = options.Timeout;
        _secrets = secrets;
        _clock = clock;
        var limit = DeliveryLimiter.MaxInFlight(options.MaxInFlightPerNode);
        _deadlines = new DefaultObjectPoolProvider { MaximumRetained = limit }.Create(new DeadlinePolicy());
        var idle = new IdleConnections(
            IdleConnections.GetCapacity(options.MaxInFlightPerNode, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes));
        _createClient = (subscriptionId, tls) => new EndpointClient(
            options, connector.For(subscriptionId), idle, tls is null ? null : new TlsCredentials(tls, secrets), secrets, clock);
        _shared = _createClient("", null);
        _operations = _createClient(Ids.Operations, null);
        _isolated = new IsolatedClients(MaxIsolatedClients, _createClient);
    }

    internal SecretCacheBudget CacheBudget { get; init; } = new(SecretCacheBudget.DefaultLimit);

    /// <inheritdoc />
    public async Task<PostResult> PostAsync(PostRequest request, CancellationToken cancellation)
    {
        using var span = PostSpan.Begin(request);
        request = span is null ? request : request with { TraceParent = span.Id };
        var client = request.SubscriptionId == Ids.Operations ? _operations : _shared;
        var result = Render(ref request) ?? Decrypt(ref request)
            ?? await (request.Settings.Tls is { } tls
                ? ExchangeIsolatedAsync(request, tls, cancellation)
                : ExchangeAsync(request, client, client, cancellation));
        if (request.Decrypted is { } decrypted)
        {
            // The response may have needed a redactor, which counts towards the budget too.
            request.SecretCache?.Store(decrypted, CacheBudget);
        }

        span?.Describe(result);
        return result;
    }

    /// <inheritdoc />
    public void CloseConnections(string subscriptionId) => _isolated.Remove(subscriptionId);

    /// <inheritdoc />
    public void Dispose()
    {
        _shared.Dispose();
        _operations.Dispose();
        _isolated.Dispose();
        (_deadlines as IDisposable)?.Dispose();
    }

    /// <summary>
    /// Encodes the payload, or the transformation's result, as the body. An event that is withheld, or whose transformation has
    /// failed, is not sent.
    /// </summary>
    /// <returns>The failure, or null if the request can be sent.</returns>
    private PostResult? Render(ref PostRequest request)
    {
        var body = request.Payload;
        var selected = request.Event;
        if (selected.IsWithheld)
        {
            return NotSent(Outcome.TransformationFailed, selected.WithheldReason, ErrorKind.UnselectedType);
        }

        if (selected.Transformation is not null)
        {
            var transformed = request.Transformed ?? throw new InvalidOperationException("The payload was not transformed.");
            if (transformed.Error is { } error)
            {
                return NotSent(
                    Outcome.TransformationFailed,
                    $"Transformation failed. {error} Preview the transformation with this event, correct it, then replay.",
                    ErrorKind.Transformation);
            }

            body = transformed.Body;
        }

        body = PostBody.Encode(body);
        request = body.Equals(request.Payload) ? request : request with { Payload = body };
        return null;
    }

    /// <summary>Replaces the request's secrets with their plaintext.</summary>
    /// <returns>The failure, or null if the request can be sent.</returns>
    private PostResult? Decrypt(ref PostRequest request)
    {
        try
        {
            var now = _clock.GetUtcNow();
            var decrypted = request.SecretCache?.Find(request.Settings, now);
            if (decrypted is null)
            {
                decrypted = new DecryptedSettings(request.Settings, _secrets.Decrypt(request.Settings, now));
                request.SecretCache?.Store(decrypted, CacheBudget);
            }

            request = request.With(decrypted);
            return null;
        }
        catch (CryptographicException)
        {
            return NotSent(
                Outcome.Failed, "Secret cannot be decrypted. Set the header values and the signing secret again.",
                ErrorKind.UndecryptableSecret);
        }
    }

    private PostResult NotSent(Outcome outcome, string reason, ErrorKind kind) =>
        new(outcome, null, reason, "", null, TimedOut: false, _clock.GetUtcNow(), TimeSpan.Zero)
        {
            ErrorKind = kind,
        };

    /// <summary>Sends the request over the subscription's own connections.</summary>
    private async ValueTask<PostResult> ExchangeIsolatedAsync(
        PostRequest request, TlsSettings tls, CancellationToken cancellation)
    {
        try
        {
            using var own = _isolated.Rent(request.SubscriptionId, tls);
            // Without its key, the certificate is not presented. The endpoint may still renegotiate to ask for it.
            using var anonymous = request.OmitsClientCertificate
                ? _createClient(request.SubscriptionId, tls with { ClientKey = null })
                : null;
            return await ExchangeAsync(request, anonymous ?? own.Client, own.Client, cancellation);
        }
        catch (CryptographicException)
        {
            return NotSent(
                Outcome.Failed, $"Secret cannot be decrypted. Set the {ErrorPhrase.ClientCertificate} and its private key again.",
                ErrorKind.UndecryptableSecret);
        }
    }

    /// <summary>Sends the request with <paramref name="http"/>. Any OAuth token comes from <paramref name="tokens"/>.</summary>
    private ValueTask<PostResult> ExchangeAsync(
        PostRequest request, EndpointClient http, EndpointClient tokens, CancellationToken cancellation) =>
        request.Settings.OAuth is { } client
            ? new(ExchangeWithTokenAsync(request, client, http, tokens, cancellation))
            : ExchangeAsync(request, http, _timeout, cancellation);

    /// <summary>
    /// Fetches an OAuth token and sends the request, both within one timeout. If a cached token gets a 401 or 403, the request
    /// is retried once with a new token, unless the response has a Retry-After. A test bypasses the cache, so that it also
    /// tests the client credentials.
    /// </summary>
    private async Task<PostResult> ExchangeWithTokenAsync(
        PostRequest request, OAuthClient client, EndpointClient http, EndpointClient tokens, CancellationToken cancellation)
    {
        var (startedAt, start) = (_clock.GetUtcNow(), _clock.GetTimestamp());
        PostResult? refused = null;
        while (true)
        {
            var pending = request.IsTest ? tokens.TokenClient.FetchAsync(client) : tokens.Tokens.GetAsync(client);
            var token = await pending.WaitAsync(cancellation);
            var left = _timeout - _clock.GetElapsedTime(start);
            if (token.Authorization is null || left <= TimeSpan.Zero)
            {
                var reason = $"OAuth token request failed: {token.Error ?? "timed out before the POST could be sent."}";
                if (refused is { Status: { } status })
                {
                    return refused with { Error = $"{HttpStatusText.Describe(status)}. {reason}", ErrorKind = token.ErrorKind };
                }

                return NotSent(Outcome.Failed, reason, token.ErrorKind) with
                {
                    Excerpt = token.Excerpt,
                    TimedOut = token.TimedOut || token.Authorization is not null,
                    StartedAt = startedAt,
                    Duration = _clock.GetElapsedTime(start),
                };
            }

            var authorized = request.With(request.Decrypted!.WithToken(token.Authorization));
            var result = await ExchangeAsync(authorized, http, left, cancellation) with
            {
                StartedAt = startedAt,
                Duration = _clock.GetElapsedTime(start),
            };
            if (result.TimedOut && _timeout - left > SlowTokenThreshold)
            {
                return result with
                {
                    Error = $"{result.Error} Fetching the OAuth token took {TimeText.Short(_timeout - left)} of the attempt's "
                        + "timeout.",
                };
            }

            if (result.Status is not ((int)HttpStatusCode.Unauthorized or (int)HttpStatusCode.Forbidden))
            {
                return result;
            }

            var isNew = token.At >= start;
            // A 403 for a new token is about the event or the client, so yet another token would not help the next event.
            if (!isNew || result.Status == (int)HttpStatusCode.Unauthorized)
            {
                tokens.Tokens.Forget(client, token);
            }

            refused = ResponseReader.WithNewToken(result);
            if (isNew)
            {
                return refused;
            }

            if (result.RetryAfter > TimeSpan.Zero)
            {
                return result;
            }
        }
    }

    /// <summary>
    /// Sends the request and reads the response under one deadline. If a reused connection is stale, the request is resent once
    /// on a new connection. That is not another attempt, but the endpoint may receive the event twice.
    /// </summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<PostResult> ExchangeAsync(
        PostRequest request, EndpointClient http, TimeSpan timeout, CancellationToken cancellation)
    {
        var deadline = _deadlines.Get();
        deadline.CancelAfter(timeout);
        var stopping = cancellation.UnsafeRegister(static deadline => ((CancellationTokenSource)deadline!).Cancel(), deadline);
        try
        {
            var exchange = new HttpExchange(deadline, timeout, _clock) { Sent = request.IsTest ? new MemoryStream() : null };
            var result = await SendAsync(http.Pooled, request, exchange, deadline.Token)
                ?? await SendAsync(http.Unpooled, request, exchange.Repeat(), deadline.Token);
            if (result!.Status is null)
            {
                cancellation.ThrowIfCancellationRequested();
            }

            return result;
        }
        finally
        {
            await stopping.DisposeAsync();
            _deadlines.Return(deadline);
        }
    }

    /// <summary>
    /// Returns the POST's result, or null if it must be resent because a reused connection was closed, was out of sync or
    /// returned 408.
    /// </summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<PostResult?> SendAsync(
        HttpMessageInvoker client, PostRequest request, HttpExchange exchange, CancellationToken deadline)
    {
        exchange.Begin();
        try
        {
            using var message = CreateMessage(request, exchange, _clock.GetUtcNow());
            using var response = await client.SendAsync(message, deadline);
            var body = await BodyReader.ReadAsync(response, request, exchange, deadline);
            return CreateResult(response, body, request, exchange);
        }
        catch (Exception e)
        {
            using var response = exchange.IsIdleTimeout ? null : exchange.ReadLeniently();
            if (response is not null)
            {
                var body = await BodyReader.ReadAsync(response, request, exchange, CancellationToken.None);
                return CreateResult(response, body, request, exchange);
            }

            var timedOut = deadline.IsCancellationRequested;
            var error = FailureText.Describe(e, exchange.IsSent, exchange.Timeout, timedOut, request.HasClientCertificate);
            return exchange.IsReused && !timedOut
                ? null
                : new PostResult(Outcome.Failed, null, error, "", null, timedOut, exchange.StartedAt, exchange.Duration)
                {
                    ErrorKind = timedOut && exchange is { IsSent: false, IsResolving: true }
                        ? ErrorKind.NoNameServer
                        : FailureText.KindOf(e),
                    // A failed handshake is how an endpoint refuses a check's request without the certificate.
                    Reached = request.OmitsClientCertificate
                        ? exchange.IsSent || e.InnerException is TlsException { IsCertificateError: false }
                        : exchange.IsSent && EndpointTls.DescribeLateFailure(e, request.HasClientCertificate) is null,
                    Transcript = exchange.Sent is { } sent
                        ? new HttpTranscript(TranscriptWriter.RequestOf(sent.ToArray()), null)
                        : null,
                };
        }
        finally
        {
            exchange.End();
        }
    }

    private static PostMessage CreateMessage(PostRequest request, HttpExchange exchange, DateTimeOffset now)
    {
        var seconds = (now - request.Age).ToUnixTimeSeconds();
        var content = new ReadOnlyMemoryContent(request.Payload);
        content.Headers.TryAddWithoutValidation("Content-Type", PostBody.TypeOf(request.Payload.Span));
        var message = new PostMessage(RequestTarget.From(request.CallbackUrl), exchange)
        {
            Content = content,
            Version = HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        Add(message, "Accept", Accepted);
        Add(message, "User-Agent", UserAgent);
        var authorization = request.Settings.Authorization?.Value;
        Add(
            message, "Authorization",
            request.HasWrongAuthorization ? WrongCredentials.Authorization(authorization!) : authorization);
        Add(message, "webhook-id", request.WebhookId);
        Add(message, "webhook-timestamp", seconds.ToString(CultureInfo.InvariantCulture));
        Add(message, "webhook-sequence", request.Number.ToString(CultureInfo.InvariantCulture));
        Add(message, "webhook-complete-until", request.CompleteUntil.ToString(CultureInfo.InvariantCulture));
        if (request.Settings.SecretsAt(now) is { Count: > 0 } secrets)
        {
            secrets = request.HasUnknownSignature ? [WrongCredentials.SigningSecret, .. secrets] : secrets;
            Add(message, "webhook-signature", WebhookSignature.Sign(secrets, request.WebhookId, seconds, request.Payload.Span));
        }

        Add(message, "traceparent", request.TraceParent);
        Add(message, "webhook-test", request.IsTest ? "true" : null);
        foreach (var (name, value) in request.Settings.Headers ?? HeaderCollection.None)
        {
            Add(message, name, value?.Value);
        }

        return message;
    }

    /// <summary>Adds a header without validation, which would trim and split the value.</summary>
    private static void Add(HttpRequestMessage message, string name, string? value)
    {
        if (value is not null && !message.Headers.TryAddWithoutValidation(name, value))
        {
            throw new InvalidOperationException($"The value of the header {name} cannot be sent.");
        }
    }

    private PostResult CreateResult(HttpResponseMessage response, ResponseBody body, PostRequest request, HttpExchange exchange)
    {
        var status = (int)response.StatusCode;
        var result = new PostResult(
            AttemptRules.Classify(status), status, null, body.Excerpt, null, TimedOut: false, exchange.StartedAt,
            exchange.Duration)
        {
            Reached = true,
        };
        if (!response.IsSuccessStatusCode)
        {
            var now = _clock.GetUtcNow();
            var (kind, problem) = ResponseReader.Explain(response, body, request, now);
            result = result with
            {
                Error = problem,
                ErrorKind = kind,
                RetryAfter = ResponseReader.RetryAfter(response, now),
            };
        }
        else if (ResponseReader.FindFirewall(response) is { } firewall)
        {
            result = result with
            {
                Outcome = Outcome.Failed,
                Error = FirewallChallenge.Describe(firewall, status),
                ErrorKind = ErrorKind.EndpointSetup,
            };
        }

        return exchange.Sent is not { } sent
            ? result
            : result with
            {
                Warning = result.Outcome == Outcome.Delivered ? ResponseReader.WarningFor(response, body, request) : null,
                Transcript = new HttpTranscript(
                    TranscriptWriter.RequestOf(sent.ToArray()), TranscriptWriter.ResponseOf(response, body.Text, request)),
            };
    }

    /// <summary>
    /// Pools cancellation sources that have not fired, to avoid allocating a source and a timer for every POST.
    /// </summary>
    private sealed class DeadlinePolicy : PooledObjectPolicy<CancellationTokenSource>
    {
        public override CancellationTokenSource Create() => new();

        public override bool Return(CancellationTokenSource obj) => obj.TryReset();
    }
}
