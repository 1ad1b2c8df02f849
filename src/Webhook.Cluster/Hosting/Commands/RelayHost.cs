using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http.Features;
using OpenTelemetry.Metrics;
using Webhook.Cli;
using Webhook.Cluster.Telemetry;
using Webhook.Messages;

namespace Webhook.Cluster.Hosting;

/// <summary>Runs <see cref="Relay"/> as a process, with a node's logging and health routes, but none of its settings.</summary>
internal static class RelayHost
{
    private static readonly TimeSpan TrimInterval = TimeSpan.FromSeconds(30);

    /// <inheritdoc cref="INodeHost.RunRelayAsync"/>
    public static async Task RunAsync(RelaySettings settings)
    {
        var console = NonBlockingConsole.Install();
        await using var host = Create(settings);
        console.OnRecovered(lines => Node.LogDropped(host.Logger, lines));
        Node.LogVersions(host.Logger);
        using var hangup = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal =>
        {
            signal.Cancel = true;
            host.Lifetime.StopApplication();
        });
        // The program's GC settings suit a node. They would let polling pile up hundreds of megabytes of garbage.
        await using var trim = new Timer(
            _ => GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true),
            null, TrimInterval, TrimInterval);
        try
        {
            await host.StartAsync();
        }
        catch (OperationCanceledException) when (host.Lifetime.ApplicationStopping.IsCancellationRequested)
        {
            // A shutdown signal arrived during startup, or a background service crashed.
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            await host.StopAsync();
            throw new InvalidSettingsException($"Cannot listen on the URL in --listen: {e.Message}");
        }

        if (!await HostShutdown.WaitAsync(host))
        {
            throw new InvalidOperationException("The relay stopped because a background service failed. Its log has the cause.");
        }
    }

    private static WebApplication Create(RelaySettings settings)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        builder.Configuration.AddEnvironmentVariables();
        builder.AddWebhookLogging();
        // RunAsync reports a failed start, without a stack trace.
        builder.Logging.AddConfiguration(builder.Configuration.GetSection("Logging")).AddConsole()
            .AddFilter("Microsoft.Extensions.Hosting", LogLevel.Critical);
        builder.Services.Configure<ConsoleLifetimeOptions>(lifetime => lifetime.SuppressStatusMessages = true);
        builder.Services.AddSingleton(settings).AddLessonEventSender(settings.Cluster)
            .AddSingleton<Relay>().AddHostedService(services => services.GetRequiredService<Relay>());
        if (settings.Listen is null)
        {
            builder.Services.AddSingleton<IServer, NoServer>();
            return builder.Build();
        }

        builder.WebHost.UseKestrelCore().UseUrls(settings.Listen.AbsoluteUri);
        builder.Services.AddRoutingCore().AddHealthChecks().AddCheck<Relay>("relay", tags: [HealthSetup.Ready]);
        builder.Services.AddOpenTelemetry().WithMetrics(metrics => metrics.AddMeter(Tracing.SourceName).AddPrometheusExporter());
        var host = builder.Build();
        host.MapWebhookHealth();
        host.MapPrometheusScrapingEndpoint("/metrics");
        return host;
    }

    /// <summary>Without a URL, Kestrel would open its default port.</summary>
    private sealed class NoServer : IServer
    {
        public IFeatureCollection Features { get; } = new FeatureCollection();

        public Task StartAsync<T>(IHttpApplication<T> application, CancellationToken cancellationToken)
            where T : notnull => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public void Dispose()
        {
        }
    }
}
