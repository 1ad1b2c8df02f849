using System.Diagnostics.Metrics;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Webhook.Cluster.Telemetry;

/// <summary>
/// Publishes each <c>/healthz</c> check as a gauge (1 if healthy, otherwise 0), and logs when a check fails or recovers.
/// </summary>
internal sealed partial class HealthGauges : IHealthCheckPublisher
{
    /// <summary>Sent to other nodes, which compare it.</summary>
    public const string Starting = "The node is starting.";

    /// <summary>How often the checks run in the background.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private readonly ILogger<HealthGauges> _log;

    /// <summary>The description that was logged last for each failing check.</summary>
    private readonly Dictionary<string, string> _failing = new(StringComparer.Ordinal);

    private volatile HealthReport? _report;
    private bool _wasReady;

    public HealthGauges(IMeterFactory meters, ILogger<HealthGauges> log)
    {
        _log = log;
        meters.Create(WebhookMeter.Name)
            .CreateObservableGauge(
                "webhook.health", Checks, description: "Result of each health check on this node: 1 if healthy, otherwise 0");
    }

    /// <summary>Descriptions of the checks that failed in the latest run, or only <see cref="Starting"/>.</summary>
    public IReadOnlyList<string> Faults
    {
        get
        {
            // Several checks fail until the node has joined, and that result outlives the join by up to one period.
            if (_report is not { } report || (!_wasReady && IsJoining(report)))
            {
                return [Starting];
            }

            return
            [
                .. report.Entries.Where(check => check.Value.Status != HealthStatus.Healthy)
                    .Select(check => $"{check.Key}: {check.Value.Description ?? "not healthy"}"),
            ];
        }
    }

    public Task PublishAsync(HealthReport report, CancellationToken cancellationToken)
    {
        _report = report;
        // Failing checks are expected during startup, so log nothing until the node has been ready once.
        _wasReady |= report.Status != HealthStatus.Unhealthy;
        if (_wasReady)
        {
            LogChanges(report);
        }

        return Task.CompletedTask;
    }

    private static bool IsJoining(HealthReport report) =>
        report.Entries.TryGetValue("member", out var member) && member.Status != HealthStatus.Healthy;

    private void LogChanges(HealthReport report)
    {
        foreach (var (name, check) in report.Entries)
        {
            if (check.Status == HealthStatus.Healthy)
            {
                if (_failing.Remove(name))
                {
                    LogPasses(name);
                }
            }
            else if ((check.Description ?? "not healthy") is var cause && cause != _failing.GetValueOrDefault(name))
            {
                _failing[name] = cause;
                LogFails(name, cause);
            }
        }
    }

    private IEnumerable<Measurement<int>> Checks() => _report is { } report
        ? report.Entries.Select(check => new Measurement<int>(
            check.Value.Status == HealthStatus.Healthy ? 1 : 0, new KeyValuePair<string, object?>("check", check.Key)))
        : [];

    [LoggerMessage(LogLevel.Warning, "Health check {Check} is failing: {Reason}")]
    private partial void LogFails(string check, string reason);

    [LoggerMessage(LogLevel.Information, "Health check {Check} has recovered")]
    private partial void LogPasses(string check);
}
