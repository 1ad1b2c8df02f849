using System.Net;
using System.Net.Sockets;

namespace Webhook.Delivery;

/// <summary>Parses IP networks from settings.</summary>
public static class Networks
{
    /// <summary>Parses a CIDR network or a single IP address; null if <paramref name="text"/> is neither.</summary>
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
    /// Rejects surprising forms that .NET accepts: 10 for 0.0.0.10, octal 012, and addresses with brackets, a port or a zone.
    /// </summary>
    private static bool IsPlain(string written, IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetwork
            ? address.ToString() == written
            : !written.AsSpan().ContainsAny('[', '%');
}
