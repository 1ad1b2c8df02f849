using System.Diagnostics;
using Webhook.Chaos.Fleet;
using Webhook.Chaos.Ledger;
using Webhook.Chaos.Report;
using Webhook.Harness.Nodes;

namespace Webhook.Chaos.Faults;

/// <summary>Backs up the database under load, kills all nodes a while later, and follows the restore runbook.</summary>
internal sealed class RestoreFault(DatabasePair database, NodeFleet fleet, Outboxes outboxes, bool startsOnEmptyDatabase)
{
    /// <summary>Longer than the time between checkpoints, so that the backup lacks one.</summary>
    private static readonly TimeSpan BackupAge = TimeSpan.FromSeconds(12);

    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(3);

    /// <summary>How many journal records were written after the backup had finished.</summary>
    public long LostRecords { get; private set; }

    /// <summary>When the backup started, and when the nodes were killed.</summary>
    public (DateTimeOffset From, DateTimeOffset To) Gap { get; private set; }

    public async Task<StepOutcome> InjectAsync(CancellationToken cancellation)
    {
        var folder = Directory.CreateTempSubdirectory("webhook-restore-").FullName;
        var (backup, export, auditLog) = (Path.Combine(folder, "backup"), Path.Combine(folder, "subscriptions.json"), Path.Combine(folder, "audit.json"));
        try
        {
            var started = DateTimeOffset.UtcNow;
            await database.Primary.BackUpAsync(backup);
            var finished = DateTimeOffset.UtcNow;
            var aged = Task.Delay(BackupAge, cancellation);
            await SaveAsync(export, ["subscription", "export", "--with-secrets"], cancellation);
            await SaveAsync(auditLog, ["audit", "list", "--all"], cancellation);
            await aged;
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
            await RecoverAsync(export, auditLog, cancellation);
            return new(DateTimeOffset.UtcNow);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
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

    private async Task SaveAsync(string file, string[] command, CancellationToken cancellation)
    {
        var setup = fleet.Nodes[0].Process.Setup;
        string[] words = [.. setup.Invocation, .. command, "--output", "json"];
        var start = new ProcessStartInfo(words[0], words[1..])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["WEBHOOK_URL"] = $"{setup.Url}", ["WEBHOOK_KEY"] = setup.OperatorKey, ["no_proxy"] = "*" },
        };
        var run = await Process.RunAndCaptureTextAsync(start, cancellation);
        if (run.ExitStatus.ExitCode != 0)
        {
            throw new InvalidOperationException(
                $"{string.Join(' ', command)} exited with code {run.ExitStatus.ExitCode}: {run.StandardError}");
        }

        await File.WriteAllTextAsync(file, run.StandardOutput, cancellation);
    }

    /// <summary>No subscription has changed since the backup, so a recovery that pauses one leaves its events undelivered.</summary>
    private async Task RecoverAsync(string export, string auditLog, CancellationToken cancellation)
    {
        using var recovery = new NodeProcess(
            fleet.Nodes[0].Process.Setup with { Command = ["database", "recover", "--import", export, "--audit", auditLog], LogFile = null });
        await recovery.StartAsync(untilReady: false, cancellation: cancellation);
        if (await recovery.ExitedAsync(CommandTimeout) != 0)
        {
            throw new InvalidOperationException($"database recover failed:{Environment.NewLine}{recovery.Output}");
        }
    }
}
