using System.Collections;
using System.Runtime.InteropServices;
using Akka.Actor;
using Akka.Hosting;
using Webhook.Cli;
using Webhook.Cluster.Api;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Dashboard;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Security;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

/// <summary>One node: its services, actors and HTTP port.</summary>
public static partial class Node
{
    /// <summary>Runs a node until it is told to stop, leaves or is downed; gives the exit code.</summary>
    /// <param name="args">Settings as <c>--Webhook:Section:Key=value</c>.</param>
    public static async Task<int> RunAsync(string[] args)
    {
        var console = NonBlockingConsole.Install();
        try
        {
            await using var node = Create(args, services => services.AddSingleton(console), isOwnProcess: true);
            console.OnRecovered(lines => LogDropped(node.Logger, lines));
            // The terminal was closed. Under nohup the signal is ignored, and the runtime leaves it so.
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
                // A signal came during the start.
                await node.StopAsync();
                return 0;
            }

            var system = node.Services.GetRequiredService<ActorSystem>();
            Akka.Cluster.Cluster.Get(system).RegisterOnMemberUp(() => SayWhereTheDashboardIs(node));
            var shutdown = CoordinatedShutdown.Get(system);
            PeerFailure.EndWhenDowned(shutdown);
            await node.WaitForShutdownAsync();
            await TelemetrySetup.ShutDownAsync(node.Services);
            if (shutdown.ShutdownReason is AnotherNodeReason reason)
            {
                Console.Error.WriteLine(reason);
            }

            // Akka's own code for each way to go: not 0 where the others gave this node up, so that its supervisor starts it
            // again.
            return shutdown.ShutdownReason?.ExitCode ?? 0;
        }
        catch (Exception e) when (StartupError.Of(e) is { } fault)
        {
            Console.Error.WriteLine(fault);
            return 1;
        }
    }

    /// <summary>A node that is ready to be started.</summary>
    /// <param name="args">Settings.</param>
    /// <param name="areAll">Whether those in files and environment variables, which are for this machine's own nodes, do not
    /// count.</param>
    /// <exception cref="WrongSettingsException">A setting is wrong, or a file of settings cannot be read.</exception>
    public static WebApplication Create(string[] args, bool areAll = false)
    {
        try
        {
            return Create(args, static _ => { }, areAll: areAll);
        }
        catch (Exception e) when (StartupError.Of(e) is { } fault)
        {
            throw new WrongSettingsException(fault);
        }
    }

    /// <summary>
    /// The same with services of the caller's in the place of the node's own; for fuzzing, which must reach no endpoint.
    /// </summary>
    /// <param name="args">Settings.</param>
    /// <param name="replace">Adds those services.</param>
    /// <param name="isOwnProcess">Whether the process is this node's alone, so that it may be killed after a long pause.</param>
    /// <param name="areAll">Whether no other settings count.</param>
    internal static WebApplication Create(
        string[] args, Action<IServiceCollection> replace, bool isOwnProcess = false, bool areAll = false)
    {
        var builder = WebApplication.CreateBuilder(new WebApplicationOptions
        {
            Args = args,
            ContentRootPath = AppContext.BaseDirectory,
            // Not the program that was started, which in a test is the test's: the list of the dashboard's files bears this name.
            ApplicationName = typeof(Node).Assembly.GetName().Name,
        });
        var (options, notes) = ReadOptions(args, builder.Configuration, areAll);

        // No other node could take over from one that works alone.
        var pauseGuard =
            !isOwnProcess || options.Cluster.SeedNodes.Length == 0
                ? null
                : ProcessPauseGuard.KillingThisProcess(PeerFailure.StableAfter);
        var file = DatabaseFile.Of(options.Persistence);
        var database = Database.Open(
            options.Persistence.Provider, ConnectionText.Of(options.Persistence),
            pauseGuard is null ? null : pauseGuard.ThrowIfStoodStill);
        builder.AddWebhookLogging();
        builder.FindWebhookAssets();
        builder.WebHost.UseUrls(options.Http.Url).ConfigureKestrel(ApiLimits.Limit)
            .ConfigureKestrel((context, kestrel) =>
            {
                // Instead of the default, which reads changed files for nothing and logs an error if the key comes late.
                kestrel.Configure(context.Configuration.GetSection("Kestrel"), reloadOnChange: false);
                kestrel.ConfigureHttpsDefaults(https =>
                    https.OnAuthenticate = (_, connection) =>
                        kestrel.ApplicationServices.GetRequiredService<HttpsCertificate>().Show(connection));
            });
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = NetworkSetup.ShutdownTimeout);
        builder.Services.AddSingleton(options).AddSingleton(options.Http).AddSingleton(options.Delivery).AddSingleton(database)
            .AddSingleton(TimeProvider.System);
        builder.Services.AddHealthChecks();
        builder.Services.AddSingleton<SchemaCreationService>()
            .AddHostedService(s => s.GetRequiredService<SchemaCreationService>());
        builder.Services.AddSingleton<ITableCreation>(s => s.GetRequiredService<SchemaCreationService>());
        builder.Services.AddWebhookSecurity(options, database).AddWebhookDelivery().AddWebhookClustering(options)
            .AddWebhookStorage().AddWebhookSubscriptions(options).AddWebhookMail(options).AddWebhookApi()
            .AddWebhookDashboard(options.Dashboard, options.SignIn);
        builder.Services.AddWebhookTelemetry(options.Remoting.PublicAddress, builder.Configuration);
        builder.Services.AddAkka(NetworkSetup.SystemName, (akka, services) =>
        {
            akka.WithWebhookNetwork(options.Cluster, options.Remoting)
                .WithPersistence(database)
                .WithWebhookSerializers(services.GetRequiredService<WebhookMeter>())
                .WithWebhookHealth(
                    services.GetRequiredService<JournalHealthCheck>(), services.GetRequiredService<JoinStatus>(),
                    services.GetRequiredService<NodeShutdown>(), services.GetRequiredService<MemoryBudget>())
                .WithWebhookActors(services);
            AddPetabridgeCmd(akka);
        });
        builder.Services.AddHostedService(s => s.GetRequiredService<ClusterJoinService>())
            .AddHostedService<GracefulLeaveService>();
        builder.Services.AddSingleton<RetentionSweep>().AddHostedService(s => s.GetRequiredService<RetentionSweep>());
        builder.Services.AddSingleton<OverdueSearch>().AddHostedService<WakeSweep>();
        if (options.Mail.IsOn)
        {
            builder.Services.AddHostedService(s => s.GetRequiredService<MailSweep>());
        }

        replace(builder.Services);

        var node = builder.Build();
        SayWhatWasRead(node.Logger, builder.Configuration, notes);
        file?.Say(node.Logger);
        node.UseWebhookPipeline();
        node.MapWebhookApi();
        node.MapWebhookDashboard();
        node.MapWebhookHealth();
        node.MapWebhookMetrics();
        BuildEndpointsOnce(node);
        return node;
    }

    /// <summary>Routing and authorization would each compile all handlers. A composite source keeps what it has built.</summary>
    private static void BuildEndpointsOnce(IEndpointRouteBuilder routes)
    {
        var all = new CompositeEndpointDataSource([.. routes.DataSources]);
        routes.DataSources.Clear();
        routes.DataSources.Add(all);
    }

    private static (WebhookOptions Options, IReadOnlyList<string> Notes) ReadOptions(
        string[] args, ConfigurationManager configuration, bool areAll)
    {
        // compat: 0.3
        var before = ConnectionText.FileOfVersion030(configuration);
        IEnumerable<KeyValuePair<string, string?>> variables = [];
        if (areAll)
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
        var (options, faults, notes) = OptionsReader.Read(configuration);
        List<string> all = [.. SettingArguments.FaultsOf(args), .. SettingArguments.FaultsOf(variables), .. faults];
        if (options is null || all.Count > 0)
        {
            throw new WrongSettingsException(all);
        }

        if (before is not null && ConnectionText.FileOf(options.Persistence) is var now && now != before)
        {
            throw new WrongSettingsException(
                $"Webhook:Persistence:ConnectionString leads to {now ?? $"a database of {options.Persistence.Provider}"}, but "
                    + $"version 0.3.0 read the same settings as {before}, which is there: "
                    + "move that file away or to the new place, with those beside it that begin with its name and the folder "
                    + "keys, or write its full path.");
        }

        return (options, notes);
    }

    private static void SayWhereTheDashboardIs(WebApplication node)
    {
        var options = node.Services.GetRequiredService<WebhookOptions>();
        var url = new UriBuilder(options.Http.PublicUrl is { Length: > 0 } own ? own : node.Urls.First());
        if (url.Host is "0.0.0.0" or "[::]")
        {
            url.Host = options.Remoting.PublicAddress[..options.Remoting.PublicAddress.LastIndexOf(':')];
        }

        node.Logger.LogInformation("This node delivers. Dashboard: {Url}", url.Uri);
    }

    private static void SayWhatWasRead(ILogger log, ConfigurationManager configuration, IReadOnlyList<string> notes)
    {
        foreach (var file in SettingsFiles.Of(configuration))
        {
            log.LogInformation("Settings of {File} count", file);
        }

        foreach (var note in notes)
        {
            log.LogWarning("{Note}", note);
        }
    }

    [LoggerMessage(
        LogLevel.Warning,
        "{Lines} lines of this log were dropped: they were not read in time, or could not be written"
    )]
    private static partial void LogDropped(ILogger log, long lines);

    /// <summary>
    /// Does something only in a build with <c>-p:PetabridgeCmd=true</c>, which adds the other half of this method.
    /// </summary>
    static partial void AddPetabridgeCmd(AkkaConfigurationBuilder akka);
}
