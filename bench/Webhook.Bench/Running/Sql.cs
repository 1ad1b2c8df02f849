using System.Globalization;
using LinqToDB.Data;
using Npgsql;
using Webhook.Harness.Databases;
using Webhook.Persistence;

namespace Webhook.Bench.Running;

/// <summary>Runs single statements on the benchmark's database.</summary>
internal static class Sql
{
    /// <summary>Returns the first value of the result, or 0 if there is none.</summary>
    public static async Task<long> RunAsync(this PostgresServer server, string statement, CancellationToken cancellation)
    {
        // Not pooled, so that the benchmark's connections are not counted as a node's.
        await using var connection = new NpgsqlConnection($"{server.ConnectionString};Pooling=false;Command Timeout=600");
        await connection.OpenAsync(cancellation);
        await using var command = new NpgsqlCommand(statement, connection);
        return await command.ExecuteScalarAsync(cancellation) is { } value and not DBNull ? Convert.ToInt64(value, CultureInfo.InvariantCulture) : 0;
    }

    /// <summary>Returns the first value of the result, or 0 if that is not a number.</summary>
    public static async Task<long> RunAsync(this Database database, string statement, CancellationToken cancellation)
    {
        await using var connection = await database.OpenAsync(cancellation);
        connection.CommandTimeout = 600;
        await using var result = await connection.SetCommand(statement).ExecuteReaderAsync(cancellation);
        var value = await result.Reader!.ReadAsync(cancellation) ? result.Reader.GetValue(0) : null;
        return value is null or DBNull or string ? 0 : Convert.ToInt64(value, CultureInfo.InvariantCulture);
    }
}
