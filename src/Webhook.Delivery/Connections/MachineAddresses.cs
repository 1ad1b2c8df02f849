using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Webhook.Delivery;

/// <summary>The IP addresses of the node's machine, behind which its own services and its neighbors listen.</summary>
internal static class MachineAddresses
{
    /// <summary>Lists the current addresses. That is far cheaper than a connection, so nothing is cached.</summary>
    /// <returns>No address if the call failed, which .NET does not report.</returns>
    public static IPAddress[] Read() =>
        [.. IPGlobalProperties.GetIPGlobalProperties().GetUnicastAddresses().Select(unicast => unicast.Address)];

    /// <summary>
    /// Whether <paramref name="address"/> is the IPv4 address <paramref name="own"/>, or in the /64 of that IPv6 address. An IPv4
    /// subnet does not count, because providers share those between tenants.
    /// </summary>
    public static bool Covers(IPAddress own, IPAddress address)
    {
        if (own.AddressFamily != AddressFamily.InterNetworkV6 || address.AddressFamily != AddressFamily.InterNetworkV6)
        {
            return own.Equals(address);
        }

        return own.GetAddressBytes().AsSpan(0, 8).SequenceEqual(address.GetAddressBytes().AsSpan(0, 8));
    }
}
