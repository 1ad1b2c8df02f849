using System.Globalization;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using OpenTelemetry.Exporter;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Webhook.Cluster.Security;
using Webhook.Messages;

namespace Webhook.Cluster.Telemetry;

/// <summary>
/// Serves Prometheus metrics at <c>/metrics</c>, and exports metrics, traces and logs over OTLP if the standard OpenTelemetry
/// environment variables ask for it.
/// </summary>
internal static class TelemetrySetup
{
    private const string ServiceName = "webhook";

    /// <summary>The timeout of the final export at shutdown, in milliseconds.</summary>
    private const int LastExportTimeout = 2000;

    /// <summary>Adds the instruments and their exporters.</summary>
    /// <param name="services">The node's services.</param>
    /// <param name="instance">The node's address, used as the service instance id.</param>
    /// <param name="configuration">Provides the OpenTelemetry environment variables.</param>
    public static IServiceCollection AddWebhookTelemetry(
        this IServiceCollection services, string instance, IConfiguration configuration)
    {
        services.AddSingleton<AcceptingSubscriptions>().AddSingleton<WebhookMeter>().AddSingleton<ReceiptRecorder>();
        services.AddSingleton<DeliveryLog>();
        services.AddHostedService<NodeGauges>();
        services.AddSingleton<HealthGauges>().AddSingleton<IHealthCheckPublisher>(s => s.GetRequiredService<HealthGauges>());
        services.AddSingleton<CertificateGauges>().AddHostedService(s => s.GetRequiredService<CertificateGauges>());
        services.AddSingleton<ActivityHistory>().AddHostedService(s => s.GetRequiredService<ActivityHistory>());
        services.Configure<HealthCheckPublisherOptions>(publishing =>
        {
            publishing.Delay = TimeSpan.Zero;
            publishing.Period = HealthGauges.Period;
        });
        var telemetry = services.AddOpenTelemetry()
            .ConfigureResource(resource => Describe(resource, instance))
            .WithMetrics(metrics => metrics
                .AddMeter(WebhookMeter.Name, "System.Runtime", "Microsoft.AspNetCore.Server.Kestrel")
                .AddPrometheusExporter());
        if (IsExported(configuration, "METRICS"))
        {
            telemetry.WithMetrics(metrics => metrics.AddOtlpExporter(options => Configure(options, configuration, "METRICS")));
        }

        // Register tracing only with an exporter. Otherwise every event would create spans that go nowhere.
        if (IsExported(configuration, "TRACES"))
        {
            telemetry.WithTracing(traces =>
                traces.AddSource(Tracing.SourceName).AddOtlpExporter(options => Configure(options, configuration, "TRACES")));
        }

        if (IsExported(configuration, "LOGS"))
        {
            telemetry.WithLogging(logs => logs.AddOtlpExporter(options => Configure(options, configuration, "LOGS")));
        }

        return services;
    }

    /// <summary>Maps <c>/metrics</c>. If API keys are configured, scraping requires a key with read access.</summary>
    public static void MapWebhookMetrics(this IEndpointRouteBuilder routes) =>
        routes.MapPrometheusScrapingEndpoint("/metrics").RequireAuthorization(Policies.ViewStatus);

    /// <summary>
    /// Flushes all signals in parallel with a short timeout. By default, an unresponsive collector would delay shutdown by five
    /// seconds per signal.
    /// </summary>
    public static Task ShutDownAsync(IServiceProvider services) => Task.WhenAll(
        Task.Run(() => services.GetService<MeterProvider>()?.Shutdown(LastExportTimeout)),
        Task.Run(() => services.GetService<TracerProvider>()?.Shutdown(LastExportTimeout)),
        Task.Run(() => services.GetService<LoggerProvider>()?.Shutdown(LastExportTimeout)));

    /// <summary>
    /// Whether to export a signal over OTLP: its exporter is set to <c>otlp</c>, or an endpoint is set and no exporter is.
    /// </summary>
    private static bool IsExported(IConfiguration configuration, string signal) =>
        configuration[$"OTEL_{signal}_EXPORTER"] is { } exporters && !string.IsNullOrWhiteSpace(exporters)
            ? exporters.Split(',', StringSplitOptions.TrimEntries).Contains("otlp", StringComparer.OrdinalIgnoreCase)
            : !string.IsNullOrWhiteSpace(configuration["OTEL_EXPORTER_OTLP_ENDPOINT"])
                || !string.IsNullOrWhiteSpace(configuration[$"OTEL_EXPORTER_OTLP_{signal}_ENDPOINT"]);

    /// <summary>
    /// Applies the signal-specific variables. The exporter reads the common variables itself, but reads these only with
    /// <c>UseOtlpExporter</c>, which exports all signals or none.
    /// </summary>
    private static void Configure(OtlpExporterOptions options, IConfiguration configuration, string signal)
    {
        string? Setting(string name) =>
            configuration[$"OTEL_EXPORTER_OTLP_{signal}_{name}"]?.Trim() is { Length: > 0 } value ? value : null;

        if (Setting("PROTOCOL") is { } protocol)
        {
            options.Protocol = protocol == "http/protobuf" ? OtlpExportProtocol.HttpProtobuf : OtlpExportProtocol.Grpc;
        }

        if (Uri.TryCreate(Setting("ENDPOINT"), UriKind.Absolute, out var endpoint))
        {
            options.Endpoint = endpoint;
        }

        if (int.TryParse(Setting("TIMEOUT"), NumberStyles.None, CultureInfo.InvariantCulture, out var timeout))
        {
            options.TimeoutMilliseconds = timeout;
        }

        options.Headers = Setting("HEADERS") ?? options.Headers;
        options.Compression = Setting("COMPRESSION") switch
        {
            "gzip" => OtlpExportCompression.GZip,
            null => options.Compression,
            _ => OtlpExportCompression.None,
        };
    }

    /// <summary>Describes this service. <c>OTEL_SERVICE_NAME</c> and <c>OTEL_RESOURCE_ATTRIBUTES</c> take precedence.</summary>
    private static void Describe(ResourceBuilder resource, string instance) =>
        resource
            .AddService(
                ServiceName, serviceVersion: typeof(TelemetrySetup).Assembly.GetName().Version!.ToString(3),
                serviceInstanceId: instance)
            .AddEnvironmentVariableDetector();
}
