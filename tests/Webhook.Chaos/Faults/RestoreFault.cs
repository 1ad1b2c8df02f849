using Webhook.Chaos.Fleet;
using Webhook.Chaos.Ledger;
using Webhook.Chaos.Report;

namespace Webhook.Chaos.Faults;

/// <summary>Backs up the database under load, kills all nodes a while later, and restores the backup.</summary>
internal sealed class RestoreFault(DatabasePair database, NodeFleet fleet, Outboxes outboxes, bool startsOnEmptyDatabase)
{
    /// <summary>Longer than the time between checkpoints, so that the backup lacks one.</summary>
    private static readonly TimeSpan BackupAge = TimeSpan.FromSeconds(12);

    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(30);

    /// <summary>How many journal records were written after the backup had finished.</summary>
    public long LostRecords { get; private set; }

    /// <summary>When the backup started, and when the nodes were killed.</summary>
    public (DateTimeOffset From, DateTimeOffset To) Gap { get; private set; }

    public async Task<StepOutcome> InjectAsync(CancellationToken cancellation)
    {
        var backup = Path.GetTempFileName();
        try
        {
            var started = DateTimeOffset.UtcNow;
            await database.Primary.BackUpAsync(backup);
            var finished = DateTimeOffset.UtcNow;
            await Task.Delay(BackupAge, cancellation);
            await Task.WhenAll(fleet.Nodes.Select(KillAsync));
            Gap = (started, DateTimeOffset.UtcNow);
            LostRecords = await JournalAuditor.CountWrittenSinceAsync(database.ConnectionString, finished, cancellation);
            if (startsOnEmptyDatabase)
            {
                await database.Primary.EmptyAsync();
                await fleet.Nodes[0].StartAsync(untilReady: false, cancellation);
                await outboxes.WaitForRejectionsAsync(Gap.To, cancellation);
                await KillAsync(fleet.Nodes[0]);
            }

            await database.Primary.RestoreAsync(backup);
            return new(DateTimeOffset.UtcNow);
        }
        finally
        {
            File.Delete(backup);
            foreach (var node in fleet.Nodes)
            {
                node.Release();
            }
        }
    }

    private static Task<bool> KillAsync(SupervisedNode node)
    {
        node.Hold();
        node.Process.Kill();
        return node.ExitsAsync(ExitTimeout);
    }
}
