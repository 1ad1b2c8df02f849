using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Webhook.Messages;

/// <summary>Finds out why a sender gets no receipts by remoting, whose own errors do not say.</summary>
internal static class RemotingDiagnosis
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns a finding for each contact point, and one for the sender's own name if that is suspect.</summary>
    public static async Task<List<string>> RunAsync(
        LessonEventSenderOptions options, bool wasConnected, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(Timeout);
        var ownName = options.PublicHostName ?? options.HostName;
        var lacksFamily = RemotingNames.LacksFamilyAsync(ownName, options.ResolveToIPv6, timeout.Token);
        var checks = options.ContactPoints.Select(point => CheckAsync(point, options, wasConnected, timeout.Token));
        List<string> findings = [.. await Task.WhenAll(checks).ConfigureAwait(false)];
        if (await lacksFamily.ConfigureAwait(false))
        {
            var (family, needed) = options.ResolveToIPv6 ? ("IPv6", "false") : ("IPv4", "true");
            findings.Add(
                $"This sender's name, {ownName}, has no {family} address, so nodes can connect to it only if their "
                    + $"{RemotingNames.NodeSetting} is {needed}.");
        }

        cancellation.ThrowIfCancellationRequested();
        return findings;
    }

    /// <summary>Opens a TCP connection to the address that remoting uses for <paramref name="contactPoint"/>.</summary>
    private static async Task<string> CheckAsync(
        string contactPoint, LessonEventSenderOptions options, bool wasConnected, CancellationToken timeout)
    {
        var address = contactPoint.Split('@')[^1].TrimEnd('/');
        var colon = address.LastIndexOf(':');
        var host = address[..colon];
        var port = int.Parse(address[(colon + 1)..], CultureInfo.InvariantCulture);
        IPAddress? target = null;
        try
        {
            target = await RemotingNames.ResolveAsync(host, options.ResolveToIPv6, timeout).ConfigureAwait(false);
            if (target is null)
            {
                return RemotingNames.DescribeMissingFamily(
                    host, options.ResolveToIPv6, $"the sender's option {nameof(options.ResolveToIPv6)}");
            }

            using var client = new TcpClient();
            await client.ConnectAsync(target, port, timeout).ConfigureAwait(false);
            return wasConnected
                ? $"{address} accepts connections."
                : $"{address} is reachable but is not responding. Check that the contact point exactly matches the node's "
                    + "Webhook:Remoting:PublicHostName (or HostName) and Port, that TLS is enabled on both sides or neither, "
                    + $"and that nodes can reach this process at {options.PublicHostName ?? options.HostName}.";
        }
        catch (SocketException e)
        {
            return $"{address} is unreachable: {e.Message}.{AdviseOnFamily(e.SocketErrorCode, host, target)}";
        }
        catch (OperationCanceledException)
        {
            return $"{address} is unreachable: the connection timed out after {Timeout.TotalSeconds} s.";
        }
    }

    /// <summary>Names the setting that can cause this error if the node or the sender uses only the other family.</summary>
    private static string AdviseOnFamily(SocketError error, string host, IPAddress? target) =>
        (error, target?.AddressFamily) switch
        {
            (SocketError.ConnectionRefused, AddressFamily.InterNetworkV6) =>
                " If that node is running, check that its Webhook:Remoting:HostName is \"::\", which includes IPv6.",
            (SocketError.NetworkUnreachable, AddressFamily.InterNetwork) when !IPAddress.TryParse(host, out _) =>
                " If this machine has only IPv6, set the sender's option ResolveToIPv6 to true.",
            _ => "",
        };
}
