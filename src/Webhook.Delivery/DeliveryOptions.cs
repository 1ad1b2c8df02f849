namespace Webhook.Delivery;

/// <summary>Section <c>Webhook:Delivery</c>.</summary>
public sealed class DeliveryOptions
{
    /// <summary>From the start of a failed attempt to its retry; also how long a refused event is deferred.</summary>
    public TimeSpan Interval { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>How many retries follow a failure.</summary>
    public int Retries { get; set; } = 3;

    /// <summary>For a whole exchange: name look-up, connect, TLS, request, response and its body.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(15);

    /// <summary>The most POSTs in flight on one node, beside those that are slow; null for what its memory allows.</summary>
    public int? MaxInFlightPerNode { get; set; }

    /// <summary>
    /// The most POSTs in flight on one node to one host of callback URLs, beside those that are slow; null for what other hosts
    /// leave.
    /// </summary>
    public int? MaxInFlightPerHost { get; set; }

    /// <summary>The most events that one subscription may hold.</summary>
    public int OutboxLimit { get; set; } = 10_000;

    /// <summary>Networks in CIDR form that may be reached though they are private, loopback or reserved.</summary>
    public string[] AllowedNetworks { get; set; } = [];

    /// <summary>Whether callback URLs may be plain <c>http</c>.</summary>
    public bool AllowHttp { get; set; }

    /// <summary>
    /// HTTP proxy that all POSTs go through, such as <c>http://proxy.example.com:3128</c>, if need be with name and password.
    /// </summary>
    public string? Proxy { get; set; }

    /// <summary>
    /// Whether the proxy looks up host names, since nodes cannot. Then only the proxy's rules keep POSTs out of the own network.
    /// </summary>
    public bool ProxyLooksUpNames { get; set; }

    /// <summary>
    /// Addresses or networks in CIDR form from which requests reach customers, who are shown them. Nodes choose nothing by it.
    /// </summary>
    public string[] SourceAddresses { get; set; } = [];

    /// <summary>
    /// How long to wait for the outcome of a test: it may wait for a permit as long as another attempt takes, and then takes as
    /// long itself.
    /// </summary>
    internal TimeSpan TestTimeout => (2 * Timeout) + TimeSpan.FromSeconds(5);
}
