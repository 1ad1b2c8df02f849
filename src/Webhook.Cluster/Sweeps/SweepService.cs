using Webhook.Persistence;

namespace Webhook.Cluster.Sweeps;

/// <summary>
/// A background service that polls for due work and keeps running after failures. The nodes share the work through
/// <see cref="SweepTable"/>.
/// </summary>
public abstract class SweepService(TimeSpan interval, TimeProvider clock) : BackgroundService
{
    protected TimeProvider Clock => clock;

    /// <summary>Does any work that is due, unless another node has claimed it.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public abstract Task RunOnceAsync(CancellationToken cancellationToken);

    protected abstract void LogFailure(string fault);

    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(interval, clock, stoppingToken);
                await RunOnceAsync(stoppingToken);
            }
            catch (Exception e)
            {
                // Don't log or rethrow errors during shutdown, including shutdown after a failed startup.
                if (!stoppingToken.IsCancellationRequested)
                {
                    LogFailure(DatabaseFault.Describe(e));
                }
            }
        }
    }
}
