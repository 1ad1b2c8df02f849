using System.Net.Sockets;
using Akka.Actor;
using Webhook.Messages;

namespace Webhook.Cluster.Clustering;

/// <summary>Asks a member to connect to the sender's address.</summary>
public sealed record CheckPort : INodeReportMessage;

/// <summary>The reply to <see cref="CheckPort"/>.</summary>
/// <param name="Error">
/// The name of the socket error, <see cref="PortCheck.NoIPv4Address"/> or <see cref="PortCheck.NoIPv6Address"/>; null if the
/// member connected.
/// </param>
public sealed record PortChecked(string? Error) : INodeReportMessage;

/// <summary>
/// Tests a joining node's port with a new TCP connection. A message would prove nothing, because remoting sends it over the
/// connection that the joining node opened.
/// </summary>
internal static class PortCheck
{
    public const string NoIPv4Address = "NoIPv4Address";
    public const string NoIPv6Address = "NoIPv6Address";

    /// <summary>Remoting's <c>connection-timeout</c>.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static async Task<PortChecked> RunAsync(Address node, bool resolveToIPv6)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        try
        {
            if (node is not { Host: { } host, Port: { } port })
            {
                return new PortChecked(nameof(SocketError.HostNotFound));
            }

            if (await RemotingNames.ResolveAsync(host, resolveToIPv6, timeout.Token) is not { } address)
            {
                return new PortChecked(resolveToIPv6 ? NoIPv6Address : NoIPv4Address);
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
}
