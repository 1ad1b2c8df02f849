using System.Net;
using System.Net.NetworkInformation;

namespace Webhook.Messages;

/// <summary>
/// Validates the address to which nodes send receipts after a connection has broken. Until then, Akka replies over the sender's
/// own connection, so an unreachable address would go unnoticed.
/// </summary>
internal static class ReplyAddress
{
    private static readonly TimeSpan DnsTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Explains why a node on <paramref name="nodeHost"/> cannot reply to this sender; null if no problem is apparent.
    /// </summary>
    /// <param name="nodeHost">The node's host name or IP address.</param>
    /// <param name="options">The sender's options.</param>
    /// <param name="lookUp">Resolves a host name.</param>
    public static string? Validate(string? nodeHost, LessonEventSenderOptions options, Func<string, Task<IPAddress[]>> lookUp)
    {
        var (name, advertised) = options.PublicHostName is { } other
            ? (nameof(options.PublicHostName), other)
            : (nameof(options.HostName), options.HostName);
        if (IPAddress.TryParse(advertised, out var all) && (all.Equals(IPAddress.Any) || all.Equals(IPAddress.IPv6Any)))
        {
            return $"{name} is {advertised}, a wildcard address that nodes cannot connect to. Set PublicHostName to the address "
                + "at which nodes can reach this machine.";
        }

        if (RemotingNames.ListensOnWrongFamily(options.HostName, options.PublicHostName, options.ResolveToIPv6))
        {
            return $"HostName is {options.HostName}, an IPv4 address, but ResolveToIPv6 is set, so nodes would send receipts to "
                + $"the IPv6 address of {advertised}. Set HostName to \"::\", which listens on both families.";
        }

        return LoopbackHost.Is(advertised) && !IsThisMachine(nodeHost, lookUp)
            ? $"{name} is {advertised}, a loopback address that the node at {nodeHost} cannot send receipts to. Use an address "
                + "at which nodes can reach this machine."
            : null;
    }

    /// <summary>A host name that cannot be resolved right now is assumed to be local.</summary>
    private static bool IsThisMachine(string? host, Func<string, Task<IPAddress[]>> lookUp) =>
        host is null
        || LoopbackHost.Is(host)
        || Resolve(host.Trim('[', ']'), lookUp) is not { Length: > 0 } addresses
        || addresses.Any(IsLocal);

    private static IPAddress[] Resolve(string host, Func<string, Task<IPAddress[]>> lookUp)
    {
        if (IPAddress.TryParse(host, out var address))
        {
            return [address];
        }

        try
        {
            var found = lookUp(host);
            return found.Wait(DnsTimeout) ? found.Result : [];
        }
        catch (AggregateException)
        {
            return [];
        }
    }

    private static bool IsLocal(IPAddress address) =>
        IPAddress.IsLoopback(address)
        || NetworkInterface
            .GetAllNetworkInterfaces().Any(i => i.GetIPProperties().UnicastAddresses.Any(a => a.Address.Equals(address)));
}
