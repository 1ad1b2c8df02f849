using System.Globalization;
using Webhook.Persistence.PostgreSql;

namespace Webhook.Persistence.Hosts;

/// <summary>Checks on a new connection whether a host is the primary.</summary>
/// <param name="engine">The kind of database.</param>
/// <param name="connectionString">The connection string with all hosts.</param>
/// <param name="timelines">Rules out former PostgreSQL primaries.</param>
internal sealed class PrimaryProbe(DatabaseEngine engine, string connectionString, TimelineGuard? timelines)
{
    public Task CheckAsync(string host) => Task.Run(async () =>
    {
        await using var connection = engine.CreateUnpooledConnection(
            engine.UseHost(connectionString, new Primary(host, HasShortTimeout: false)));
        await connection.OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = engine.IsWritableQuery;
        if (!Convert.ToBoolean(await command.ExecuteScalarAsync(), CultureInfo.InvariantCulture))
        {
            throw new NoPrimaryException();
        }

        await (timelines?.ThrowIfOlderAsync(connection) ?? Task.CompletedTask);
    });
}
