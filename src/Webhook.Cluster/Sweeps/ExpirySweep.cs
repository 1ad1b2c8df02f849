namespace Webhook.Cluster.Sweeps;

/// <summary>A table whose rows an <see cref="ExpirySweep"/> deletes by age.</summary>
public interface IExpiringTable
{
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    Task DeleteBeforeAsync(DateTimeOffset cutoff, CancellationToken cancellationToken);
}

/// <summary>Deletes a table's rows once they are older than <paramref name="lifetime"/>.</summary>
public sealed partial class ExpirySweep(
    Sweep sweep, IExpiringTable table, TimeSpan lifetime, SweepTable sweeps, TimeProvider clock, ILogger<ExpirySweep> log)
    : SweepService(PollInterval, clock)
{
    /// <summary>The time between sweeps, across the cluster.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromHours(6);

    /// <summary>How often each node checks whether a sweep is due.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMinutes(10);

    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var now = Clock.GetUtcNow();
        if (await sweeps.TryClaimAsync(sweep, now, now + Interval, cancellationToken) is not null)
        {
            await table.DeleteBeforeAsync(now - lifetime, cancellationToken);
        }
    }

    protected override void LogFailure(string fault) => LogFailure(sweep, fault);

    [LoggerMessage(LogLevel.Warning, "{Sweep} sweep failed to delete expired rows; will retry: {Fault}")]
    private partial void LogFailure(Sweep sweep, string fault);
}
