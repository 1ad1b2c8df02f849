using System.ComponentModel;
using System.Net;
using Webhook.Harness.Databases;

namespace Webhook.Chaos.Fleet;

/// <summary>
/// One network namespace for each node, connected by a local bridge, so that a node can be
/// disconnected. The addresses are reachable from this machine only.
/// </summary>
internal sealed class NetworkNamespaces : IAsyncDisposable
{
    /// <summary>A MAC address that no interface has.</summary>
    private const string BlackHole = "02:00:00:00:00:99";

    private readonly string _tag = Convert.ToString(Environment.ProcessId, 16);
    private readonly string _prefix;
    private readonly int _count;

    private NetworkNamespaces(int count)
    {
        _count = count;
        // Derived from the process id, so that concurrent runs do not collide.
        _prefix = $"10.{200 + (Environment.ProcessId % 50)}.{Environment.ProcessId / 50 % 250}";
    }

    /// <summary>The host's IP address on the bridge.</summary>
    public IPAddress Host => IPAddress.Parse($"{_prefix}.1");

    /// <summary>The network in CIDR notation.</summary>
    public string Network => $"{_prefix}.0/24";

    private string Bridge => $"whb{_tag}";

    /// <summary>Creates <paramref name="count"/> namespaces, or returns the reason why that is impossible.</summary>
    public static async Task<(NetworkNamespaces? Namespaces, string? Reason)> TryCreateAsync(int count)
    {
        if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess)
        {
            return (null, "network namespaces need Linux and root");
        }

        var namespaces = new NetworkNamespaces(count);
        try
        {
            await namespaces.CreateAsync();
            return (namespaces, null);
        }
        catch (Exception e) when (e is InvalidOperationException or Win32Exception)
        {
            await namespaces.DisposeAsync();
            return (null, e.Message.Trim());
        }
    }

    public IPAddress AddressOf(int node) => IPAddress.Parse($"{_prefix}.{node + 10}");

    /// <summary>The prefix that runs a command in a node's namespace.</summary>
    public IReadOnlyList<string> LauncherOf(int node) => ["ip", "netns", "exec", Namespace(node)];

    /// <summary>Disconnects a node from its peers, the database and the endpoints.</summary>
    public Task CutAsync(int node) => IpAsync("link", "set", Outside(node), "down");

    /// <summary>Reverts <see cref="CutAsync"/>.</summary>
    public Task JoinAsync(int node) => IpAsync("link", "set", Outside(node), "up");

    /// <summary>Drops all packets between a node and its peers. The database and the endpoints stay reachable.</summary>
    public Task IsolateAsync(int node) => ForEachPeerAsync(node, (from, to) => IpAsync(
        "-n", Namespace(from), "neigh", "replace", $"{AddressOf(to)}", "lladdr", BlackHole, "nud", "permanent", "dev", "eth0"));

    /// <summary>Reverts <see cref="IsolateAsync"/>.</summary>
    public Task RejoinAsync(int node) =>
        ForEachPeerAsync(node, (from, to) => IpAsync("-n", Namespace(from), "neigh", "del", $"{AddressOf(to)}", "dev", "eth0"));

    /// <summary>Drops all packets between a node and these ports of the host, on open and new connections. Neither end is told.</summary>
    public Task SilenceAsync(int node, IEnumerable<int> ports)
    {
        var set = string.Join(", ", ports);
        return NftAsync(node, $$"""
            table ip silence {
                chain in { type filter hook input priority 0; tcp sport { {{set}} } drop; }
                chain out { type filter hook output priority 0; tcp dport { {{set}} } drop; }
            }
            """);
    }

    /// <summary>Reverts <see cref="SilenceAsync"/>.</summary>
    public Task UnsilenceAsync(int node) => NftAsync(node, "delete table ip silence");

    public async ValueTask DisposeAsync()
    {
        for (var node = 0; node < _count; node++)
        {
            await TryAsync("link", "del", Outside(node));
            await TryAsync("netns", "del", Namespace(node));
        }

        await TryAsync("link", "del", Bridge);
    }

    private async Task CreateAsync()
    {
        await IpAsync("link", "add", Bridge, "type", "bridge");
        await IpAsync("addr", "add", $"{Host}/24", "dev", Bridge);
        await IpAsync("link", "set", Bridge, "up");
        for (var node = 0; node < _count; node++)
        {
            await IpAsync("netns", "add", Namespace(node));
            await IpAsync("link", "add", Outside(node), "type", "veth", "peer", "name", "eth0", "netns", Namespace(node));
            await IpAsync("link", "set", Outside(node), "master", Bridge);
            await IpAsync("link", "set", Outside(node), "up");
            await IpAsync("-n", Namespace(node), "addr", "add", $"{AddressOf(node)}/24", "dev", "eth0");
            await IpAsync("-n", Namespace(node), "link", "set", "eth0", "up");
            await IpAsync("-n", Namespace(node), "link", "set", "lo", "up");
        }
    }

    private async Task ForEachPeerAsync(int node, Func<int, int, Task> act)
    {
        foreach (var peer in Enumerable.Range(0, _count).Where(peer => peer != node))
        {
            await act(node, peer);
            await act(peer, node);
        }
    }

    private Task<string> NftAsync(int node, string commands) => ToolRun.OfAsync([.. LauncherOf(node), "nft", commands]);

    private string Namespace(int node) => $"whn{_tag}-{node}";

    private string Outside(int node) => $"whv{_tag}-{node}";

    private static Task<string> IpAsync(params string[] arguments) => ToolRun.OfAsync(["ip", .. arguments]);

    private static async Task TryAsync(params string[] arguments)
    {
        try
        {
            await IpAsync(arguments);
        }
        catch (Exception e) when (e is InvalidOperationException or Win32Exception)
        {
            // The link or namespace does not exist.
        }
    }
}
