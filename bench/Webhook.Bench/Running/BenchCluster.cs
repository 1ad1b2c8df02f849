using System.Diagnostics;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using Spectre.Console;
using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Bench.Scenarios;
using Webhook.Cluster.Security.Encryption;
using Webhook.Domain;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Bench.Running;

/// <summary>All processes of a run: database, nodes, endpoint, sender, and the reference beside them.</summary>
internal sealed class BenchCluster : IAsyncDisposable
{
    /// <summary>Numbers for the events of a whole run; the files are sparse.</summary>
    private const long EventsAtMost = 500_000_000;
    private const int CallsAtOnce = 32;

    private static readonly TimeSpan ReadyAtMost = TimeSpan.FromMinutes(5);

    private readonly string _folder = Directory.CreateTempSubdirectory("webhook-bench-").FullName;
    private readonly List<NodeProcess> _nodes = [];
    private readonly Dictionary<int, DatabaseLinks> _linksByPort = [];
    private RoleProcess? _endpoint;
    private RoleProcess? _sender;
    private RoleProcess? _hostile;
    private LateProxy? _proxy;
    private MySqlServer? _mariaDb;
    private Database? _database;
    private ProductionSetup? _production;
    private SecretVault? _vault;
    private bool _hasListedTypes;
    private readonly Dictionary<string, string> _environment;
    private string[] _endpointPorts = [];
    private long _nextEvent;

    private BenchCluster()
    {
        _environment = new()
        {
            // All trust the endpoint, and agree on OpenSSL's own curves: a machine's configuration may put slow ones first.
            ["SSL_CERT_FILE"] = CertificatePath,
            ["OPENSSL_CONF"] = "/dev/null",
        };
        Arrivals = TimesFile.Create(ArrivalsPath, EventsAtMost);
        Failures = TimesFile.Create(FailuresPath, EventsAtMost);
        Receipts = TimesFile.Create(ReceiptsPath, EventsAtMost);
    }

    /// <summary>Applies to the subscriptions that are created or changed from now on.</summary>
    public CustomerKind Customer { get; set; }

    public PostgresServer? Postgres { get; private set; }

    /// <summary>Set instead of <see cref="Postgres"/> if the scenario needs it.</summary>
    public ServerPair? Servers { get; private set; }

    /// <summary>The nodes' database, without any added latency. Not available with <see cref="Servers"/>.</summary>
    public Database Database => _database!;

    public int? DatabaseProcessId => Postgres?.ProcessId ?? _mariaDb?.ProcessId;

    public IReadOnlyList<NodeProcess> Nodes => _nodes;

    public RoleProcess Sender => _sender!;

    public RoleProcess Endpoint => _endpoint!;

    public RoleProcess Plain { get; private set; } = null!;

    public double ReferenceSeconds { get; private set; }

    /// <summary>When each event was first answered with 200.</summary>
    public TimesFile Arrivals { get; }

    /// <summary>When each event was first answered with 500.</summary>
    public TimesFile Failures { get; }

    /// <summary>When the sender had each event's receipt.</summary>
    public TimesFile Receipts { get; }

    private string SqliteFolder => Path.Combine(_folder, "data");

    private string ArrivalsPath => Path.Combine(_folder, "arrivals");

    private string FailuresPath => Path.Combine(_folder, "failures");

    private string CertificatePath => Path.Combine(_folder, "endpoint.pem");

    private string ReceiptsPath => Path.Combine(_folder, "receipts");

