using System.Net;
using System.Security.Cryptography;
using Webhook.Chaos.Commands;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;

namespace Webhook.Chaos.Fleet;

/// <summary>The settings of the nodes. Every node is a seed node.</summary>
internal static class FleetSetup
{
    public static IEnumerable<NodeSetup> Create(ChaosSettings settings, NetworkNamespaces? network, DatabasePair database, string folder)
    {
        // A node that listens beyond loopback requires an API key.
        var key = network is null ? null : Convert.ToHexString(RandomNumberGenerator.GetBytes(32));
        var setups = Enumerable.Range(0, settings.Nodes).Select(i => new NodeSetup
        {
            Address = network?.AddressOf(i) ?? IPAddress.Loopback,
            Launcher = network?.LauncherOf(i) ?? [],
            OperatorKey = key,
            Database = database.DatabaseOf(i),
            LogFile = Path.Combine(folder, $"node-{i}.log"),
            Settings =
            [
                $"--Webhook:Delivery:Interval={ChaosSettings.Interval:c}",
                $"--Webhook:Delivery:Timeout={ChaosSettings.Timeout:c}",
                $"--Webhook:Delivery:Retries={ChaosSettings.Retries}",
                $"--Webhook:Cluster:PassivateAfter={ChaosSettings.PassivateAfter:c}",
                .. network is null ? Array.Empty<string>() : [$"--Webhook:Delivery:AllowedNetworks:1={network.Network}"],
            ],
        }).Select(setup => setup with { Program = settings.Program ?? setup.Program }).ToList();
        return WithSeedNodes(network is null ? setups : setups.ConvertAll(WithoutCertificates));
    }

    /// <summary>Nodes on loopback that log only warnings and errors.</summary>
    public static IEnumerable<NodeSetup> OnLoopback(int nodes, PostgresServer database, string folder, IReadOnlyList<string> settings) =>
        WithSeedNodes([.. Enumerable.Range(0, nodes).Select(i => new NodeSetup
        {
            Database = database.Database,
            LogFile = Path.Combine(folder, $"node-{i}.log"),
            LogLevel = "Warning",
            Settings = settings,
        })]);

    /// <summary>Beyond loopback, a node needs these opt-outs.</summary>
    private static NodeSetup WithoutCertificates(NodeSetup setup) => setup with
    {
        Settings = [.. setup.Settings, "--Webhook:Remoting:AllowPlaintext=true", "--Webhook:Secrets:AllowUnencryptedKeys=true"],
    };

    private static IEnumerable<NodeSetup> WithSeedNodes(List<NodeSetup> setups)
    {
        string[] seeds = [.. setups.Select(s => s.ContactPoint)];
        return setups.Select(s => s with { SeedNodes = seeds });
    }
}
