using System.CommandLine;
using System.Runtime.InteropServices;

namespace Webhook.Cli.Demo;

/// <summary><c>demo</c>: shows delivery, retries and failover end to end, with no setup.</summary>
internal static class DemoCommand
{
    public const string Name = "demo";

    /// <summary>The exit code that shells report for Ctrl+C.</summary>
    private const int Interrupted = 130;

    private static readonly TimeSpan ScriptTimeout = TimeSpan.FromMinutes(5);

    private static readonly PosixSignal[] StopSignals =
        [PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP, PosixSignal.SIGQUIT];

    public static Command Create()
    {
        var cluster = new Option<bool>("--cluster")
        {
            Description = "Start three nodes, kill one, and show another node taking over its retry",
        };
        var keepRunning = new Option<bool>("--keep-running")
        {
            Description = "Stay up afterwards with sample customers and traffic, to explore the dashboard and the CLI",
        };
        var command = new Command(Name, "Run a self-contained demo of delivery and retries, with a sender and failing endpoints")
        {
            cluster, keepRunning,
        };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(cluster), parsed.GetValue(keepRunning)));
        return command;
    }

    private static async Task<int> RunAsync(bool isCluster, bool keepsRunning)
    {
        using var stop = new CancellationTokenSource();
        var signals = StopSignals.Select(signal => PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            _ = stop.CancelAsync();
        })).ToList();
        try
        {
            return await RunUntilStoppedAsync(isCluster, keepsRunning, stop.Token);
        }
        catch (Exception) when (stop.IsCancellationRequested)
        {
            // Ctrl+C also reaches the nodes, so any request may have failed.
            return Interrupted;
        }
        catch (Exception e) when (e is DemoException or ApiException or IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine($"The demo failed: {e.Message}");
            return 1;
        }
        finally
        {
            signals.ForEach(signal => signal.Dispose());
        }
    }

    private static async Task<int> RunUntilStoppedAsync(bool isCluster, bool keepsRunning, CancellationToken stop)
    {
        var log = new DemoLog(TimeProvider.System);
        var ledger = new DemoLedger(log);
        var interval = isCluster ? FailoverScript.Interval : RetryScript.Interval;
        // The customer portal needs a second node.
        var size = isCluster ? 3 : keepsRunning ? 2 : 1;
        log.Print($"Starting {(size == 1 ? "a node on a" : $"{size} nodes on one")} temporary SQLite file.", "bold");
        log.Print($"The 5-minute retry interval is shortened to {interval.TotalSeconds} seconds.");
        await using var endpoint = await DemoEndpoint.StartAsync(ledger);
        await using var cluster = new DemoCluster(size, interval);
        await using var sender = new DemoSender(cluster.Nodes.Select(node => node.Address), ledger);
        var stage = new DemoStage(cluster, endpoint, sender, ledger, log);
        if (!await PlayAsync(isCluster ? new FailoverScript(stage) : new RetryScript(stage), stop))
        {
            return 1;
        }

        if (keepsRunning)
        {
            await new Playground(stage).RunAsync(stop);
        }
        else
        {
            Console.WriteLine();
            Console.WriteLine("To explore the dashboard with live traffic, run the demo again with --keep-running.");
        }

        return 0;
    }

    /// <summary>Runs the script, prints its result, and returns whether everything went as expected.</summary>
    private static async Task<bool> PlayAsync(IDemoScript script, CancellationToken stop)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(ScriptTimeout);
        List<string> problems = [];
        try
        {
            await script.RunAsync(deadline.Token);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            problems.Add($"The demo did not finish within {ScriptTimeout.TotalMinutes} minutes.");
        }

        problems.AddRange(script.Report());
        problems.ForEach(Console.Error.WriteLine);
        return problems.Count == 0;
    }
}
