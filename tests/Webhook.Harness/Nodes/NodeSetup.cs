using System.Net;
using System.Net.Http.Headers;

namespace Webhook.Harness.Nodes;

/// <summary>What a node process is started with. The default is one node on loopback with a SQLite file of its own.</summary>
public sealed record NodeSetup
{
    /// <summary>Address to listen on, for HTTP and remoting.</summary>
    public IPAddress Address { get; init; } = IPAddress.Loopback;

    /// <summary>Port of the HTTP interface; kept when the node is started again.</summary>
    public int HttpPort { get; init; } = Ports.Free();

    /// <summary>Port of remoting; kept when the node is started again.</summary>
    public int RemotingPort { get; init; } = Ports.Free();

    /// <summary>The cluster's database; null for a temporary SQLite file.</summary>
    public NodeDatabase? Database { get; init; }

    /// <summary>The seed nodes as <c>host:port</c>, of which the first bootstraps; empty for a single node.</summary>
    public IReadOnlyList<string> SeedNodes { get; init; } = [];

    /// <summary>An operator's key, which a node that listens beyond loopback needs; null leaves the interface open.</summary>
    public string? OperatorKey { get; init; }

    /// <summary>Settings as <c>--Webhook:…=…</c>, which override all other properties.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    /// <summary>Environment variables in addition to the inherited ones.</summary>
    public IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>();

    /// <summary>A <c>Webhook.Cluster.dll</c>, by default this build's, or the <c>webhook</c> of an unpacked archive.</summary>
    public string Program { get; init; } = Path.Combine(AppContext.BaseDirectory, "Webhook.Cluster.dll");

    /// <summary>The words of a command line that start <see cref="Program"/>.</summary>
    public IReadOnlyList<string> Invocation =>
        Program.EndsWith(".dll", StringComparison.Ordinal) ? ["dotnet", Program] : [Program];

    /// <summary>A command that takes a node's settings, such as <c>database recover</c>; empty to run the node.</summary>
    public IReadOnlyList<string> Command { get; init; } = [];

    /// <summary>A command prefix, such as <c>ip netns exec</c>. It must exec the node, so that signals reach it.</summary>
    public IReadOnlyList<string> Launcher { get; init; } = [];

    /// <summary>A file for the node's whole output, across restarts; null keeps only the last lines.</summary>
    public string? LogFile { get; init; }

    /// <summary>The minimum log level.</summary>
    public string LogLevel { get; init; } = "Information";

    /// <summary><c>host:port</c> of remoting.</summary>
    public string ContactPoint => new IPEndPoint(Address, RemotingPort).ToString();

    /// <summary>Base of the HTTP interface.</summary>
    public Uri Url => new($"http://{new IPEndPoint(Address, HttpPort)}");

    /// <summary>A client of the HTTP interface, with the operator's key.</summary>
    public HttpClient Connect()
    {
        var client = new HttpClient { BaseAddress = Url, Timeout = TimeSpan.FromSeconds(30) };
        client.DefaultRequestHeaders.Authorization = OperatorKey is null ? null : new AuthenticationHeaderValue("Bearer", OperatorKey);
        return client;
    }

    /// <summary>The database that is given, or else a SQLite file in <paramref name="folder"/>.</summary>
    public NodeDatabase DatabaseIn(string folder) => Database ?? NodeDatabase.Sqlite(Path.Combine(folder, "webhook.db"));

    /// <summary>The arguments of the node's program.</summary>
    /// <param name="folder">Where the SQLite file goes when no database is given.</param>
    public IEnumerable<string> Arguments(string folder)
    {
        var database = DatabaseIn(folder);
        string[] own =
        [
            $"--Webhook:Http:Url={Url.GetLeftPart(UriPartial.Authority)}",
            $"--Webhook:Remoting:HostName={Address}",
            $"--Webhook:Remoting:Port={RemotingPort}",
            $"--Webhook:Persistence:Provider={database.Provider}",
            $"--Webhook:Persistence:ConnectionString={database.ConnectionString}",
            "--Webhook:Delivery:AllowHttp=true",
            "--Webhook:Delivery:AllowedNetworks:0=127.0.0.0/8",
        ];
        string[] keys = OperatorKey is null
            ? []
            : ["--Webhook:ApiKeys:0:Name=harness", $"--Webhook:ApiKeys:0:Key={OperatorKey}", "--Webhook:ApiKeys:0:Role=operator"];
        return own
            .Concat(SeedNodes.Select((seed, i) => $"--Webhook:Cluster:SeedNodes:{i}=akka.tcp://webhook@{seed}"))
            .Concat(keys)
            .Concat(Settings);
    }
}
