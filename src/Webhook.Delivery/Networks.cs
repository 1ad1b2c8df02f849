using System.Net;
using System.Net.Sockets;

namespace Webhook.Delivery;

/// <summary>Reads networks as people write them.</summary>
public static class Networks
{
    /// <summary>The network that <paramref name="text"/> names: CIDR, or a single address. Null when it is neither.</summary>
    public static IPNetwork? Parse(string text)
    {
        var slash = text.IndexOf('/', StringComparison.Ordinal);
        var written = slash < 0 ? text : text[..slash];
        if (!IPAddress.TryParse(written, out var address) || !IsPlain(written, address))
        {
            return null;
        }

        return slash < 0 ? new IPNetwork(address, address.GetAddressBytes().Length * 8)
            : IPNetwork.TryParse(text, out var network) ? network
            : null;
    }

    /// <summary>
    /// The library also takes 10 for 0.0.0.10, 012 for an octal 10, and an address with brackets, port or interface.
    /// </summary>
    private static bool IsPlain(string written, IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetwork
            ? address.ToString() == written
            : !written.AsSpan().ContainsAny('[', '%');
}
