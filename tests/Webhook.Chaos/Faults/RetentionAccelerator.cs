using System.Data.Common;
using Webhook.Chaos.Fleet;
using Webhook.Chaos.Report;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Sweeps;

namespace Webhook.Chaos.Faults;

/// <summary>
/// Keeps the nodes' own retention sweep running until it is disposed. No setting lets a record expire within a run, so this
/// backdates journal records and marks the sweep as due.
/// </summary>
internal sealed class RetentionAccelerator : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>Longer than a node retries a write, and long enough for several audits to see each record.</summary>
    private static readonly TimeSpan MinAge = TimeSpan.FromSeconds(30);

    /// <summary>More than the default retention period plus its six-hour margin.</summary>
    private static readonly TimeSpan Backdating = TimeSpan.FromDays(4);

    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    /// <param name="database">The cluster's database.</param>
    /// <param name="journal">Audits records before they are deleted.</param>
    /// <param name="subscriptions">The busy subscriptions. A sweep would wake an untouched subscription.</param>
    public RetentionAccelerator(DatabasePair database, JournalAuditor journal, IEnumerable<string> subscriptions) =>
        _running = RunAsync(database, journal, [.. subscriptions.Select(SubscriptionActor.PersistenceIdOf)], _stop.Token);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }

    private static async Task RunAsync(DatabasePair database, JournalAuditor journal, string[] ids, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(Interval, stop);
                await journal.FindSecondWritersAsync(stop);
                var now = DateTimeOffset.UtcNow;
                // SKIP LOCKED avoids deadlocks with a sweep.
                await Sql.ExecuteAsync(
                    database.ConnectionString,
                    """
                    UPDATE journal SET created = created - $1 WHERE (persistence_id, sequence_number) IN (
                      SELECT persistence_id, sequence_number FROM journal
                      WHERE persistence_id = ANY($2) AND created BETWEEN $3 AND $4 FOR UPDATE SKIP LOCKED)
                    """,
                    stop, Backdating.Ticks, ids, (now - (Backdating / 2)).UtcTicks, (now - MinAge).UtcTicks);
                await Sql.ExecuteAsync(
                    database.ConnectionString,
                    $"UPDATE {SweepTable.Name} SET opened_at = 0, due_at = 0 WHERE id = $1",
                    stop,
                    (int)Sweep.Retention);
            }
            catch (Exception e) when (e is DbException or OperationCanceledException)
            {
                // The database is under a fault, or the run is over.
            }
        }
    }
}
