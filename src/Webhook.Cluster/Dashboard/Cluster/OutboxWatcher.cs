using Webhook.Cluster.Checkpoints;

namespace Webhook.Cluster.Dashboard.Cluster;

/// <summary>Reads the senders' outboxes on demand, and shares the result among all pages open on this node.</summary>
internal sealed class OutboxWatcher(CheckpointService checkpoints, TimeProvider clock)
{
    /// <summary>Outboxes write their checkpoints only about every ten seconds.</summary>
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan DatabaseTimeout = TimeSpan.FromSeconds(1.5);

    private static readonly OutboxReading NoResponse = new([], "The database is slow or unavailable.");

    private readonly Lock _gate = new();
    private Task<OutboxReading>? _query;
    private long _startedAt;

    public async Task<OutboxReading> ReadAsync(CancellationToken cancellation)
    {
        Task<OutboxReading> query;
        lock (_gate)
        {
            if (_query is null || (_query.IsCompleted && clock.GetElapsedTime(_startedAt) >= RefreshInterval))
            {
                _startedAt = clock.GetTimestamp();
                _query = Task.Run(QueryAsync, CancellationToken.None);
            }

            query = _query;
        }

        try
        {
            return await query.WaitAsync(DatabaseTimeout, cancellation);
        }
        catch (TimeoutException)
        {
            return NoResponse;
        }
    }

    private async Task<OutboxReading> QueryAsync()
    {
        try
        {
            var result = await checkpoints.ListAsync(CancellationToken.None);
            return result.Rejection is { } rejection ? new([], rejection.Detail) : new(result.Value!.Outboxes, null);
        }
        catch (Exception)
        {
            // The database health check logs the cause.
            return NoResponse;
        }
    }
}

/// <summary>The outboxes that have a checkpoint.</summary>
/// <param name="Outboxes">The outboxes, by id.</param>
/// <param name="Error">Why the outboxes could not be read; null if they were.</param>
internal sealed record OutboxReading(IReadOnlyList<OutboxView> Outboxes, string? Error);
