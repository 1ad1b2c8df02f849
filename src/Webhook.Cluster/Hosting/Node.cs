using System.Collections;
using System.Runtime.InteropServices;
using Akka.Actor;
using Akka.Hosting;
using Webhook.Cli;
using Webhook.Cluster.Api;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Dashboard;
using Webhook.Cluster.Hosting.Installation;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

/// <summary>Builds and runs a node: its services, actors and HTTP server.</summary>
public static partial class Node
{
    /// <summary>Runs a node until it is stopped, leaves the cluster or is downed. Returns the process exit code.</summary>
    /// <param name="args">Settings as <c>--Webhook:Section:Key=value</c>.</param>
    /// <param name="argumentsOnly">Whether to ignore settings files and environment variables.</param>
    public static async Task<int> RunAsync(string[] args, bool argumentsOnly = false)
    {
        var console = NonBlockingConsole.Install();
        try
        {
            await using var node = Create(args, services => services.AddSingleton(console), isOwnProcess: true, argumentsOnly);
            console.OnRecovered(lines => LogDropped(node.Logger, lines));
            LogVersions(node.Logger);
            AssemblyPreload.Run();
            // Shut down gracefully when the terminal closes. Under nohup, SIGHUP is ignored and the runtime keeps it ignored.
            using var hangup = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal =>
            {
                signal.Cancel = true;
                node.Lifetime.StopApplication();
            });
            try
            {
                await node.StartAsync();
            }
            catch (OperationCanceledException) when (node.Lifetime.ApplicationStopping.IsCancellationRequested)
            {
                // A shutdown signal arrived during startup, or a background service crashed.
                return await HostShutdown.WaitAsync(node) ? 0 : 1;
            }

            var system = node.Services.GetRequiredService<ActorSystem>();
            Akka.Cluster.Cluster.Get(system).RegisterOnMemberUp(() => LogReady(node));
            var shutdown = CoordinatedShutdown.Get(system);
            ExitRules.LimitShutdown(shutdown);
            var isClean = await HostShutdown.WaitAsync(node);
            if (shutdown.ShutdownReason is AnotherNodeReason or StoppedActorReason)
            {
                Console.Error.WriteLine(shutdown.ShutdownReason);
            }

            // The exit code is nonzero if the node was downed or a background service crashed, so that the process supervisor
            // restarts the node.
            return shutdown.ShutdownReason is { ExitCode: not 0 and var code } ? code : isClean ? 0 : 1;
        }
        catch (Exception e) when (StartupError.Describe(e) is { } error)
        {
            Console.Error.WriteLine(error);
            return 1;
        }
    }

    /// <summary>Builds a node without starting it.</summary>
    /// <param name="args">Settings as command-line arguments.</param>
    /// <exception cref="InvalidSettingsException">A setting is invalid.</exception>
    public static WebApplication Create(string[] args) => Create(args, static _ => { });

    /// <summary>Builds a node without starting it, and lets the caller replace services and override options.</summary>
    /// <param name="args">Settings as command-line arguments.</param>
    /// <param name="replace">Registers the replacement services.</param>
    /// <param name="isOwnProcess">
    /// Whether the process exists to serve as this node. <see cref="ServingRules"/> then apply, and the process may be killed
    /// after a long pause.
    /// </param>
    /// <param name="argumentsOnly">Whether to ignore settings files and environment variables.</param>
    /// <param name="adjust">Overrides options before they are validated.</param>
    /// <param name="throwIfPaused">Replaces the process's pause guard.</param>
    internal static WebApplication Create(
        string[] args, Action<IServiceCollection> replace, bool isOwnProcess = false, bool argumentsOnly = false,
        Action<WebhookOptions>? adjust = null, Action? throwIfPaused = null)
    {
        var builder = SettingsFiles.CreateBuilder(args);
        var (options, warnings) = ReadOptions(args, builder.Configuration, argumentsOnly, adjust);
        Addresses.RequireListenFamily(options.Remoting);
        if (isOwnProcess)
        {
            ServingRules.Require(options);
            SettingsInventory.Record(builder.Configuration, options.Http.Url);
        }

        var file = DatabaseFile.Inspect(options.Persistence);
        throwIfPaused ??= StartPauseGuard(options.Cluster, isOwnProcess);
        var database = DatabaseSetup.Open(options.Persistence, throwIfPaused);
        builder.AddWebhookLogging();
        builder.FindWebhookAssets();
        builder.ConfigureWebhookServer(options.Http);

        // Hosted services start in this order, and stop in reverse.
        var services = builder.Services;
        services.AddWebhookHost(options);
        services.AddWebhookDatabase(database);
        services.AddWebhookSecurity(options, database);
        services.AddWebhookFeatures(options, throwIfPaused);
        services.AddWebhookApi();
        services.AddWebhookDashboard(options.Dashboard, options.SignIn, options.Http.PublicUrl);
        services.AddWebhookReadiness();
        services.AddWebhookTelemetry(options.Remoting.PublicAddress, builder.Configuration);
        services.AddAkka(options.Cluster.SystemName, (akka, provider) => ConfigureAkka(akka, provider, options, database));
        services.AddWebhookMembership();
        services.AddWebhookSweeps(options);
        replace(services);

        var node = builder.Build();
        LogSettings(node.Logger, builder.Configuration, warnings);
        file?.Log(node.Logger);
        database.Log = node.Services.GetRequiredService<ILogger<Database>>();
        node.UseWebhookPipeline();
        node.MapWebhookApi();
        node.MapWebhookDashboard();
        node.MapWebhookHealth();
        node.MapWebhookMetrics();
        BuildEndpointsOnce(node);
        return node;
    }

    /// <summary>A standalone node needs no pause guard, because no other node could take over its shards.</summary>
    private static Action? StartPauseGuard(ClusterOptions options, bool isOwnProcess) =>
        isOwnProcess && !options.IsStandalone
            ? ProcessPauseGuard.StartForProcess(PeerFailure.MinStableAfter).ThrowIfPaused
            : null;

    private static void ConfigureAkka(
        AkkaConfigurationBuilder akka, IServiceProvider services, WebhookOptions options, Database database)
    {
        akka.WithWebhookNetwork(options.Cluster, options.Remoting, options.Delivery.Enabled)
            .WithPersistence(database, options.Cluster.IsStandalone)
            .WithWebhookSerializers(services.GetRequiredService<WebhookMeter>())
            .WithWebhookHealth(
                services.GetRequiredService<JournalHealthCheck>(), services.GetRequiredService<JoinStatus>(),
                services.GetRequiredService<NodeShutdown>(), services.GetRequiredService<MemoryBudget>())
            .WithWebhookActors(services);
        AddPetabridgeCmd(akka, options.PetabridgeCmd.Port);
    }

    /// <summary>
    /// Caches the endpoints in a composite data source. Otherwise routing and authorization would each compile all handlers.
    /// </summary>
    private static void BuildEndpointsOnce(IEndpointRouteBuilder routes)
    {
        var all = new CompositeEndpointDataSource([.. routes.DataSources]);
        routes.DataSources.Clear();
        routes.DataSources.Add(all);
    }

    private static (WebhookOptions Options, IReadOnlyList<string> Notes) ReadOptions(
        string[] args, ConfigurationManager configuration, bool argumentsOnly, Action<WebhookOptions>? adjust,
        bool leavesSqlite = false)
    {
        // old data: 0.3
        // Find the SQLite file that 0.3.0 would have used. If this version resolves the path differently, startup fails instead
        // of silently using another database.
        var before = leavesSqlite ? null : ConnectionStrings.FindVersion030File(configuration);
        IEnumerable<KeyValuePair<string, string?>> variables = [];
        if (argumentsOnly)
        {
            SettingsFiles.KeepArguments(configuration);
        }
        else
        {
            SettingsFiles.AddWorkingFolder(configuration);
            SettingsFiles.AddFolder(configuration);
            variables = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
                .Select(v => KeyValuePair.Create((string)v.Key, (string?)v.Value));
        }

        SettingsFiles.FindCertificate(configuration);
        var (options, errors, warnings) = OptionsReader.Read(configuration, adjust);
        List<string> all = [.. SettingArguments.Validate(args), .. SettingArguments.Validate(variables), .. errors];
        if (options is null || all.Count > 0)
        {
            throw new InvalidSettingsException(all);
        }

        if (before is not null && ConnectionStrings.FilePath(options.Persistence) is var now && now != before)
        {
            throw new InvalidSettingsException(
                $"Webhook:Persistence:ConnectionString points to {now ?? $"a {options.Persistence.Provider} database"}, but "
                    + $"another database exists at {before}, and may have your subscriptions. To use that database, set its "
                    + "full path. Otherwise move the file, to the new location or out of the way, together with the files "
                    + "that start with its name and the keys folder.");
        }

        return (options, warnings);
    }

    /// <summary>An archive contains its own runtime, which the machine's package manager neither lists nor patches.</summary>
    internal static void LogVersions(ILogger log) => log.LogInformation(
        "Starting version {Version} on .NET {Runtime}", typeof(Node).Assembly.GetName().Version!.ToString(3),
        Environment.Version.ToString());

    private static void LogReady(WebApplication node)
    {
        var options = node.Services.GetRequiredService<WebhookOptions>();
        var url = new UriBuilder(options.Http.PublicUrl is { Length: > 0 } own ? own : node.Urls.First());
        if (url.Host is "0.0.0.0" or "[::]")
        {
            url.Host = options.Remoting.PublicAddress[..options.Remoting.PublicAddress.LastIndexOf(':')];
        }

        node.Logger.LogInformation("Node is ready. Dashboard: {Url}", url.Uri);
    }

    private static void LogSettings(ILogger log, ConfigurationManager configuration, IReadOnlyList<string> warnings)
    {
        foreach (var file in SettingsFiles.LoadedPaths(configuration))
        {
            log.LogInformation("Loaded settings from {File}", file);
        }

        foreach (var warning in warnings)
        {
            log.LogWarning("{Note}", warning);
        }
    }

    [LoggerMessage(
        LogLevel.Warning,
        "Dropped {Lines} log lines because the output was blocked or could not be written"
    )]
    internal static partial void LogDropped(ILogger log, long lines);

    /// <summary>Implemented only in builds with <c>-p:PetabridgeCmd=true</c>; otherwise the compiler removes the call.</summary>
    static partial void AddPetabridgeCmd(AkkaConfigurationBuilder akka, int port);
}
