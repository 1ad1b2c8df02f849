using System.Collections.Concurrent;
using Webhook.Chaos.Faults;
using Webhook.Chaos.Report;
using Webhook.Harness.Nodes;
using Webhook.Harness.Waiting;

namespace Webhook.Chaos.Fleet;

/// <summary>A node that is restarted whenever it exits, as under a service manager.</summary>
internal sealed class SupervisedNode(int index, NodeSetup setup, Progress progress) : IDisposable
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentQueue<UnplannedExit> _unplannedExits = new();
    private volatile bool _isHeld;
    private volatile bool _mayExit;

    /// <summary>Stays set until the restart, because a fault can end before the supervisor notices the exit.</summary>
    private volatile bool _isExitPlanned;
    private DateTimeOffset _startedAt;

    public int Index => index;

    public NodeProcess Process { get; } = new(setup);

    public string ContactPoint => Process.ContactPoint;

    /// <summary>When the current process first became ready; null if it has not yet.</summary>
    public DateTimeOffset? JoinedAt { get; private set; }

    public IReadOnlyCollection<UnplannedExit> UnplannedExits => _unplannedExits;

    public IEnumerable<LoggedTimeout> ReadTimeouts() => ReadLog().Select(LoggedTimeout.Parse).OfType<LoggedTimeout>();

    public IEnumerable<ShardRestart> ReadShardRestarts() => ReadLog().Select(ShardRestart.Parse).OfType<ShardRestart>();

    /// <summary>The subscriptions whose lost events this node resent, because another node had continued their history.</summary>
    public IEnumerable<string> ReadResentFromMemory() => ReadLog()
        .Where(line => line.EndsWith(" lost events from memory", StringComparison.Ordinal))
        .Select(line => line.Split("Subscription ")[1].Split(':')[0]);

    public IEnumerable<string> ReadLog()
    {
        // The node is still writing its log.
        using var log = new StreamReader(new FileStream(Process.Setup.LogFile!, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        while (log.ReadLine() is { } line)
        {
            yield return line;
        }
    }

    /// <summary>Whether the same process has been running since that time.</summary>
    public bool HasRunSince(DateTimeOffset time) => Process.IsRunning && _startedAt < time;

    /// <summary>Suspends restarts until <see cref="Release"/>.</summary>
    public void Hold() => _isHeld = _isExitPlanned = true;

    /// <summary>Treats exits as planned until <see cref="Release"/>. The node is still restarted.</summary>
    public void ExpectExit() => _mayExit = _isExitPlanned = true;

    public void Release()
    {
        _isExitPlanned = !Process.IsRunning;
        _isHeld = _mayExit = false;
    }

    /// <summary>Whether the node is running again after a restart later than <paramref name="since"/>.</summary>
    public async Task<bool> RestartsAsync(DateTimeOffset since, TimeSpan timeout, CancellationToken cancellation)
    {
        try
        {
            await Eventually.TrueAsync(() => _startedAt > since && Process.IsRunning, () => "the node has restarted", timeout, cancellation);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    public async Task StartAsync(bool untilReady, CancellationToken cancellation)
    {
        (_startedAt, JoinedAt) = (DateTimeOffset.UtcNow, null);
        await Process.StartAsync(untilReady: untilReady, cancellation: cancellation);
        JoinedAt = untilReady ? DateTimeOffset.UtcNow : null;
    }

    public async Task<bool> ExitsAsync(TimeSpan timeout)
    {
        try
        {
            await Process.ExitedAsync(timeout);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    public async Task SuperviseAsync(CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested)
        {
            if (!Process.IsRunning && !_isHeld)
            {
                await RestartAsync(cancellation);
            }
            else if (JoinedAt is null && await Process.IsReadyAsync(CancellationToken.None))
            {
                JoinedAt = DateTimeOffset.UtcNow;
            }

            await Task.Delay(PollInterval, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose() => Process.Dispose();

    private async Task RestartAsync(CancellationToken cancellation)
    {
        if (!_isExitPlanned)
        {
            _unplannedExits.Enqueue(new UnplannedExit(ContactPoint, DateTimeOffset.UtcNow));
            progress.Log($"{ContactPoint} exited unexpectedly with code {Process.ExitCode}. Recent log lines:{Environment.NewLine}{Process.Remarkable}", "red");
        }

        await Task.Delay(RestartDelay, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!cancellation.IsCancellationRequested && !_isHeld)
        {
            await StartAsync(untilReady: false, cancellation);
            _isExitPlanned = _isHeld || _mayExit;
        }
    }
}
