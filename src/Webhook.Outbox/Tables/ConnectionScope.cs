using System.Data.Common;
using Microsoft.Extensions.DependencyInjection;

namespace Webhook.Outbox;

/// <summary>Provides the connection for one query or transaction, and releases it when the scope is disposed.</summary>
internal interface IConnectionScope : IAsyncDisposable
{
    /// <summary>Returns a connection, which may be closed. Call this only once.</summary>
    DbConnection Connect();
}

/// <summary>A connection that belongs to the outbox.</summary>
internal sealed class OwnedConnectionScope(Func<DbConnection> connect) : IConnectionScope
{
    private DbConnection? _connection;

    public DbConnection Connect() => _connection = connect();

    public ValueTask DisposeAsync()
    {
        _connection?.Dispose();
        return ValueTask.CompletedTask;
    }
}

/// <summary>
/// A connection from the service's container. It needs its own service scope, because the root provider would keep every
/// transient connection until the process exits, and would share one <c>DbContext</c> between concurrent queries.
/// </summary>
internal sealed class InjectedConnectionScope(IServiceProvider provider, Func<IServiceProvider, DbConnection> connect)
    : IConnectionScope
{
    private readonly AsyncServiceScope _services = provider.CreateAsyncScope();
    private DbConnection? _connection;

    public DbConnection Connect() => _connection = connect(_services.ServiceProvider);

    public async ValueTask DisposeAsync()
    {
        try
        {
            // Don't dispose the connection: a pooled DbContext keeps it for the service's next request.
            if (_connection is not null)
            {
                await _connection.CloseAsync().ConfigureAwait(false);
            }
        }
        finally
        {
            await _services.DisposeAsync().ConfigureAwait(false);
        }
    }
}
