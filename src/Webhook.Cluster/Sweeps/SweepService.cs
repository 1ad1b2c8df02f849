using Webhook.Persistence;

namespace Webhook.Cluster.Sweeps;

/// <summary>
/// A background service that polls for due work and keeps running after failures. The nodes share the work through
/// <see cref="SweepTable"/>. With an infinite interval, the service ends after its first successful run.
/// </summary>
public abstract class SweepService(TimeSpan interval, TimeProvider clock) : BackgroundService
{
    protected TimeProvider Clock => clock;

    /// <summary>The pause before the first run.</summary>
    protected virtual TimeSpan FirstDelay => interval;

    /// <summary>The pause after a failed run.</summary>
    protected virtual TimeSpan DelayAfterFailure => interval;

    /// <summary>Does any work that is due, unless another node has claimed it.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public abstract Task RunOnceAsync(CancellationToken cancellationToken);

    protected abstract void LogFailure(string fault);

    /// <summary>
    /// Logs a failure of one subscription's <paramref name="work"/>, which would otherwise end every run at that subscription.
    /// An unavailable database still ends the run, because all other subscriptions would fail too.
    /// </summary>
    protected async ValueTask IsolateAsync(string id, Func<Task> work, CancellationToken cancellationToken)
    {
        try
        {
            await work();
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested && !IsDatabaseUnavailable(e))
        {
            LogFailure($"subscription {id}: {DatabaseFault.Describe(e)}");
        }
    }

    /// <summary>Such an error ends the round, because it would recur for every subscription.</summary>
    protected static bool IsDatabaseUnavailable(Exception e) => Database.IsFault(e) && !Database.IsCausedByRow(e);

    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var pause = FirstDelay;
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(pause, clock, stoppingToken);
                await RunOnceAsync(stoppingToken);
                if (interval == Timeout.InfiniteTimeSpan)
                {
                    return;
                }

                pause = interval;
            }
            catch (Exception e)
            {
                pause = DelayAfterFailure;
                // Don't log or rethrow errors during shutdown, including shutdown after a failed startup.
                if (!stoppingToken.IsCancellationRequested)
                {
                    LogFailure(DatabaseFault.Describe(e));
                }
            }
        }
    }
}
