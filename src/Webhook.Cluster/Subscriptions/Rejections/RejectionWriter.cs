using System.Diagnostics;
using System.Threading.Channels;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions.Rejections;

/// <summary>
/// Writes rejected events to <see cref="RejectionTable"/> in the background, and pauses between batches so that a flood of
/// rejections leaves the database to valid events. Rejections stay buffered while the database is unavailable.
/// </summary>
public sealed partial class RejectionWriter(
    RejectionTable table, SubscriptionDirectory directory, IRejectionScreen screen, AcceptingSubscriptions accepting,
    TimeProvider clock, ILogger<RejectionWriter> log) : BackgroundService
{
    /// <summary>After each batch, the writer pauses for this multiple of its duration, up to <see cref="Delay"/>.</summary>
    private const int PauseFactor = 4;

    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    /// <summary>After this time, the corrected event may have been accepted too long ago for the resolver to notice.</summary>
    private static readonly TimeSpan Late = TimeSpan.FromSeconds(10);

    /// <summary>How long shutdown waits for the rejections, and then for the counts of those that are left.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Signals that the buffer is not empty, so that an idle node runs no timer.</summary>
    private readonly Channel<bool> _hasWork = Channel.CreateBounded<bool>(1);

    /// <summary>Held during a write, so that an erasure's flush also waits for the batch in flight.</summary>
    private readonly SemaphoreSlim _writing = new(1);

    /// <summary>The batch in flight, which stays here if its write fails.</summary>
    private List<(string Subscription, RejectedEvent Event)> _batch = [];

    internal RejectionBuffer Buffer { get; init; } = new();

    /// <summary>Buffers a rejection. It is discarded later if it does not concern any subscription.</summary>
    public void Add(string subscriptionId, RejectedEvent rejected)
    {
        Buffer.Add(subscriptionId, rejected, directory.IsKnown(subscriptionId));
        _hasWork.Writer.TryWrite(true);
    }

    /// <summary>Writes the rejections that are buffered now.</summary>
    /// <returns>False if a write failed, in which case the rest stay buffered.</returns>
    internal Task<bool> FlushAsync(CancellationToken cancellationToken) => FlushAsync(isPaced: false, cancellationToken);

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        using var timeout = new CancellationTokenSource(StopTimeout);
        if (!await FlushAsync(timeout.Token))
        {
            CountOnly([.. Interlocked.Exchange(ref _batch, []), .. Buffer.Take(int.MaxValue)]);
            using var lastTimeout = new CancellationTokenSource(StopTimeout);
            await FlushAsync(lastTimeout.Token);
        }
    }

    public override void Dispose()
    {
        _writing.Dispose();
        base.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var delay = Delay;
        while (await _hasWork.Reader.WaitToReadAsync(stoppingToken))
        {
            await Task.Delay(delay, clock, stoppingToken);
            _hasWork.Reader.TryRead(out _);
            delay = await FlushAsync(isPaced: true, stoppingToken) ? Delay : RetryDelay;
        }
    }

    private async Task<bool> FlushAsync(bool isPaced, CancellationToken cancellationToken)
    {
        try
        {
            // One more batch may be left from a failed write, or be in flight.
            for (var left = Buffer.Count + RejectionLedger.BatchSize; left > 0; left -= RejectionLedger.BatchSize)
            {
                var startedAt = Stopwatch.GetTimestamp();
                await WriteBatchAsync(cancellationToken);
                var pause = PauseFactor * Stopwatch.GetElapsedTime(startedAt);
                await Task.Delay(!isPaced ? TimeSpan.Zero : pause < Delay ? pause : Delay, cancellationToken);
            }

            await WriteOverflowAsync(cancellationToken);
            return true;
        }
        catch (Exception e)
        {
            _hasWork.Writer.TryWrite(true);
            if (!cancellationToken.IsCancellationRequested)
            {
                LogFailure(DatabaseFault.Describe(e));
            }

            return false;
        }
    }

    private async Task WriteBatchAsync(CancellationToken cancellationToken)
    {
        await _writing.WaitAsync(cancellationToken);
        try
        {
            _batch = _batch.Count > 0 ? _batch : Buffer.Take(RejectionLedger.BatchSize);
            var sources = _batch.ConvertAll(r => RejectionSource.From(r.Subscription, r.Event));
            var unwanted = await FindUnwantedAsync(sources, cancellationToken);
            _batch.RemoveAll(r => unwanted.Contains(RejectionSource.From(r.Subscription, r.Event)));
            await table.AddAsync(_batch, cancellationToken);
            foreach (var (id, rejected) in _batch)
            {
                screen.Passed(id, rejected);
                if (clock.GetUtcNow() - rejected.At > Late)
                {
                    accepting.Add(id);
                }
            }

            _batch = [];
        }
        catch (Exception e) when (Database.IsCausedByRow(e))
        {
            // A value that the database refuses must not block all later rejections.
            LogCountedOnly(_batch.Count, DatabaseFault.Describe(e));
            CountOnly(_batch);
            _batch = [];
        }
        finally
        {
            _writing.Release();
        }
    }

    private async Task WriteOverflowAsync(CancellationToken cancellationToken)
    {
        var overflow = Buffer.TakeOverflow();
        try
        {
            foreach (var batch in overflow.ToList().Chunk(RejectionLedger.BatchSize))
            {
                var unwanted = await FindUnwantedAsync([.. batch.Select(tally => tally.Key)], cancellationToken);
                var tallies = batch.Where(tally => !unwanted.Contains(tally.Key))
                    .GroupBy(tally => tally.Key.Subscription, tally => tally.Value)
                    .ToDictionary(types => types.Key, types => types.Aggregate((sum, next) => RejectionTally.Add(sum, next)!));
                if (tallies.Count > 0)
                {
                    await table.Ledger.AddUntrackedAsync([.. tallies], cancellationToken);
                }

                Array.ForEach(batch, tally => overflow.Remove(tally.Key));
            }
        }
        finally
        {
            foreach (var (source, tally) in overflow)
            {
                Buffer.AddOverflow(source.Subscription, tally);
            }
        }
    }

    private void CountOnly(List<(string Subscription, RejectedEvent Event)> rejections)
    {
        foreach (var (id, rejected) in rejections.Where(r => r.Event.IsFinal))
        {
            Buffer.AddOverflow(id, RejectionTally.From(rejected));
        }
    }

    /// <summary>An event is validated before its subscription is looked up or asked for its types.</summary>
    private async Task<HashSet<RejectionSource>> FindUnwantedAsync(
        List<RejectionSource> sources, CancellationToken cancellationToken)
    {
        var unknown = sources.Select(source => source.Subscription).Where(id => !directory.IsKnown(id)).ToHashSet();
        if (unknown.Count > 0)
        {
            unknown.ExceptWith(await directory.FindAsync(unknown, cancellationToken));
        }

        var isUnknown = sources.ToLookup(source => unknown.Contains(source.Subscription));
        var toScreen = isUnknown[false].Where(source => !source.WasAccepted).Select(source => (source.Subscription, source.Type));
        var unselected = await screen.FindUnselectedAsync(toScreen, cancellationToken);
        return [.. isUnknown[true], .. unselected.Select(pair => new RejectionSource(pair.Subscription, pair.Type, false))];
    }

    [LoggerMessage(LogLevel.Warning, "Failed to store rejected events; will retry: {Fault}")]
    private partial void LogFailure(string fault);

    [LoggerMessage(LogLevel.Warning, "Failed to store {Count} rejected events; they are counted without their ids: {Fault}")]
    private partial void LogCountedOnly(int count, string fault);
}
