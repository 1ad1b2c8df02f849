using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Webhook.Delivery;

/// <summary>This node lacks a resource that every POST needs. The endpoint is not at fault.</summary>
/// <param name="reason">The message for operators.</param>
internal sealed class NodeFaultException(string reason) : IOException(reason)
{
    /// <summary>Maps a socket error to a node fault; null if the endpoint may have caused it.</summary>
    /// <param name="error">The error from connecting.</param>
    /// <param name="family">The address family of the destination.</param>
    public static NodeFaultException? From(SocketError error, AddressFamily family) => error switch
    {
        SocketError.TooManyOpenSockets => new("This node is out of file handles. Raise its open file limit (ulimit -n)."),
        SocketError.NoBufferSpaceAvailable => new("This node is out of memory for new connections."),
        // A machine without IPv6 connectivity reports the same error, so check for a route first.
        SocketError.AddressNotAvailable when family == AddressFamily.InterNetwork || HasRoute(family) =>
            new("This node is out of local ports. Widen net.ipv4.ip_local_port_range."),
        SocketError.AddressNotAvailable or SocketError.NetworkUnreachable or SocketError.NetworkDown when !HasRoute(null) =>
            new("This node has no route to any network."),
        _ => null,
    };

    /// <summary>Tries to open a socket, and returns the fault that prevents it, if any.</summary>
    public static NodeFaultException? CheckSockets()
    {
        try
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            return null;
        }
        catch (SocketException e)
        {
            return From(e.SocketErrorCode, AddressFamily.InterNetwork);
        }
    }

    /// <summary>Whether the machine has a gateway for <paramref name="family"/>, or for any family if it is null.</summary>
    public static bool HasRoute(AddressFamily? family)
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
