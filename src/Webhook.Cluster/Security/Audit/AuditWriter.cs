using System.Text;
using System.Threading.Channels;
using Webhook.Cluster.Repair;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Cluster.Security;

/// <summary>
/// Writes entries to <see cref="AuditTable"/> in the background, so auditing never delays or fails a change. Entries are queued
/// in memory while the database is unavailable.
/// </summary>
public sealed partial class AuditWriter(AuditTable table, ConfirmedChanges changes, TimeProvider clock, ILogger<AuditWriter> log)
    : BackgroundService, IRepeater<AuditEntry>
{
    /// <summary>When the queue is full, further changes appear only in the node's log.</summary>
    private const int MaxQueued = 10_000;

    private const int BatchSize = 200;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    /// <summary>How long a shutdown or a reader waits for the queued entries.</summary>
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(3);

    private readonly Channel<Queued> _queue = Channel.CreateBounded<Queued>(
        new BoundedChannelOptions(MaxQueued) { SingleReader = true });
    private readonly Lock _lock = new();
    private long _last;
    private volatile Task _lastWrite = Task.CompletedTask;

    int IRepeater<AuditEntry>.BatchSize => BatchSize;

    /// <summary>Queues an audit entry with the current time.</summary>
    /// <param name="by">The name of the API key or user, or <see cref="AuditEntry.PortalLink"/>.</param>
    /// <param name="change">The action name.</param>
    /// <param name="target">A subscription id or a node address; null if the change has no single target.</param>
    /// <param name="detail">More about the change; null if there is none.</param>
    /// <param name="isConfirmed">False if the change may or may not have been made.</param>
    /// <param name="discarded">See <see cref="AuditEntry.Discarded"/>.</param>
    public void Add(string by, string change, string? target, string? detail, bool isConfirmed, string? discarded = null)
    {
        var isSubscription = Ids.CheckAnySubscriptionId(target) is null;
        var details = string.Join(
            ", ", new[] { isSubscription ? null : target, detail }.Where(text => !string.IsNullOrEmpty(text)));
        bool isQueued;
        lock (_lock)
        {
            _last = AuditEntry.NewId(clock.GetUtcNow(), _last);
            var entry = new AuditEntry(
                Sanitize(by), Sanitize(change), isSubscription ? target : null, details.Length == 0 ? null : Sanitize(details),
                isConfirmed ? AuditEntry.Done : AuditEntry.Unknown)
            {
                Id = _last,
                Discarded = discarded,
            };
            changes.Add(this, entry, 2 * (entry.By.Length + entry.Change.Length + details.Length + (discarded?.Length ?? 0)));
            var queued = new Queued(entry, new(TaskCreationOptions.RunContinuationsAsynchronously));
            isQueued = _queue.Writer.TryWrite(queued);
            _lastWrite = isQueued ? queued.Written.Task : _lastWrite;
        }

        if (!isQueued)
        {
            LogLost(change, isSubscription ? target : null);
        }
    }

    /// <summary>Waits briefly for the entries queued so far, so that a reader sees this node's latest changes.</summary>
    public Task FlushAsync(CancellationToken cancellationToken) =>
        Task.WhenAny(_lastWrite, Task.Delay(FlushTimeout, cancellationToken));

    Task IRepeater<AuditEntry>.RepeatAsync(IReadOnlyList<AuditEntry> entries, CancellationToken cancellationToken) =>
        table.WriteAsync(entries, cancellationToken);

    /// <inheritdoc />
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        _queue.Writer.TryComplete();
        await Task.WhenAny(ExecuteTask ?? Task.CompletedTask, Task.Delay(FlushTimeout, cancellationToken));
        await base.StopAsync(cancellationToken);
    }

    /// <inheritdoc />
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var entries = new List<Queued>(BatchSize);
        while (await _queue.Reader.WaitToReadAsync(stoppingToken))
        {
            entries.Clear();
            while (entries.Count < BatchSize && _queue.Reader.TryRead(out var entry))
            {
                entries.Add(entry);
            }

            await WriteAsync(entries.ConvertAll(queued => queued.Entry), stoppingToken);
            entries.ForEach(queued => queued.Written.SetResult());
        }
    }

    private async Task WriteAsync(List<AuditEntry> entries, CancellationToken stoppingToken)
    {
        while (true)
        {
            try
            {
                await table.WriteAsync(entries, stoppingToken);
                return;
            }
            catch (Exception e) when (!stoppingToken.IsCancellationRequested)
            {
                LogFailure(DatabaseFault.Describe(e));
                await Task.Delay(RetryDelay, stoppingToken);
            }
        }
    }

    /// <summary>Makes text safe for every database: truncates it and replaces control characters and lone surrogates.</summary>
    private static string Sanitize(string text)
    {
        var plain = new string(text.Take(AuditTable.TextLength).Select(c => char.IsControl(c) ? ' ' : c).ToArray());
        return Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(plain));
    }

    [LoggerMessage(LogLevel.Warning, "Failed to write audit entries to the database; will retry: {Fault}")]
    private partial void LogFailure(string fault);

    [LoggerMessage(
        LogLevel.Warning,
        "Audit queue is full; \"{Change}\" of {Subscription} is recorded only in this log"
    )]
    private partial void LogLost(string change, string? subscription);

    private sealed record Queued(AuditEntry Entry, TaskCompletionSource Written);
}
