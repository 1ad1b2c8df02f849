using System.Net;
using System.Net.Sockets;
using Akka.Actor;

namespace Webhook.Cluster.Clustering;

/// <summary>Asks a member to connect to the sender's address. Nodes older than 0.13.0 cannot read this message.</summary>
public sealed record CheckPort : INodeReportMessage;

/// <summary>The reply to <see cref="CheckPort"/>.</summary>
/// <param name="Error">The name of the socket error; null if the member connected.</param>
public sealed record PortChecked(string? Error) : INodeReportMessage;

/// <summary>
/// Tests a joining node's port with a new TCP connection. A message would prove nothing, because remoting sends it over the
/// connection that the joining node opened.
/// </summary>
internal static class PortCheck
{
    /// <summary>Remoting's <c>connection-timeout</c>.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static async Task<PortChecked> RunAsync(Address node)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        try
        {
            if (node is not { Host: { } host, Port: { } port } || await ResolveAsync(host, timeout.Token) is not { } address)
            {
                return new PortChecked(nameof(SocketError.HostNotFound));
            }

            using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(address, port, timeout.Token);
            return new PortChecked(Error: null);
        }
        catch (SocketException e)
        {
            return new PortChecked($"{e.SocketErrorCode}");
        }
        catch (OperationCanceledException)
        {
            return new PortChecked(nameof(SocketError.TimedOut));
        }
    }

    /// <summary>
    /// The only one of a name's addresses that remoting tries: the first IPv4 address, preferring those that are not link-local.
    /// </summary>
    internal static IPAddress? ChooseAddress(IEnumerable<IPAddress> addresses)
    {
        var candidates = addresses.Where(address => address.AddressFamily == AddressFamily.InterNetwork).ToList();
        return candidates.Find(address => address.GetAddressBytes() is not [169, 254, ..]) ?? candidates.FirstOrDefault();
    }

    private static async Task<IPAddress?> ResolveAsync(string host, CancellationToken cancellation)
    {
        if (IPAddress.TryParse(host, out var address))
        {
            return address;
        }

        // Use the same lookup as remoting, so that the addresses come in the same order.
        var entry = await Dns.GetHostEntryAsync(host, cancellation);
        return ChooseAddress(entry.AddressList);
    }
}
