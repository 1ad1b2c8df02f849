using System.Globalization;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Webhook.Messages;

/// <summary>Logs when the sender connects to the cluster, and when receipts stop arriving, with the likely cause.</summary>
internal sealed class ConnectionMonitor : IDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan SilenceLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    private readonly PendingReceipts _receipts;
    private readonly LessonEventSenderOptions _options;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _disposed = new();

    /// <summary>The connection state that was last logged; null before the first log entry.</summary>
    private bool? _isConnected;

    public ConnectionMonitor(PendingReceipts receipts, LessonEventSenderOptions options, ILogger logger)
    {
        _receipts = receipts;
        _options = options;
        _logger = logger;
        _ = WatchAsync();
    }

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
        }
        else if (_isConnected != false && _receipts.HasTimedOut && _receipts.Silence >= SilenceLimit)
        {
            var reasons = await Task.WhenAll(_options.ContactPoints.Select(DiagnoseAsync)).ConfigureAwait(false);
            _logger.LogWarning(
                "No receipt from the cluster for {Seconds} s; events will be retried until it responds. {Reasons}",
                (int)SilenceLimit.TotalSeconds, string.Join(' ', reasons));
            _isConnected = false;
        }
    }

    /// <summary>Opens a TCP connection to <paramref name="contactPoint"/> to diagnose why no receipts arrive.</summary>
    private async Task<string> DiagnoseAsync(string contactPoint)
    {
        var address = contactPoint.Split('@')[^1].TrimEnd('/');
        var colon = address.LastIndexOf(':');
        try
        {
            using var client = new TcpClient();
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(_disposed.Token);
            timeout.CancelAfter(ConnectTimeout);
            await client
                .ConnectAsync(
                    address[..colon].Trim('[', ']'), int.Parse(address[(colon + 1)..], CultureInfo.InvariantCulture),
                    timeout.Token)
                .ConfigureAwait(false);
            return $"{address} is reachable but is not responding. Check that the contact point exactly matches the node's "
                + "Webhook:Remoting:PublicHostName (or HostName) and Port, that TLS is enabled on both sides or neither, "
                + $"and that nodes can reach this process at {_options.PublicHostName ?? _options.HostName}.";
        }
        catch (SocketException e)
        {
            return $"{address} is unreachable: {e.Message}.";
        }
        catch (OperationCanceledException) when (!_disposed.IsCancellationRequested)
        {
            return $"{address} is unreachable: the connection timed out after {ConnectTimeout.TotalSeconds} s.";
        }
    }
}

/// <summary>
/// The default logger. Writes warnings to standard error, because standard output may carry a command-line tool's result.
/// </summary>
internal sealed class StandardErrorLogger : ILogger
{
    public static readonly StandardErrorLogger Instance = new();

    private StandardErrorLogger()
    {
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel is >= LogLevel.Warning and not LogLevel.None;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            Console.Error.WriteLine($"{nameof(LessonEventSender)}: {formatter(state, exception)}");
        }
    }
}
