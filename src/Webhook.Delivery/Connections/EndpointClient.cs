using System.Net;
using System.Text;

namespace Webhook.Delivery;

/// <summary>
/// The HTTP handlers and OAuth tokens for one TLS identity. A handler gives any of its connections to any request for the same
/// host, even without pooling, so identities share no handler.
/// </summary>
internal sealed class EndpointClient : IDisposable
{
    private const int MaxHeaderKilobytes = 32;

    private readonly TlsCredentials? _credentials;

    /// <summary>Takes ownership of <paramref name="credentials"/>, which are null for the shared client.</summary>
    public EndpointClient(
        DeliveryOptions options, EndpointConnector connector, IdleConnections idle, TlsCredentials? credentials,
        ISecretDecryptor secrets, TimeProvider clock)
    {
        _credentials = credentials;
        Pooled = CreateInvoker(options, connector, idle, Timeout.InfiniteTimeSpan);
        Unpooled = CreateInvoker(options, connector, idle, TimeSpan.Zero);
        TokenClient = new TokenClient(options, connector, credentials, secrets, clock);
        Tokens = new TokenCache(TokenClient.FetchAsync, clock);
    }

    public HttpMessageInvoker Pooled { get; }

    /// <summary>Opens a new connection for each request.</summary>
    public HttpMessageInvoker Unpooled { get; }

    public TokenClient TokenClient { get; }

    public TokenCache Tokens { get; }

    public void Dispose()
    {
        Pooled.Dispose();
        Unpooled.Dispose();
        TokenClient.Dispose();
        _credentials?.Dispose();
    }

    private HttpMessageInvoker CreateInvoker(
        DeliveryOptions options, EndpointConnector connector, IdleConnections idle, TimeSpan lifetime) =>
        new(
            new SocketsHttpHandler
            {
                AllowAutoRedirect = false,
                UseProxy = false,
                UseCookies = false,
                AutomaticDecompression = DecompressionMethods.None,
                ActivityHeadersPropagator = null,
                RequestHeaderEncodingSelector = static (_, _) => Encoding.UTF8,
                MaxResponseHeadersLength = MaxHeaderKilobytes,
                ConnectTimeout = options.Timeout,
                MaxResponseDrainSize = lifetime == TimeSpan.Zero ? 0 : BodyReader.MaxDrainedBytes,
                ResponseDrainTimeout = HttpExchange.AfterStatusTimeout,
                PooledConnectionLifetime = lifetime,
                PooledConnectionIdleTimeout = TimeSpan.FromMinutes(5),
                ConnectCallback = (context, cancellation) => connector.ConnectAsync(context, _credentials, cancellation),
                PlaintextStreamFilter = (context, _) =>
                    ValueTask.FromResult<Stream>(
                        new HttpExchange.RecordedStream(
                            context.PlaintextStream, ((PostMessage)context.InitialRequestMessage).Exchange, idle)),
            });
}
