using System.Net;
using System.Net.Sockets;

namespace Webhook.Messages;

/// <summary>Resolves host names as Akka remoting does: in only one address family, and to only one address.</summary>
internal static class RemotingNames
{
    /// <summary>The setting that selects a node's address family.</summary>
    public const string NodeSetting = "Webhook:Remoting:ResolveToIPv6";

    /// <summary>The address that remoting would connect to; null if the name has addresses only in the other family.</summary>
    /// <exception cref="SocketException">The name has no address at all, or the lookup failed.</exception>
    public static async Task<IPAddress?> ResolveAsync(string host, bool toIPv6, CancellationToken cancellation)
    {
        if (IPAddress.TryParse(host, out var literal))
        {
            return literal;
        }

        // GetHostEntry orders the addresses as remoting's lookup does. Not its asynchronous form: .NET runs those lookups of one
        // name one after the other, so with slow DNS, remoting's own lookup would time out behind ours.
        var lookup = Task.Factory.StartNew(
            () => Dns.GetHostEntry(host), cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        var entry = await lookup.WaitAsync(cancellation).ConfigureAwait(false);
        if (entry.AddressList.Length == 0)
        {
            throw new SocketException((int)SocketError.HostNotFound);
        }

        return ChooseAddress(entry.AddressList, toIPv6);
    }

    /// <summary>Whether <paramref name="host"/> has addresses only in the other family. False if the lookup fails.</summary>
    public static async Task<bool> LacksFamilyAsync(string host, bool toIPv6, CancellationToken cancellation)
    {
        try
        {
            return await ResolveAsync(host, toIPv6, cancellation).ConfigureAwait(false) is null;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or ArgumentException)
        {
            return false;
        }
    }

    /// <summary>Says that <paramref name="host"/> lacks the family that <paramref name="setting"/> selects.</summary>
    public static string DescribeMissingFamily(string host, bool toIPv6, string setting) =>
        toIPv6
            ? $"{host} has no IPv6 address. Give it one, or set {setting} to false."
            : $"{host} has no IPv4 address. To use its IPv6 address, set {setting} to true.";

    /// <summary>Whether a process listens only on IPv4, but announces a name that its peers resolve to IPv6.</summary>
    public static bool ListensOnWrongFamily(string hostName, string? publicHostName, bool toIPv6) =>
        toIPv6
        && Uri.CheckHostName(hostName) == UriHostNameType.IPv4
        && Uri.CheckHostName(publicHostName) == UriHostNameType.Dns;

    /// <summary>The first address of the family, preferring those that are not link-local.</summary>
    internal static IPAddress? ChooseAddress(IEnumerable<IPAddress> addresses, bool toIPv6)
    {
        var family = toIPv6 ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork;
        var candidates = addresses.Where(address => address.AddressFamily == family).ToList();
        return candidates.Find(address => !IsLinkLocal(address)) ?? candidates.FirstOrDefault();
    }

    private static bool IsLinkLocal(IPAddress address) =>
        address.IsIPv6LinkLocal || address.GetAddressBytes() is [169, 254, _, _];
}
