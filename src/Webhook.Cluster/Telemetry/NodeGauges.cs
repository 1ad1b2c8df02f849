using System.Diagnostics.Metrics;
using Akka.Actor;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Cluster.Telemetry;

/// <summary>
/// Gauges that are read from this node when metrics are collected. In-flight POSTs are per node, so sum them across nodes.
/// </summary>
internal sealed class NodeGauges : BackgroundService
{
    private readonly WebhookMeter _counters;

    public NodeGauges(
        IMeterFactory meters, WebhookMeter counters, DeliveryLimiter limiter, MemoryBudget memory, IServiceProvider services,
        TimeProvider clock)
    {
        _counters = counters;
        var meter = meters.Create(WebhookMeter.Name);
        var startedAt = clock.GetUtcNow().ToUnixTimeSeconds();
        meter.CreateObservableGauge("webhook.node.start_time", () => startedAt, "s", "Unix time at which this node started");
        meter.CreateObservableGauge("webhook.in_flight", () => limiter.InFlight, "{post}", "POSTs in flight from this node");
        meter.CreateObservableGauge(
            "webhook.in_line", () => limiter.Waiting, "{post}",
            "POSTs on this node that are waiting for a permit or a processor");
        var console = services.GetService<NonBlockingConsole>();
        meter.CreateObservableCounter(
            "webhook.log.dropped", () => console?.Dropped ?? 0, "{line}",
            "Log lines dropped because the output was blocked or failed");
        meter.CreateObservableGauge(
            "webhook.memory.used", () => memory.Used,
            description: "Fraction of the memory budget for queued events that is in use, from 0 to 1");
        meter.CreateObservableGauge(
            "webhook.memory.deduplication_used", () => memory.WindowsUsed,
            description: "Fraction of the memory budget for deduplication windows that is in use; due work can take it above 1");
        meter.CreateObservableGauge(
            "webhook.cluster.members", () => Members(services, reachable: true), "{node}", "Cluster members known to this node");
        meter.CreateObservableGauge(
            "webhook.cluster.unreachable",
            () => Members(services, reachable: false),
            "{node}",
            "Cluster members that this node considers unreachable");
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        _counters.InitializeCounters();
        return Task.CompletedTask;
    }

    /// <summary>Resolves the actor system lazily, because it must not start before the journal's tables exist.</summary>
    private static int Members(IServiceProvider services, bool reachable)
    {
        var state = Akka.Cluster.Cluster.Get(services.GetRequiredService<ActorSystem>()).State;
        return reachable ? state.Members.Count : state.Unreachable.Count;
    }
}
