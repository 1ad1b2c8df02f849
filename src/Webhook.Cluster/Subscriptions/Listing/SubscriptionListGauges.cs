using System.Diagnostics.Metrics;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;

namespace Webhook.Cluster.Subscriptions.Listing;

/// <summary>
/// Publishes subscription totals and the list's lag as gauges. Every node reports the same cluster-wide totals, so aggregate
/// them with max, not sum.
/// </summary>
internal sealed class SubscriptionListGauges : BackgroundService
{
    /// <summary>
    /// Totals older than this are not reported: during a database outage, a missing value is better than a stale one.
    /// </summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(1);

    private readonly SharedTotals _shared;
    private readonly TimeProvider _clock;
    private readonly ILogger<SubscriptionListGauges> _log;
    private volatile SubscriptionTotals? _totals;

    public SubscriptionListGauges(
        IMeterFactory meters, SharedTotals shared, SubscriptionListWriter writer, TimeProvider clock,
        ILogger<SubscriptionListGauges> log)
    {
        _shared = shared;
        _clock = clock;
        _log = log;
        var meter = meters.Create(WebhookMeter.Name);
        meter.CreateObservableGauge(
            "webhook.subscriptions", Subscriptions, "{subscription}",
            "Subscriptions in the cluster by phase; idle includes delivering");
        meter.CreateObservableGauge(
            "webhook.subscriptions.problems", Problems, "{subscription}", "Subscriptions in the cluster by kind of problem");
        meter.CreateObservableGauge(
            "webhook.subscriptions.failing",
            () => Total(t => t.FailingPastRetries),
            "{subscription}",
            "Subscriptions in the cluster that have been failing for longer than the retry schedule");
        meter.CreateObservableGauge(
            "webhook.subscriptions.behind", () => Total(t => t.Behind), "{subscription}",
            "Subscriptions in the cluster whose oldest queued event is late because of a slow endpoint or a lack of memory");
        meter.CreateObservableGauge(
            "webhook.backlog.age", () => Total(t => (long)t.BacklogAge.TotalSeconds), "s",
            "Age of the oldest event in the cluster that is queued for a working endpoint");
        meter.CreateObservableGauge(
            "webhook.undelivered", () => Total(c => c.Undelivered), "{event}", "Queued events in the cluster");
        meter.CreateObservableGauge(
            "webhook.parked", () => Total(c => c.Parked), "{event}", "Parked events in the cluster");
        meter.CreateObservableGauge(
            "webhook.summary.lag", () => writer.Lag.TotalSeconds, "s",
            "Maximum age of this node's pending updates to the subscription list");
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(SharedTotals.Period, _clock);
        do
        {
            await RefreshAsync(stoppingToken);
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    private async Task RefreshAsync(CancellationToken cancellation)
    {
        try
        {
            _totals = await _shared.GetAsync(cancellation);
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested)
        {
            _log.LogDebug(e, "Failed to count subscriptions; will retry");
        }
    }

    private SubscriptionTotals? Fresh() =>
        _totals is { } totals && !StoredTime.HasElapsed(totals.CountedAt, MaxAge, _clock.GetUtcNow()) ? totals : null;

    private IEnumerable<Measurement<long>> Subscriptions() =>
        Fresh() is { } totals
            ? Enum.GetValues<Phase>().Where(phase => phase != Phase.Delivering)
                .Select(phase => new Measurement<long>(
                    totals.For(phase).Subscriptions,
                    new KeyValuePair<string, object?>("phase", phase.ToString().ToLowerInvariant())))
            : [];

    private IEnumerable<Measurement<long>> Problems() =>
        Fresh() is { Problems.Count: > 0 } totals
            ? Enum.GetValues<ProblemKind>().Select(kind => new Measurement<long>(
                totals.CountWith(kind), new KeyValuePair<string, object?>("kind", StatusRules.NameOf(kind))))
            : [];

    private IEnumerable<Measurement<long>> Total(Func<SubscriptionTotals, long> what) =>
        Fresh() is { } totals ? [new Measurement<long>(what(totals))] : [];
}
