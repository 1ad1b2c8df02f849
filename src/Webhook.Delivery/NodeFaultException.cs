using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Webhook.Delivery;

/// <summary>This node lacks what every POST needs. The endpoint has nothing to do with it.</summary>
/// <param name="reason">What is missing, in sentences for its operators.</param>
internal sealed class NodeFaultException(string reason) : IOException(reason)
{
    /// <summary>The fault that <paramref name="error"/> shows; null when it is the endpoint's.</summary>
    /// <param name="error">Why no connection could be made.</param>
    /// <param name="family">The kind of address that it was to go to.</param>
    public static NodeFaultException? Of(SocketError error, AddressFamily family) => error switch
    {
        SocketError.TooManyOpenSockets => new("This node has no free file handle. Raise its limit of open files (ulimit -n)."),
        SocketError.NoBufferSpaceAvailable => new("This node has no memory for another connection."),
        // Without any IPv6 network the error is the same.
        SocketError.AddressNotAvailable when family == AddressFamily.InterNetwork || HasRoute(family) =>
            new("This node has no free port. Widen its range (net.ipv4.ip_local_port_range)."),
        SocketError.AddressNotAvailable or SocketError.NetworkUnreachable or SocketError.NetworkDown when !HasRoute(null) =>
            new("This node has no route to any network."),
        _ => null,
    };

    /// <summary>The fault that keeps this node from opening any socket; null when it can.</summary>
    public static NodeFaultException? OfSockets()
    {
        try
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            return null;
        }
        catch (SocketException e)
        {
            return Of(e.SocketErrorCode, AddressFamily.InterNetwork);
        }
    }

    /// <summary>Whether a gateway leads to other networks, by addresses of one family or of any.</summary>
    private static bool HasRoute(AddressFamily? family)
    {
        try
        {
            return NetworkInterface.GetAllNetworkInterfaces().Any(network =>
                network.OperationalStatus == OperationalStatus.Up
                && network.GetIPProperties().GatewayAddresses.Any(gateway =>
                    family is null || gateway.Address.AddressFamily == family));
        }
        catch (NetworkInformationException)
        {
            return true;
        }
    }
}
