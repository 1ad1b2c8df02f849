using System.Data.Common;
using LinqToDB.Interceptors;

namespace Webhook.Persistence.Hosts;

/// <summary>Points each connection at the current <see cref="Primary"/>. Each host has its own pool.</summary>
internal sealed class PrimaryRouter(DatabaseEngine engine, string connectionString, PrimarySelector selector)
    : ConnectionInterceptor
{
    private Route? _route;

    /// <summary>The connection string of the pool that is in use; null before the first connection.</summary>
    public string? Current => Volatile.Read(ref _route)?.ConnectionString;

    /// <exception cref="DbException">No host is available and writable.</exception>
    public async ValueTask<string> GetConnectionStringAsync(CancellationToken cancellationToken)
    {
        var primary = await selector.GetAsync(cancellationToken);
        if (Volatile.Read(ref _route) is { } known && known.Primary == primary)
        {
            return known.ConnectionString;
        }

        var route = new Route(primary, engine.UseHost(connectionString, primary));
        if (Interlocked.Exchange(ref _route, route) is { } former && former.ConnectionString != route.ConnectionString)
        {
            engine.ClearPool(former.ConnectionString);
        }

        return route.ConnectionString;
    }

    public override void ConnectionOpening(ConnectionEventData eventData, DbConnection connection) =>
        Task.Run(() => ConnectionOpeningAsync(eventData, connection, CancellationToken.None)).GetAwaiter().GetResult();

    public override async Task ConnectionOpeningAsync(
        ConnectionEventData eventData, DbConnection connection, CancellationToken cancellationToken) =>
        connection.ConnectionString = await GetConnectionStringAsync(cancellationToken);

    private sealed record Route(Primary Primary, string ConnectionString);
}
