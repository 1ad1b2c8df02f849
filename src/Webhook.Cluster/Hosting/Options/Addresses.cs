using Akka.Actor;
using Webhook.Cli;
using Webhook.Cluster.Clustering;
using Webhook.Delivery;
using Webhook.Messages;

namespace Webhook.Cluster.Hosting.Options;

/// <summary>Validates the remoting and cluster settings: host names, ports, seed nodes and networks.</summary>
internal static class Addresses
{
    public static IEnumerable<string> Validate(RemotingOptions options)
    {
        if (!IsHost(options.HostName))
        {
            yield return "Webhook:Remoting:HostName is invalid. Use a host name or IP address without a scheme or port, such as "
                + "127.0.0.1.";
        }

        if (options.Port is < 0 or > 65535)
        {
            yield return "Webhook:Remoting:Port is out of range. Use an integer from 0 to 65535.";
        }

        if (!string.IsNullOrEmpty(options.PublicHostName) && !IsHost(options.PublicHostName))
        {
            yield return "Webhook:Remoting:PublicHostName is invalid. Use a host name or IP address without a scheme or port.";
        }

        if (options is { HostName: "0.0.0.0" or "::", PublicHostName: null or "", PublicNetwork: null or "" })
        {
            yield return "Webhook:Remoting:PublicHostName is missing, but HostName binds to all interfaces. Set it to the "
                + "address that other nodes and senders connect to.";
        }

        if (RemotingNames.ListensOnWrongFamily(options.HostName, options.PublicHostName, options.ResolveToIPv6))
        {
            yield return "Webhook:Remoting:HostName is an IPv4 address, but with ResolveToIPv6, other nodes connect to the IPv6 "
                + "address of PublicHostName. Set HostName to \"::\", which listens on both families.";
        }
    }

    /// <summary>Looks up the name to listen on. Remoting's own error would be a series of stack traces.</summary>
    /// <exception cref="InvalidSettingsException">The name has no address of the family that remoting uses.</exception>
    public static void RequireListenFamily(RemotingOptions options)
    {
        var lookup = RemotingNames.LacksFamilyAsync(options.HostName, options.ResolveToIPv6, CancellationToken.None);
        if (lookup.GetAwaiter().GetResult())
        {
            var problem = RemotingNames.DescribeMissingFamily(options.HostName, options.ResolveToIPv6, RemotingNames.NodeSetting);
            throw new InvalidSettingsException($"Webhook:Remoting:HostName {problem}");
        }
    }

    public static IEnumerable<string> Validate(ClusterOptions options, bool usesTls)
    {
        var protocol = usesTls ? "akka.ssl.tcp" : "akka.tcp";
        for (var i = 0; i < options.SeedNodes.Length; i++)
        {
            if (!IsNode(options.SeedNodes[i], protocol))
            {
                yield return $"Webhook:Cluster:SeedNodes:{i} is not a valid node address. Use the format "
                    + $"{protocol}://{NetworkSetup.SystemName}@host:port.";
            }
        }

        if (options is { Discovery: Discovery.Database, SeedNodes: not [] })
        {
            yield return "Webhook:Cluster:Discovery is Database, which uses no seed nodes. Remove Webhook:Cluster:SeedNodes.";
        }

        if (options.StableAfter < PeerFailure.MinStableAfter || options.StableAfter > TimeSpan.FromMinutes(2))
        {
            yield return "Webhook:Cluster:StableAfter is out of range. Use a duration from 00:00:10 to 00:02:00.";
        }

        for (var i = 0; i < options.Roles.Length; i++)
        {
            var role = options.Roles[i];
            if (role.Length is 0 or > 64 || !role.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'))
            {
                yield return $"Webhook:Cluster:Roles:{i} is invalid. Use 1 to 64 letters, digits, '-', '_' or '.'.";
            }
            else if (role == NetworkSetup.DeliveryOffRole)
            {
                yield return $"Webhook:Cluster:Roles:{i} is reserved. To turn off delivery, use Webhook:Delivery:Enabled.";
            }
        }

        if (options.PassivateAfter < TimeSpan.FromMilliseconds(10) || options.PassivateAfter > TimeSpan.FromDays(1))
        {
            yield return "Webhook:Cluster:PassivateAfter is out of range. Use a duration from 00:00:00.010 to 1.00:00:00.";
        }
    }

    /// <summary>Whether <paramref name="seed"/> appears to be on another machine, judging by its address alone.</summary>
    public static bool IsRemoteHost(string seed, RemotingOptions self) =>
        ActorPath.TryParseAddress(seed, out var address)
        && address.System == NetworkSetup.SystemName
        && address.Host is { } host
        && !new[] { self.HostName, self.PublicHostName }.Contains(host, StringComparer.OrdinalIgnoreCase)
        && !LoopbackHost.Is(host);

    /// <summary>Whether <paramref name="text"/> is a network in CIDR notation, or a single address.</summary>
    public static bool IsNetwork(string text) => Networks.Parse(text) is not null;

    private static bool IsHost(string text) => Uri.CheckHostName(text) != UriHostNameType.Unknown;

    private static bool IsNode(string text, string protocol) =>
        ActorPath.TryParseAddress(text, out var address)
        && address is { Host: { } host, Port: > 0 and <= 65535 }
        && address.Protocol == protocol
        && address.System == NetworkSetup.SystemName
        && IsHost(host);
}
