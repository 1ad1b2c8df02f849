using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Webhook.Delivery;

namespace Webhook.Cluster.Security;

/// <summary>
/// Limits connections per client network, so that one client cannot exhaust them. Otherwise health checks would fail and the node
/// would be restarted.
/// </summary>
internal sealed partial class ConnectionLimiter(int maxPerNetwork, TimeProvider clock, ILogger<ConnectionLimiter> log)
{
    private readonly LogRateLimiter _warnings = new(1, clock);
    private readonly ConcurrentDictionary<string, int> _open = new(StringComparer.Ordinal);

    /// <summary>The number of networks with an open connection.</summary>
    public int Networks => _open.Count;

    /// <summary>
    /// Passes <paramref name="connection"/> to <paramref name="serve"/>, or aborts it if its network is at the limit, or the
    /// node is nearly out of file handles.
    /// </summary>
    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate serve)
    {
        if (connection.Features.Get<IConnectionSocketFeature>() is { } tcp && FileHandleReserve.RefusesInbound(tcp.Socket))
        {
            Refuse(connection, "This node is nearly out of file handles. Raise its limit (ulimit -Hn).");
            return;
        }

        var network = GetNetwork((connection.RemoteEndPoint as IPEndPoint)?.Address);
        try
        {
            if (_open.AddOrUpdate(network, 1, static (_, open) => open + 1) > maxPerNetwork)
            {
                Refuse(connection, $"That client's network already has {maxPerNetwork} connections.");
                return;
            }

            await serve(connection);
        }
        finally
        {
            if (_open.AddOrUpdate(network, 0, static (_, open) => open - 1) == 0)
            {
                _open.TryRemove(new KeyValuePair<string, int>(network, 0));
            }
        }
    }

    /// <summary>
    /// Returns the key under which a client's requests and connections are counted: its IPv4 address, or its IPv6 /64 prefix,
    /// since a single client usually controls a whole /64.
    /// </summary>
    public static string GetNetwork(IPAddress? address)
    {
        if (address is null or { IsIPv4MappedToIPv6: true } or { AddressFamily: System.Net.Sockets.AddressFamily.InterNetwork })
        {
            return (address?.MapToIPv4() ?? IPAddress.Any).ToString();
        }

        return Convert.ToHexString(address.GetAddressBytes().AsSpan(0, 8));
    }

    private void Refuse(ConnectionContext connection, string reason)
    {
        if (_warnings.TryAcquire().IsAllowed)
        {
            LogRefused(connection.RemoteEndPoint, reason);
        }

        connection.Abort(new ConnectionAbortedException(reason));
    }

    [LoggerMessage(LogLevel.Warning, "Refusing HTTP connections from {Client}. {Reason}")]
    private partial void LogRefused(EndPoint? client, string reason);
}