    public static async Task<BenchCluster> StartAsync(BenchSettings settings, Scenario scenario, CancellationToken cancellation)
    {
        var cluster = new BenchCluster
        {
            Customer = settings.Customers[0],
        };
        try
        {
            await cluster.StartProcessesAsync(settings, scenario, cancellation);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public DatabaseLinks LinksOf(NodeProcess node) => _linksByPort[node.Setup.RemotingPort];

    /// <summary>The number of the first of <paramref name="count"/> events that nobody else uses.</summary>
    public long TakeEvents(long count) => (_nextEvent += count) - count;

    /// <summary>The same, the first one being that of subscription <paramref name="subscription"/> of <paramref name="subscriptions"/>.</summary>
    public long TakeEventsFrom(long subscription, long subscriptions, long count)
    {
        var first = TakeEvents(count + subscriptions);
        return first + ((subscription - (first % subscriptions) + subscriptions) % subscriptions);
    }

    /// <summary>Where the endpoint takes POSTs of one path. Hanging ones have a host of their own: caps go by host.</summary>
    public string UrlOf(string path) => $"http://127.0.0.{(path == EndpointPaths.Hanging ? 2 : 1)}:{_endpointPorts[0]}{path}";

    /// <summary>The same by HTTPS.</summary>
    public string SecureUrlOf(string path) => $"https://localhost:{_endpointPorts[1]}{path}";

    /// <summary>A URL on a host of its own, up to <see cref="Scenario.CountHosts"/>.</summary>
    public string SecureUrlOf(string path, long host) => $"https://{EndpointHosts.AddressOf(host)}:{_endpointPorts[1]}{path}";

    /// <summary>URLs of endpoints that mean harm, one for each way; none until <see cref="StartHostileAsync"/>.</summary>
    public IReadOnlyList<string> HostileUrls { get; private set; } = [];

    /// <summary>Starts the endpoints that mean harm.</summary>
    public async Task StartHostileAsync(CancellationToken cancellation)
    {
        _hostile = RoleProcess.Start(HostileRole.Name, _environment);
        HostileUrls = (await _hostile.LineAsync(cancellation)).Split(' ');
    }

    /// <summary>How many connections the endpoints that mean harm have taken.</summary>
    public Task<long> HostileConnectionsAsync(CancellationToken cancellation) => _hostile!.AskAsync<string, long>("count", cancellation);

    public async ValueTask DisposeAsync()
    {
        _sender?.Dispose();
        Plain?.Dispose();
        _nodes.ForEach(node => node.Dispose());
        _endpoint?.Dispose();
        _hostile?.Dispose();
        if (_proxy is not null)
        {
            await _proxy.DisposeAsync();
        }

        if (Postgres is not null)
        {
            await Postgres.DisposeAsync();
        }

        await (_mariaDb?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (Servers?.DisposeAsync() ?? ValueTask.CompletedTask);
        Arrivals.Dispose();
        Failures.Dispose();
        Receipts.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Creates subscriptions by their number, spread over the nodes.</summary>
    public Task SubscribeAsync(long first, long count, string path, int maxInFlight, CancellationToken cancellation) =>
        SubscribeToAsync(first, count, _ => UrlOf(path), maxInFlight, cancellation);

    /// <summary>Creates subscriptions with the URL that <paramref name="urlOf"/> returns for each number.</summary>
    public Task SubscribeToAsync(
        long first, long count, Func<long, string> urlOf, int maxInFlight, CancellationToken cancellation)
    {
        _hasListedTypes |= Customer is CustomerKind.Listed or CustomerKind.Typed or CustomerKind.TypedExpressions;
        var options = new ParallelOptions { MaxDegreeOfParallelism = CallsAtOnce, CancellationToken = cancellation };
        return Parallel.ForAsync(first, first + count, options, async (number, _) =>
        {
            var settings = SettingsOf(number, urlOf(number)) with { MaxInFlight = maxInFlight };
            var body = CustomerSettings.ToPutBody(settings, withExpressions: _hasListedTypes);
            await _nodes[(int)(number % _nodes.Count)].PutSubscriptionAsync(EventIds.Subscription(number), body);
        });
    }

    /// <summary>A subscription's settings as a node would store them, encrypted with the nodes' key.</summary>
    public SubscriptionSettings EncryptedSettingsOf(long number, string path)
    {
        _vault ??= OpenVault();
        return SettingsOf(number, UrlOf(path)).SelectSecrets(_vault.Encrypt);
    }

    /// <summary>Pauses or resumes subscriptions by their number.</summary>
    public Task SteerAsync(long first, long count, string call, CancellationToken cancellation) =>
        Parallel.ForAsync(first, first + count, cancellation, async (number, _) =>
        {
            using var answer = await Nodes[0].Api.PostAsync(
                new Uri($"/v1/subscriptions/{EventIds.Subscription(number)}/{call}", UriKind.Relative), null, cancellation);
            answer.EnsureSuccessStatusCode();
        });

    /// <summary>Reads subscriptions by their number, which wakes them.</summary>
    public Task WakeAsync(long first, long count, CancellationToken cancellation) => Parallel.ForAsync(
        first, first + count, new ParallelOptions { MaxDegreeOfParallelism = CallsAtOnce, CancellationToken = cancellation }, async (number, _) =>
            await _nodes[(int)(number % _nodes.Count)].ReadSubscriptionAsync(EventIds.Subscription(number)));

    /// <summary>
    /// Kills all nodes and starts them again on the same ports and database, with further settings. Gives the monotonic
    /// time of the start and the seconds from there until all are ready.
    /// </summary>
    public Task<(long Begin, double ReadySeconds)> RestartNodesAsync(
        IReadOnlyList<string> more, CancellationToken cancellation) =>
        ReconfigureNodesAsync([.. _nodes[0].Setup.Settings, .. more], cancellation);

    /// <summary>Like <see cref="RestartNodesAsync"/>, but replaces the nodes' settings.</summary>
    public async Task<(long Begin, double ReadySeconds)> ReconfigureNodesAsync(
        IReadOnlyList<string> settings, CancellationToken cancellation)
    {
        var setups = _nodes.ConvertAll(n => n.Setup with { Settings = settings });
        _nodes.ForEach(n => n.Kill());
        _nodes.ForEach(n => n.Dispose());
        _nodes.Clear();
        _nodes.AddRange(setups.Select(s => new NodeProcess(s)));
        var begin = Stopwatch.GetTimestamp();
        foreach (var node in _nodes)
        {
            await node.StartAsync(untilReady: false, cancellation: cancellation);
        }

        foreach (var node in _nodes)
        {
            await node.UntilReadyAsync(ReadyAtMost, cancellation);
        }

        return (begin, Stopwatch.GetElapsedTime(begin).TotalSeconds);
    }

    /// <summary>Replaces the sender's process, so that it need not find out that the nodes have restarted.</summary>
    public void RestartSender()
    {
        _sender!.Dispose();
        StartSender();
    }

    /// <summary>Adds or gracefully stops nodes, one at a time. The nodes must discover each other through the database.</summary>
    public async Task ResizeAsync(int nodes, CancellationToken cancellation)
    {
        while (_nodes.Count > nodes)
        {
            _nodes[^1].Terminate();
            await _nodes[^1].ExitedAsync(ReadyAtMost);
            RemoveNewestNode();
        }

        while (_nodes.Count < nodes)
        {
            _nodes.Add(new NodeProcess(_nodes[0].Setup with { HttpPort = Ports.Free(), RemotingPort = Ports.Free() }));
            await _nodes[^1].StartAsync(cancellation: cancellation);
        }
    }

    public void KillNewestNode()
    {
        _nodes[^1].Kill();
        RemoveNewestNode();
    }

    private SubscriptionSettings SettingsOf(long number, string url) =>
        CustomerSettings.Create(Customer, number, url, UrlOf(EndpointPaths.Token));

    private SecretVault OpenVault()
    {
        var options = new SecretsOptions { CertificatePath = _production?.SecretsCertificate };
        var keys = new KeyRing(options, Database.Provider == DatabaseProvider.Sqlite ? SqliteFolder : null, Database);
        return new SecretVault(() => keys.Load(NullLoggerFactory.Instance), TimeProvider.System);
    }

    private void RemoveNewestNode()
    {
        _nodes[^1].Dispose();
        _nodes.RemoveAt(_nodes.Count - 1);
    }

    private async Task StartProcessesAsync(BenchSettings settings, Scenario scenario, CancellationToken cancellation)
    {
        _endpoint = RoleProcess.Start(
            EndpointRole.Name, _environment, "--arrivals", ArrivalsPath, "--failures", FailuresPath,
            "--certificate", CertificatePath, $"--error-page={settings.ErrorPage}", $"--hosts={scenario.CountHosts(settings)}");
        _endpointPorts = (await _endpoint.LineAsync(cancellation)).Split(' ');
        ReferenceSeconds = settings.ReferenceSeconds;
        Plain = RoleProcess.Start(PlainRole.Name, _environment);
        NodeDatabase? database = null;
        if (scenario.NeedsServerPair && settings.Database != DatabaseKind.Sqlite)
        {
            Servers = await (settings.Database == DatabaseKind.MariaDb ? ServerPair.StartMySqlAsync() : ServerPair.StartPostgreSqlAsync());
        }
        else
        {
            database = await StartDatabaseAsync(settings, scenario, cancellation);
        }

        var environment = _environment.Concat(scenario.NodeEnvironment).ToDictionary();
        if (settings.Heap is { } mebibytes)
        {
            environment["DOTNET_GCHeapHardLimit"] = $"0x{(long)mebibytes << 20:x}";
        }

        var setups = Enumerable.Range(0, scenario.AddsNodes ? 1 : settings.Nodes).Select(_ => new NodeSetup
        {
            Database = database,
            LogLevel = "Warning",
            OperatorKey = scenario.OperatorKey,
            Environment = environment,
            Settings = [.. scenario.NodeSettings, .. settings.Settings],
        }).Select(AddLinks).ToList();
        string[] seeds = setups.Count == 1 ? [] : [.. setups.Select(s => s.ContactPoint)];
        _nodes.AddRange(setups
            .Select(setup => setup with { SeedNodes = seeds, Program = settings.Program ?? setup.Program })
            .Select(setup => new NodeProcess(_production?.ApplyTo(setup) ?? setup)));
        foreach (var node in _nodes)
        {
            await node.StartAsync(cancellation: cancellation);
        }

        StartSender();
    }

    private void StartSender()
    {
        string[] senderArguments =
        [
            "--times", ReceiptsPath, "--url", _nodes[0].Setup.Url.AbsoluteUri, .. _production?.SenderArguments ?? [],
            "--contact", .. _nodes.Select(node => node.ContactPoint),
        ];
        _sender = RoleProcess.Start(SenderRole.Name, _environment, senderArguments);
    }

    /// <summary>Starts or creates the database, and gives it the history that the run needs.</summary>
    private async Task<NodeDatabase> StartDatabaseAsync(BenchSettings settings, Scenario scenario, CancellationToken cancellation)
    {
        var database = NodeDatabase.Sqlite(Path.Combine(SqliteFolder, "webhook.db"));
        if (settings.Database == DatabaseKind.MariaDb)
        {
            _mariaDb = settings.Grown is null
                ? throw new InvalidOperationException("MariaDB needs --grown, or the failover scenario.")
                : await MySqlServer.StartNewAsync();
            database = _mariaDb.Database;
        }
        else if (settings.Database == DatabaseKind.PostgreSql)
        {
            Postgres = await PostgresServer.StartNewAsync();
            if (settings.Production)
            {
                _production = await ProductionSetup.CreateAsync(Path.Combine(_folder, "certificates"), Postgres);
            }

            await scenario.PrepareDatabaseAsync(Postgres, cancellation);
            database = Postgres.Database;
        }

        _database = Database.Open(database.Provider, database.ConnectionString);
        var history = settings.Grown is { } events
            ? HistoryShape.Grown(events, settings.Subscriptions!.Value)
            : scenario.HistoryFor(settings);
        if (history is not null)
        {
            AnsiConsole.MarkupLineInterpolated($"Writing the history of {history.Events.Count:N0} subscriptions");
            Arrivals.IsOpen = true;
            await HistorySeed.WriteAsync(
                Database, history, number => EncryptedSettingsOf(number, EndpointPaths.Gated), cancellation);
            var size = await DatabaseSize.BytesAsync(Database, cancellation);
            AnsiConsole.MarkupLineInterpolated($"The database has {size / 1e6:N0} MB");
        }

        return Postgres is not null && scenario.DatabaseLate > TimeSpan.Zero ? Late(Postgres, scenario.DatabaseLate) : database;
    }

    private NodeSetup AddLinks(NodeSetup setup)
    {
        if (Servers is null)
        {
            return setup;
        }

        var links = Servers.AddLinks();
        _linksByPort[setup.RemotingPort] = links;
        return setup with { Database = links.BothHosts };
    }

    private NodeDatabase Late(PostgresServer server, TimeSpan late)
    {
        var connection = new NpgsqlConnectionStringBuilder(server.ConnectionString);
        _proxy = new LateProxy(connection.Port, late);
        connection.Port = _proxy.Port;
        return NodeDatabase.PostgreSql(connection.ConnectionString);
    }
}
