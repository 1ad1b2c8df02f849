using System.Net;
using System.Security.Cryptography;
using Webhook.Harness.Databases;

namespace Webhook.Tests.Clustering;

/// <summary>
/// Machines in network namespaces that have only IPv6, and their own hosts file. A bridge connects them to each other and
/// to the test. Their default gateway does not exist, so nothing leaves the bridge.
/// </summary>
internal sealed class IPv6Network : IAsyncDisposable
{
    private readonly string _id = RandomNumberGenerator.GetHexString(4, lowercase: true);
    private readonly TempFolder _folder = new();
    private readonly List<string> _machines = [];

    /// <summary>The address at which the machines reach the test's servers.</summary>
    public IPAddress Host => AddressOf(1);

    public string Prefix => $"{AddressOf(0)}/64";

    private string Bridge => $"wh6{_id}";

    private string HostsFile => Path.Combine(_folder.Path, "hosts");

    public static async Task<IPv6Network> CreateAsync()
    {
        Linux.Require("network namespaces");
        var network = new IPv6Network();
        await IpAsync("link", "add", network.Bridge, "up", "type", "bridge");
        await IpAsync("addr", "add", $"{network.Host}/64", "dev", network.Bridge, "nodad");
        await File.WriteAllTextAsync(network.HostsFile, $"::1 localhost {Dns.GetHostName()}\n");
        return network;
    }

    /// <summary>Adds a machine whose name has only an IPv6 address.</summary>
    public async Task<Machine> AddAsync(string name)
    {
        var space = $"{Bridge}-{_machines.Count}";
        var address = AddressOf(10 + _machines.Count);
        await IpAsync("netns", "add", space);
        _machines.Add(space);
        await IpAsync("link", "add", space, "master", Bridge, "up", "type", "veth", "peer", "name", "eth0", "netns", space);
        await IpAsync("-n", space, "addr", "add", $"{address}/64", "dev", "eth0", "nodad");
        await IpAsync("-n", space, "link", "set", "eth0", "up");
        await IpAsync("-n", space, "link", "set", "lo", "up");
        await IpAsync("-n", space, "route", "add", "default", "via", $"{AddressOf(2)}");
        await AddNameAsync(name, address);
        string[] launcher = ["ip", "netns", "exec", space, "sh", "-c", "mount --bind $0 /etc/hosts && exec \"$@\"", HostsFile];
        return new Machine(name, address, launcher);
    }

    public Task AddNameAsync(string name, IPAddress address) => File.AppendAllTextAsync(HostsFile, $"{address} {name}\n");

    public async ValueTask DisposeAsync()
    {
        foreach (var space in _machines)
        {
            await IpAsync("netns", "del", space);
        }

        await IpAsync("link", "del", Bridge);
        _folder.Dispose();
    }

    private static Task<string> IpAsync(params string[] arguments) => ToolRun.OfAsync(["ip", .. arguments]);

    private IPAddress AddressOf(int number) => IPAddress.Parse($"fd18:7e57:{_id}::{number}");

    /// <param name="Name">The machine's host name.</param>
    /// <param name="Address">The machine's only address.</param>
    /// <param name="Launcher">The prefix that runs a command on the machine.</param>
    public sealed record Machine(string Name, IPAddress Address, string[] Launcher);
}
