namespace Webhook.Messages;

/// <summary>Options for <see cref="LessonEventSender"/>.</summary>
/// <remarks>
/// <see cref="LessonEventSender.Connect(LessonEventSenderOptions)"/> validates the options. No property is required or init-only,
/// because the configuration binding source generator supports neither.
/// </remarks>
public sealed class LessonEventSenderOptions
{
    /// <summary>
    /// The nodes to contact first, as <c>host:port</c> or <c>akka.tcp://webhook@host:port</c> (<c>akka.ssl.tcp://</c> with TLS).
    /// The sender discovers the other nodes through them, so at least one must be reachable from time to time.
    /// </summary>
    public IReadOnlyList<string> ContactPoints { get; set; } = [];

    /// <summary>
    /// The host name or IP address on which this process listens for receipts. Nodes connect to it after the sender's own
    /// connection has broken. The default, <c>127.0.0.1</c>, works only with nodes on the same machine.
    /// </summary>
    public string HostName { get; set; } = "127.0.0.1";

    /// <summary>The port on which this process listens for receipts. The default, 0, picks a free port.</summary>
    public int Port { get; set; }

    /// <summary>
    /// The host name or IP address that nodes use to reach this process, if it differs from <see cref="HostName"/>.
    /// </summary>
    public string? PublicHostName { get; set; }

    /// <summary>
    /// Whether host names in <see cref="ContactPoints"/> and <see cref="HostName"/> resolve to IPv6 addresses instead of IPv4
    /// addresses. Remoting uses only one of the two families. IP addresses of both families work either way.
    /// </summary>
    public bool ResolveToIPv6 { get; set; }

    /// <summary>The TLS settings. Leave null if the cluster's remoting does not use TLS.</summary>
    public SenderTlsOptions? Tls { get; set; }

    /// <summary>
    /// The base URL of the nodes' HTTP API, such as <c>https://webhooks.example.com</c>. If set, events are sent over HTTPS,
    /// which needs no open port, and <see cref="ContactPoints"/>, <see cref="HostName"/>, <see cref="Port"/>,
    /// <see cref="PublicHostName"/>, <see cref="ResolveToIPv6"/> and <see cref="Tls"/> are ignored.
    /// </summary>
    public string? Url { get; set; }

    /// <summary>The API key for <see cref="Url"/>, with the role <c>sender</c>. Leave null if the node has no keys.</summary>
    public string? ApiKey { get; set; }

    /// <summary>
    /// The maximum number of events awaiting a receipt. Further calls wait for a free slot. The default is 1,000.
    /// </summary>
    public int MaxInFlight { get; set; } = 1_000;

    /// <summary>
    /// How long to wait for a receipt before the first retry. The wait doubles with each retry, up to <see cref="LongestWait"/>.
    /// The default is 1 second.
    /// </summary>
    public TimeSpan FirstWait { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>The maximum wait between retries. The default is 10 seconds.</summary>
    public TimeSpan LongestWait { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>How long disposing the sender waits for outstanding receipts. The default is 5 seconds.</summary>
    public TimeSpan DisposeTimeout { get; set; } = TimeSpan.FromSeconds(5);
}

/// <summary>
/// The mutual TLS settings with which a <see cref="LessonEventSender"/> and the cluster authenticate each other.
/// </summary>
public sealed class SenderTlsOptions
{
    /// <summary>
    /// The path of a PKCS#12 file with the sender's certificate and private key. The cluster's CA must have issued the
    /// certificate.
    /// </summary>
    public string CertificatePath { get; set; } = "";

    /// <summary>The password of the PKCS#12 file, or null if it has none.</summary>
    public string? Password { get; set; }

    /// <summary>The path of a PEM file with the cluster's CA certificate.</summary>
    public string AuthorityPath { get; set; } = "";
}
