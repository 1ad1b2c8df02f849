using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Webhook.Messages;

/// <summary>Logs when the sender connects to the cluster, and when receipts stop arriving, with the likely cause.</summary>
internal sealed class ConnectionMonitor : IDisposable
{
    /// <summary>The likely cause of silence from a cluster that has replied before.</summary>
    public const string FailoverAdvice =
        "The cluster replied earlier, so a node or its database has probably failed. A node failover takes about 20 s. If this "
        + "lasts longer, check the nodes' health and the network.";

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan SilenceLimit = TimeSpan.FromSeconds(5);

    private readonly PendingReceipts _receipts;
    private readonly ISenderTransport _transport;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _disposed = new();

    /// <summary>The connection state that was last logged; null before the first log entry.</summary>
    private bool? _isConnected;

    private string? _loggedReasons;
    private long _diagnosedAt;

    public ConnectionMonitor(PendingReceipts receipts, ISenderTransport transport, ILogger logger)
    {
        _receipts = receipts;
        _transport = transport;
        _logger = logger;
        _ = WatchAsync();
    }

    /// <summary>How often an outage is diagnosed again, because its cause can change.</summary>
    public TimeSpan DiagnosisInterval { get; init; } = TimeSpan.FromMinutes(1);

    public void Dispose() => _disposed.Cancel();

    private async Task WatchAsync()
    {
        using var timer = new PeriodicTimer(CheckInterval);
        try
        {
            while (await timer.WaitForNextTickAsync(_disposed.Token).ConfigureAwait(false))
            {
                try
                {
                    await CheckAsync().ConfigureAwait(false);
                }
                catch (Exception e) when (e is not OperationCanceledException)
                {
                    // The logger threw. The next tick writes the entry again.
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The sender is disposed.
        }
    }

    private async Task CheckAsync()
    {
        if (_receipts.TakeReceivedFlag())
        {
            if (_isConnected != true)
            {
                _logger.LogInformation("Connected to the cluster");
            }

            _isConnected = true;
            _loggedReasons = null;
            return;
        }

        var isDue = _isConnected != false || Stopwatch.GetElapsedTime(_diagnosedAt) >= DiagnosisInterval;
        if (!isDue || !_receipts.HasTimedOut || _receipts.Silence < SilenceLimit)
        {
            return;
        }

        var reasons = await _transport.DiagnoseAsync(_disposed.Token).ConfigureAwait(false);
        if (reasons != _loggedReasons)
        {
            _logger.LogWarning(
                "No receipt from the cluster for {Seconds} s; events will be retried until it responds. {Reasons}",
                (int)_receipts.Silence.TotalSeconds, reasons);
        }

        _isConnected = false;
        _loggedReasons = reasons;
        _diagnosedAt = Stopwatch.GetTimestamp();
    }
}

/// <summary>
/// The default logger. Writes warnings to standard error, because standard output may carry a command-line tool's result.
/// </summary>
internal sealed class StandardErrorLogger(string prefix) : ILogger
{
    public static readonly StandardErrorLogger Instance = new(nameof(LessonEventSender));

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel is >= LogLevel.Warning and not LogLevel.None;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            Console.Error.WriteLine($"{prefix}: {formatter(state, exception)}");
        }
    }
}
