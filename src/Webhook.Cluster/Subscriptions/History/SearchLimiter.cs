using System.Diagnostics.CodeAnalysis;
using AsyncKeyedLock;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Limits how many searches of the journal run at once, and for how long, so that writes keep priority.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The locks have no wait handle, so there is nothing to release.")]
public sealed class SearchLimiter
{
    private readonly SemaphoreSlim _slots = new(2);

    /// <summary>A subscription runs one search at a time, so that it cannot take all slots.</summary>
    private readonly AsyncKeyedLocker<string> _turns = new();

    /// <summary>How long one request may scan the journal.</summary>
    internal TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>How long a lookup by id waits for other searches.</summary>
    internal TimeSpan MaxLookupWait { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Runs <see cref="EventLookup.FindAsync"/>. A lookup by sequence number is cheap, and needs no turn.</summary>
    internal async Task<Dictionary<string, EventLocation>> FindAsync(
        EventLookup lookup, IReadOnlyCollection<string> references, CancellationToken cancellation)
    {
        if (references.All(reference => EventReference.ParseNumber(reference) is not null))
        {
            return await lookup.FindAsync(references, cancellation);
        }

        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        waiting.CancelAfter(MaxLookupWait);
        try
        {
            return await RunAsync(lookup.SubscriptionId, () => lookup.FindAsync(references, cancellation), waiting.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            lookup.GiveUp();
            return [];
        }
    }

    internal async Task<T> RunAsync<T>(string subscriptionId, Func<Task<T>> search, CancellationToken cancellation)
    {
        using var turn = await _turns.LockAsync(subscriptionId, cancellation);
        await _slots.WaitAsync(cancellation);
        try
        {
            // SQLite reads synchronously. On a page's own thread, that would hold up the input that cancels the search.
            return await Task.Run(search, cancellation);
        }
        finally
        {
            _slots.Release();
        }
    }
}
