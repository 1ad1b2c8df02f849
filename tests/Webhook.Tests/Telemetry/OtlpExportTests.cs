using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;
using Webhook.Cluster.Telemetry;
using Webhook.Messages;

namespace Webhook.Tests.Telemetry;

/// <summary>The standard OpenTelemetry environment variables decide which signals are exported.</summary>
[Collection(nameof(WholeProcess))]
public sealed class OtlpExportTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("logs, metrics, traces", "OTEL_EXPORTER_OTLP_ENDPOINT=/", "OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf")]
    [InlineData("traces", "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=/v1/traces", "OTEL_EXPORTER_OTLP_TRACES_PROTOCOL=http/protobuf")]
    [InlineData("logs", "OTEL_EXPORTER_OTLP_LOGS_ENDPOINT=/v1/logs", "OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf")]
    [InlineData("metrics, traces", "OTEL_EXPORTER_OTLP_ENDPOINT=/", "OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf", "OTEL_LOGS_EXPORTER=none")]
    [InlineData(
        "metrics",
        "OTEL_EXPORTER_OTLP_ENDPOINT=/",
        "OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf",
        "OTEL_LOGS_EXPORTER=none",
        "OTEL_TRACES_EXPORTER=none")]
    public async Task The_signals_that_the_variables_ask_for_are_exported_and_no_others(string expected, params string[] variables)
    {
        await using var receiver = await OtlpReceiver.StartAsync();
        await using var node = Node(receiver.Url, variables);
        var (metrics, traces, logs) = (node.GetRequiredService<MeterProvider>(), node.GetService<TracerProvider>(), node.GetService<LoggerProvider>());

        using (var source = new ActivitySource(Tracing.SourceName))
        {
            source.StartActivity("webhook post")?.Dispose();
        }

        node.GetRequiredService<ILogger<OtlpExportTests>>().LogWarning("A line.");
        node.GetRequiredService<WebhookMeter>();
        metrics.ForceFlush();
        traces?.ForceFlush();
        logs?.ForceFlush();

        Assert.Equal(expected, string.Join(", ", receiver.Exports.Keys.Order()));
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("OTEL_TRACES_SAMPLER=always_on", true)]
    public async Task An_unsampled_trace_is_recorded_only_with_the_sampler_of_the_manual(string sampler, bool isRecorded)
    {
        await using var receiver = await OtlpReceiver.StartAsync();
        await using var node = Node(
            receiver.Url, "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=/v1/traces", "OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf", sampler);
        node.GetRequiredService<TracerProvider>();
        var unsampled = $"00-{ActivityTraceId.CreateRandom()}-{ActivitySpanId.CreateRandom()}-00";

        using var span = Tracing.Begin("webhook accept", ActivityKind.Consumer, unsampled, "customer-1", "event-1");

        Assert.Equal(isRecorded, span is { Recorded: true });
        Assert.Contains(sampler, Repository.Read("docs", "telemetry.md"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Shutdown_does_not_wait_for_an_unresponsive_collector()
    {
        using var receiver = new TcpListener(IPAddress.Loopback, 0);
        receiver.Start();
        var node = Node(
            $"http://{receiver.LocalEndpoint}", "OTEL_EXPORTER_OTLP_ENDPOINT=/", "OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf",
            "OTEL_EXPORTER_OTLP_TIMEOUT=600000");
        _ = (node.GetRequiredService<MeterProvider>(), node.GetRequiredService<TracerProvider>());
        node.GetRequiredService<WebhookMeter>().JournalFailed();
        node.GetRequiredService<ILogger<OtlpExportTests>>().LogWarning("A line.");
        using (var source = new ActivitySource(Tracing.SourceName))
        {
            source.StartActivity("webhook post")?.Dispose();
        }

        await Task.Run(async () =>
        {
            await TelemetrySetup.ShutDownAsync(node);
            // A provider that was still running would wait ten minutes here.
            Assert.False(node.GetRequiredService<MeterProvider>().Shutdown());
            Assert.False(node.GetRequiredService<TracerProvider>().Shutdown());
            Assert.False(node.GetRequiredService<LoggerProvider>().Shutdown());
            await node.DisposeAsync();
        }).WaitAsync(TimeSpan.FromMinutes(1));
    }

    private static ServiceProvider Node(string receiver, params string[] variables)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(variables.Where(v => v.Length > 0).Select(v => v.Split('='))
            .Select(v => KeyValuePair.Create(v[0], (string?)(v[0].EndsWith("_ENDPOINT", StringComparison.Ordinal) ? receiver + v[1] : v[1])))).Build();
        return new ServiceCollection().AddLogging().AddMetrics().AddSingleton<IConfiguration>(configuration)
            .AddWebhookTelemetry("127.0.0.1:4053", configuration).BuildServiceProvider();
    }
}
