using System.Data.Common;
using Webhook.Chaos.Report;
using Webhook.Harness.Nodes;

namespace Webhook.Chaos.Fleet;

/// <summary>Feeds a <see cref="ReadinessCheck"/> every second, until it is stopped.</summary>
internal sealed class ReadinessMonitor : IAsyncDisposable
{
    private readonly PeriodicTimer _timer = new(TimeSpan.FromSeconds(1));
    private readonly ReadinessCheck _check = new();
    private readonly Task _running;

    public ReadinessMonitor(NodeFleet fleet, DatabasePair database) => _running = RunAsync(fleet, database);

    /// <summary>Returns the failures.</summary>
    public async Task<IReadOnlyList<string>> StopAsync()
    {
        await DisposeAsync();
        return _check.Failures;
    }

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _running;
    }

    private static async Task<List<(string Address, long SeenAt)>> ReadHeartbeatsAsync(DatabasePair database)
    {
        try
        {
            return await Sql.QueryAsync(
                database.ConnectionString, "SELECT address, seen_at FROM webhook_members", row => (row.GetString(0), row.GetInt64(1)), CancellationToken.None);
        }
        catch (DbException)
        {
            return [];
        }
    }

    private async Task RunAsync(NodeFleet fleet, DatabasePair database)
    {
        while (await _timer.WaitForNextTickAsync())
        {
            var at = DateTimeOffset.UtcNow;
            var readiness = await Task.WhenAll(fleet.Nodes.Select(node => node.Process.IsReadyAsync()));
            var heartbeats = await ReadHeartbeatsAsync(database);
            foreach (var (node, isReady) in fleet.Nodes.Zip(readiness))
            {
                var own = heartbeats.Where(row => row.Address.EndsWith(node.ContactPoint, StringComparison.Ordinal));
                _check.Observe(node.ContactPoint, at, isReady, own.Max(row => (long?)row.SeenAt));
            }
        }
    }
}
