using System.Data.Common;
using Microsoft.Extensions.Logging;

namespace Webhook.Persistence.Hosts;

/// <summary>The nodes' host selection, for connections that do not belong to a <see cref="Database"/>.</summary>
public sealed class PrimaryOpener
{
    private readonly DatabaseEngine _engine;
    private readonly PrimarySelector _selector;
    private readonly PrimaryRouter _router;

    private PrimaryOpener(DatabaseEngine engine, string connectionString, PrimarySelector selector)
    {
        _engine = engine;
        _selector = selector;
        _router = new PrimaryRouter(engine, connectionString, selector);
    }

    /// <summary>Returns null unless the connection string has several hosts.</summary>
    public static PrimaryOpener? Create(
        DatabaseEngine engine, string connectionString, Func<string, DbConnection> connect, ILogger log)
    {
        if (engine.ListHosts(connectionString) is not { } hosts)
        {
            return null;
        }

        var probe = new PrimaryProbe(engine, $"{connectionString};Pooling=false", timelines: null, connect);
        return new(engine, connectionString, new PrimarySelector(hosts, probe.CheckAsync, TimeProvider.System, () => log));
    }

    public async Task OpenAsync(DbConnection connection, CancellationToken cancellation)
    {
        using var recheck = _selector.RecheckWhileWaiting();
        try
        {
            connection.ConnectionString = await _router.GetConnectionStringAsync(cancellation);
            await connection.OpenAsync(cancellation);
            // A failed write would not reveal every demotion: MySQL lets privileged users write to a read-only server.
            await PrimaryProbe.ThrowIfReadOnlyAsync(_engine, connection, cancellation);
        }
        catch
        {
            _selector.Recheck();
            throw;
        }
    }
}
