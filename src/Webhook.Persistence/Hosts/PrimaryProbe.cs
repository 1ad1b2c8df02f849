using System.Data.Common;
using System.Globalization;
using Webhook.Persistence.MySql;
using Webhook.Persistence.PostgreSql;

namespace Webhook.Persistence.Hosts;

/// <summary>Checks on a new connection whether a host is the primary.</summary>
/// <param name="engine">The kind of database.</param>
/// <param name="connectionString">The connection string with all hosts.</param>
/// <param name="timelines">Rules out former PostgreSQL primaries.</param>
/// <param name="connect">Creates the unpooled connection, if it is not to have a node's settings.</param>
internal sealed class PrimaryProbe(
    DatabaseEngine engine, string connectionString, TimelineGuard? timelines, Func<string, DbConnection>? connect = null)
{
    public Task CheckAsync(string host) => Task.Run(async () =>
    {
        await using var connection = (connect ?? engine.CreateUnpooledConnection)(
            engine.UseHost(connectionString, new Primary(host, HasShortTimeout: false)));
        MySqlCaFile.Apply(connection);
        await connection.OpenAsync();
        await ThrowIfReadOnlyAsync(engine, connection, CancellationToken.None);
        await (timelines?.ThrowIfOlderAsync(connection) ?? Task.CompletedTask);
    });

    public static async Task ThrowIfReadOnlyAsync(DatabaseEngine engine, DbConnection connection, CancellationToken cancellation)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = engine.IsWritableQuery;
        if (!Convert.ToBoolean(await command.ExecuteScalarAsync(cancellation), CultureInfo.InvariantCulture))
        {
            throw new NoPrimaryException();
        }
    }
}
