using Webhook.Cluster.Security.Encryption;

namespace Webhook.Cluster.Clustering;

/// <summary>Section <c>Webhook:Remoting</c>.</summary>
public sealed class RemotingOptions
{
    /// <summary>Host name or address to bind to.</summary>
    public string HostName { get; set; } = "127.0.0.1";

    /// <summary>Port to bind to; 0 takes a free one.</summary>
    public int Port { get; set; } = 4053;

    /// <summary>
    /// The host name that other nodes and senders use to reach this node, if it differs from <see cref="HostName"/>.
    /// </summary>
    public string? PublicHostName { get; set; }

    /// <summary>
    /// An IPv4 network in CIDR notation. The node uses its own address in that network as <see cref="PublicHostName"/>.
    /// </summary>
    public string? PublicNetwork { get; set; }

    /// <summary>
    /// Whether the names of nodes and senders resolve to IPv6 addresses instead of IPv4 addresses. Remoting uses only one of the
    /// two families. <see cref="HostName"/> does not decide, because <c>::</c> also listens on IPv4.
    /// </summary>
    public bool ResolveToIPv6 { get; set; }

    /// <summary>Whether <see cref="PublicHostName"/> was taken from a network interface instead of the settings.</summary>
    internal bool IsAddressDetected { get; set; }

    /// <summary>The <c>host:port</c> at which other nodes and senders reach this node.</summary>
    internal string PublicAddress => $"{(string.IsNullOrEmpty(PublicHostName) ? HostName : PublicHostName)}:{Port}";

    /// <summary>The mutual TLS settings. Without them, remoting is unencrypted and unauthenticated.</summary>
    public TlsOptions Tls { get; set; } = new();

    /// <summary>Whether the node may listen beyond loopback without <see cref="Tls"/>.</summary>
    public bool AllowPlaintext { get; set; }
}
