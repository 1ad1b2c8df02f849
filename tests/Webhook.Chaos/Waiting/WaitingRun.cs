using System.Globalization;
using System.Net;
using Spectre.Console;
using Webhook.Chaos.Fleet;
using Webhook.Chaos.Report;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Harness.Waiting;
using Webhook.Messages;

namespace Webhook.Chaos.Waiting;

/// <summary>Makes many subscriptions wait for a retry, kills the oldest node just before the first is due, and waits for all retries.</summary>
internal sealed class WaitingRun(int subscriptions, TimeSpan interval, int nodes)
{
    private const int Concurrency = 64;

    /// <summary>Short enough that the dead node's shards have not moved when the first retries are due.</summary>
    private static readonly TimeSpan KillBeforeDue = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    private readonly Report.Progress _progress = new();

    /// <returns>The exit code: 0 if all checks passed, 1 if a check failed, 2 if the run could not be completed.</returns>
    public async Task<int> RunAsync(CancellationToken cancellation)
    {
        var folder = Directory.CreateTempSubdirectory("webhook-waiting-").FullName;
        try
        {
            await using var database = await PostgresServer.StartNewAsync(IPAddress.Loopback);
            await using var endpoint = await OnceFailingEndpoint.StartAsync(subscriptions);
            await using var fleet = new NodeFleet(
                FleetSetup.OnLoopback(nodes, database, folder, [$"--Webhook:Delivery:Interval={interval:c}"]), null, _progress);
            await fleet.StartAsync(cancellation);
            return await RunAsync(fleet, endpoint, cancellation);
        }
        catch (Exception e) when (e is InvalidOperationException or TimeoutException)
        {
            _progress.Log($"The run could not be completed: {e.Message}", "red");
            return 2;
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private async Task<int> RunAsync(NodeFleet fleet, OnceFailingEndpoint endpoint, CancellationToken cancellation)
    {
        fleet.LogMemory();
        await using (var sender = LessonEventSender.Connect(new LessonEventSenderOptions { ContactPoints = [.. fleet.Nodes.Select(n => n.ContactPoint)] }))
        {
            await ParallelAsync(async i =>
            {
                await fleet.Nodes[i % nodes].Process.CreateSubscriptionAsync(IdOf(i), endpoint.UrlOf(i));
                await SendAsync(sender, i);
            }, cancellation);
        }

        await Eventually.TrueAsync(
            () => endpoint.Failed == subscriptions,
            () => $"all first attempts have failed ({endpoint.Failed} so far)",
            Timeout,
            cancellation);
        _progress.Log($"All subscriptions are waiting {interval.TotalMinutes:0.#} minutes for their retry");
        fleet.LogMemory();
        await KillBeforeTheFirstIsDueAsync(fleet, endpoint, cancellation);
        await UntilRetriedAsync(endpoint, cancellation);
        fleet.LogMemory();
        return Report(WaitingFindings.Create(endpoint.Attempts, interval, endpoint.Duplicates));
    }

    private async Task KillBeforeTheFirstIsDueAsync(NodeFleet fleet, OnceFailingEndpoint endpoint, CancellationToken cancellation)
    {
        var wait = endpoint.Attempts.Min(a => a.Failed!.Value) + interval - KillBeforeDue - DateTimeOffset.UtcNow;
        if (wait < TimeSpan.Zero)
        {
            throw new InvalidOperationException("the first retries were due before all subscriptions were waiting. Use a longer --interval-minutes.");
        }

        await Task.Delay(wait, cancellation);
        var oldest = fleet.Oldest;
        oldest.Hold();
        oldest.Process.Kill();
        _progress.Log($"Killed the oldest node, {oldest.ContactPoint}; the first retry is due in {KillBeforeDue.TotalSeconds:0} s", "yellow");
    }

    private async Task UntilRetriedAsync(OnceFailingEndpoint endpoint, CancellationToken cancellation)
    {
        var lastDue = endpoint.Attempts.Max(a => a.Failed!.Value) + interval;
        try
        {
            await Eventually.TrueAsync(
                () => endpoint.Delivered == subscriptions,
                () => "all retries have arrived",
                lastDue + Timeout - DateTimeOffset.UtcNow,
                cancellation);
        }
        catch (TimeoutException)
        {
            _progress.Log($"{subscriptions - endpoint.Delivered} retries are missing {Timeout.TotalMinutes:0} minutes after the last was due", "red");
        }
    }

    private static async Task SendAsync(LessonEventSender sender, int number)
    {
        var receipt = await sender.SendAsync(new LessonCompleted(
            IdOf(number), "event-1", new User("1", "Sample Sampleson", "sample@example.com"), new Lesson("1000", "A Sample Lesson"), DateTimeOffset.UtcNow));
        if (receipt is not (Accepted or Duplicate))
        {
            throw new InvalidOperationException($"an event was rejected: {receipt}.");
        }
    }

    private Task ParallelAsync(Func<int, Task> work, CancellationToken cancellation) => Parallel.ForEachAsync(
        Enumerable.Range(0, subscriptions), new ParallelOptions { MaxDegreeOfParallelism = Concurrency, CancellationToken = cancellation }, async (i, _) =>
        {
            await work(i);
            if ((i + 1) % 10_000 == 0)
            {
                _progress.Log($"Created {i + 1} of {subscriptions} subscriptions");
            }
        });

    private int Report(WaitingFindings findings)
    {
        var failures = findings.Failures().ToList();
        var table = new Table().Border(TableBorder.Rounded).AddColumns("Measure", "Result", "Required");
        table.AddRow("Retries", $"{findings.Lateness.Count} of {subscriptions}", "all");
        table.AddRow("Early retries", $"{findings.Early}", "0");
        table.AddRow("Duplicates", $"{findings.Duplicates}", "0");
        table.AddRow("Lateness, least", ReportTable.Format(findings.Quantile(0)), "");
        table.AddRow("Lateness, median", ReportTable.Format(findings.Quantile(0.5)), "");
        table.AddRow("Lateness, 99 %", ReportTable.Format(findings.Quantile(0.99)), "");
        table.AddRow("Lateness, worst", ReportTable.Format(findings.Worst), $"at most {WaitingFindings.MaxLateness.TotalSeconds:0} s");
        AnsiConsole.Write(table);
        ReportTable.PrintVerdict(failures);
        return failures.Count == 0 ? 0 : 1;
    }

    private static string IdOf(int number) => string.Create(CultureInfo.InvariantCulture, $"waiting-{number}");
}
