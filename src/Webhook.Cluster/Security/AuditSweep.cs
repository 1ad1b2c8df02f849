using Webhook.Cluster.Sweeps;

namespace Webhook.Cluster.Security;

/// <summary>
/// Deletes audit entries older than <paramref name="retention"/>. Nodes take turns through <see cref="SweepTable"/>.
/// </summary>
public sealed partial class AuditSweep(
    SweepTable sweeps,
    AuditTable audit,
    TimeSpan retention,
    TimeProvider clock,
    ILogger<AuditSweep> log
) : SweepService(PollInterval, clock)
{
    /// <summary>The time between sweeps, across the cluster.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromHours(6);

    /// <summary>How often each node checks whether a sweep is due.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMinutes(10);

    /// <inheritdoc />
    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var now = Clock.GetUtcNow();
        if (await sweeps.TryClaimAsync(Sweep.Audit, now, now + Interval, cancellationToken) is not null)
        {
            await audit.DeleteBeforeAsync(now - retention, cancellationToken);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Failed to delete expired audit entries; will retry: {Fault}")]
    protected override partial void LogFailure(string fault);
}
