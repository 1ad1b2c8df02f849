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

    /// <summary>Remoting tries only the last IPv4 address of a name.</summary>
    private static async Task<IPAddress?> ResolveAsync(string host, CancellationToken cancellation) =>
        IPAddress.TryParse(host, out var address)
            ? address
            : (await Dns.GetHostAddressesAsync(host, AddressFamily.InterNetwork, cancellation)).LastOrDefault();
}
