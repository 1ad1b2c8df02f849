using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Webhook.Messages;

/// <summary>Makes requests to the nodes' HTTP API. Anything but a node's own 200 response is a failure.</summary>
internal sealed class ApiConnection : IDisposable
{
    /// <summary>Nodes respond within about ten seconds, even if their database does not.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    private static readonly string UserAgent =
        $"Webhook.Messages/{typeof(ApiConnection).Assembly.GetName().Version?.ToString(3)}";

    private readonly Uri _url;
    private readonly string? _authorization;
    private readonly ConnectionPool _connections;
    private volatile bool _hasSucceeded;

    /// <exception cref="ArgumentException">The URL or the key is invalid. The message quotes neither.</exception>
    public ApiConnection(LessonEventSenderOptions options)
    {
        _url = Uri.TryCreate($"{options.Url?.Trim().TrimEnd('/')}/", UriKind.Absolute, out var url)
            && url is { Scheme: "https" or "http", UserInfo: "", Query: "", Fragment: "" }
                ? url
                : throw new ArgumentException(
                    "Url is invalid. Use the nodes' base URL, such as https://webhooks.example.com, without credentials or "
                        + "a query.",
                    nameof(options));
        var key = options.ApiKey?.Trim() ?? "";
        if (key.AsSpan().ContainsAnyExceptInRange('!', '~'))
        {
            throw new ArgumentException(
                "ApiKey contains a space or a character that is not ASCII. Use only the key, without \"Bearer\".",
                nameof(options));
        }

        ExposesKey = key.Length > 0 && _url is { Scheme: "http", IsLoopback: false };
        _authorization = key.Length > 0 ? $"Bearer {key}" : null;
        _connections = new ConnectionPool(Timeout, Dns.GetHostAddressesAsync);
    }

    /// <summary>Whether the key crosses a network unencrypted.</summary>
    public bool ExposesKey { get; }

    /// <summary>The likely cause of a missing response. The settings are not suspect once a request has succeeded.</summary>
    public string SilenceAdvice => _hasSucceeded ? ConnectionMonitor.FailoverAdvice : "Check Url, the proxy and the firewall.";

    public void Dispose() => _connections.Dispose();

    /// <summary>Makes one request, and returns the response body.</summary>
    /// <param name="method">The request's method.</param>
    /// <param name="path">The path, relative to the base URL.</param>
    /// <param name="json">The request body; empty for none.</param>
    /// <param name="type">The type of the response body.</param>
    /// <param name="isExpected">Whether the body is a node's response to this very request.</param>
    /// <param name="cancellation">Aborts the request.</param>
    /// <exception cref="RequestFailedException">There was no response, or not the expected one.</exception>
    public async Task<T> SendAsync<T>(
        HttpMethod method, string path, ReadOnlyMemory<byte> json, JsonTypeInfo<T> type, Func<T, bool> isExpected,
        CancellationToken cancellation)
        where T : class
    {
        using var request = new HttpRequestMessage(method, new Uri(_url, path));
        AddHeaders(request);
        if (!json.IsEmpty)
        {
            request.Content = new ReadOnlyMemoryContent(json) { Headers = { ContentType = new("application/json") } };
        }

        try
        {
            using var response = await _connections.SendAsync(request, cancellation).ConfigureAwait(false);
            var body = await response.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false);
            if (response.StatusCode != HttpStatusCode.OK)
            {
                throw RequestFailedException.From(request, response, TryRead(body, HttpJson.Default.NodeProblem));
            }

            if (TryRead(body, type) is not { } value || !isExpected(value))
            {
                throw RequestFailedException.From(request, response, null);
            }

            _hasSucceeded = true;
            return value;
        }
        catch (HttpRequestException e)
        {
            throw RequestFailedException.From(request, e);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new RequestFailedException($"{method} {request.RequestUri} timed out. {SilenceAdvice}") { IsTimeout = true };
        }
    }

    private void AddHeaders(HttpRequestMessage request)
    {
        if (_authorization is not null)
        {
            request.Headers.TryAddWithoutValidation("Authorization", _authorization);
        }

        request.Headers.TryAddWithoutValidation("Accept", "application/json");
        // Web application firewalls reject requests without a user agent.
        request.Headers.TryAddWithoutValidation("User-Agent", UserAgent);
        // A cached checkpoint would hide a restore.
        request.Headers.TryAddWithoutValidation("Cache-Control", "no-store, no-cache");
    }

    private static T? TryRead<T>(Stream body, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(body, type);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
