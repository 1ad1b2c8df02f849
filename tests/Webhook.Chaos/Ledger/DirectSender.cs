using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Chaos.Endpoints;
using Webhook.Chaos.Report;
using Webhook.Messages;

namespace Webhook.Chaos.Ledger;

/// <summary>A sender that keeps nothing: it retries each event until it has a receipt, and never resends it.</summary>
internal sealed class DirectSender : IAsyncDisposable
{
    /// <summary>
    /// How often each shard gets an event for its down subscription, and another for an idle subscription. An 8 s outage must
    /// leave time for the shard's write to start and to time out after 5 s.
    /// </summary>
    public static readonly TimeSpan Every = TimeSpan.FromSeconds(1.5);

    /// <summary>Shorter than the default, so that retries also reach a subscription that runs only briefly between two restarts.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);

    private readonly Stopwatch _watch = Stopwatch.StartNew();
    private readonly ConcurrentDictionary<string, long> _counts = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _sending;
    private readonly string _file;
    private readonly TextWriter _ledger;
    private readonly LessonEventSender _connection;
    private readonly RecordingSender _sender;

    /// <summary>Starts sending to the down and idle subscriptions.</summary>
    public DirectSender(IEnumerable<string> contacts, IPAddress host, string folder)
    {
        _file = Path.Combine(Directory.CreateDirectory(folder).FullName, SenderCommand.LedgerFile);
        _ledger = TextWriter.Synchronized(new StreamWriter(_file) { AutoFlush = true });
        _connection = LessonEventSender.Connect(
            new LessonEventSenderOptions { ContactPoints = [.. contacts], HostName = $"{host}", LongestWait = LongestWait },
            NullLogger<LessonEventSender>.Instance);
        _sender = new RecordingSender(_connection, _ledger);
        _sending = [.. SendInTurn(DirectSubscriptions.Down, Every), .. SendInTurn(DirectSubscriptions.Idle, Every * DirectSubscriptions.IdlePerShard)];
    }

    /// <summary>The event that the subscription will get next.</summary>
    public EventKey NextEvent(string subscription) => new(subscription, LedgerEntry.IdOf(_counts.GetValueOrDefault(subscription)));

    /// <summary>Starts sending one event to each quiet subscription.</summary>
    public IReadOnlyList<EventKey> SendToQuiet()
    {
        List<EventKey> events = [.. DirectSubscriptions.Quiet.Select(NextEvent)];
        _sending.AddRange(DirectSubscriptions.Quiet.Select(SendAsync));
        return events;
    }

    /// <summary>Sends a last event to the subscriptions that may be suspended, because only new data ends a suspension.</summary>
    /// <returns>Whether all events got their receipts in time.</returns>
    public async Task<bool> StopAsync()
    {
        await _stop.CancelAsync();
        try
        {
            using var timeout = new CancellationTokenSource(SenderProcess.DrainTimeout);
            await Task.WhenAll(_sending).WaitAsync(timeout.Token);
            _sending.AddRange(DirectSubscriptions.Down.Concat(DirectSubscriptions.Quiet).Select(SendAsync));
            await Task.WhenAll(_sending).WaitAsync(timeout.Token);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    public IEnumerable<LedgerEntry> ReadLedger() => LedgerEntry.ReadAll(_file);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _connection.DisposeAsync();
        await Task.WhenAll(_sending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _ledger.DisposeAsync();
        _stop.Dispose();
    }

    private IEnumerable<Task> SendInTurn(IReadOnlyList<string> subscriptions, TimeSpan period) =>
        subscriptions.Select((id, i) => SendPeriodicallyAsync(id, period, offset: period * i / subscriptions.Count));

    /// <summary>Skips the turns that pass while an event lacks its receipt, so the events stay in order and evenly spread.</summary>
    private async Task SendPeriodicallyAsync(string subscription, TimeSpan period, TimeSpan offset)
    {
        for (var due = offset; ; due += period)
        {
            var delay = due - _watch.Elapsed;
            if (delay < TimeSpan.Zero)
            {
                continue;
            }

            await Task.Delay(delay, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_stop.IsCancellationRequested)
            {
                return;
            }

            await SendAsync(subscription);
        }
    }

    private Task<Receipt> SendAsync(string subscription)
    {
        var eventId = LedgerEntry.IdOf(_counts.AddOrUpdate(subscription, 1, (_, count) => count + 1) - 1);
        _ledger.WriteLine(new LedgerEntry(DateTimeOffset.UtcNow, subscription, eventId, LedgerEntry.Committed, TimeSpan.Zero).ToLine());
        return _sender.SendAsync(PostIntegrityCheck.CreateLesson(subscription, eventId, DateTimeOffset.UtcNow));
    }
}
