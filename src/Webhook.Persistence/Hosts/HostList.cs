using System.Net;

namespace Webhook.Persistence.Hosts;

/// <summary>The hosts of a connection string that has more than one.</summary>
/// <param name="Names">The hosts, in the order in which to try them.</param>
/// <param name="ExplicitTimeout">The connect timeout, if the connection string sets one.</param>
internal sealed record HostList(string[] Names, TimeSpan? ExplicitTimeout)
{
    /// <summary>Returns null for a single host.</summary>
    /// <param name="hosts">The hosts, separated by commas.</param>
    /// <param name="isBalanced">Whether the operator asked for load balancing. Each node then has its own order.</param>
    /// <param name="explicitSeconds">The connect timeout, if the connection string sets one. Zero means no limit.</param>
    public static HostList? Parse(string? hosts, bool isBalanced, int? explicitSeconds)
    {
        var names = Split(hosts);
        if (names.Length < 2)
        {
            return null;
        }

        if (isBalanced)
        {
            Random.Shared.Shuffle(names);
        }

        return new HostList(names, explicitSeconds switch
        {
            null => null,
            0 => Timeout.InfiniteTimeSpan,
            var seconds => TimeSpan.FromSeconds(seconds.Value),
        });
    }

    /// <summary>Whether any comma-separated host is neither loopback nor a Unix socket. A host may have a port.</summary>
    public static bool HasRemote(string? hosts) => !Split(hosts).All(host =>
        host[0] is '/' or '@' || IsLoopback(host) || IsLoopback(host.Split(host[0] == '[' ? ']' : ':')[0]));

    private static string[] Split(string? hosts) =>
        (hosts ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static bool IsLoopback(string host) =>
        host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(host.Trim('[', ']'), out var address) && IPAddress.IsLoopback(address));
}
