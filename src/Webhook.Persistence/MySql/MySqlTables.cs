using System.Data;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using LinqToDB.Data;

namespace Webhook.Persistence.MySql;

/// <summary>
/// The journal and snapshot tables for MySQL and MariaDB, with Akka.Persistence.Sql's columns. That library's own DDL queries a
/// view that MariaDB lacks. The primary key is (persistence id, sequence number), so that InnoDB stores each actor's records
/// together.
/// </summary>
internal static class MySqlTables
{
    public static readonly IReadOnlyList<TableDefinition> All =
    [
        new("journal", static _ => """
            ordering bigint NOT NULL AUTO_INCREMENT UNIQUE,
            deleted boolean NOT NULL,
            persistence_id varchar(255) NOT NULL,
            sequence_number bigint NOT NULL,
            created bigint NOT NULL,
            message longblob NOT NULL,
            manifest varchar(500) NULL,
            identifier int NULL,
            writer_uuid varchar(128) NULL,
            PRIMARY KEY (persistence_id, sequence_number)
            """),
        new("tags", static _ => """
            ordering_id bigint NOT NULL,
            tag varchar(64) NOT NULL,
            sequence_nr bigint NOT NULL,
            persistence_id varchar(255) NOT NULL,
            PRIMARY KEY (ordering_id, tag)
            """),
        new("snapshot", static _ => """
            persistence_id varchar(255) NOT NULL,
            sequence_number bigint NOT NULL,
            created bigint NOT NULL,
            snapshot longblob NOT NULL,
            manifest varchar(500) NULL,
            serializer_id int NULL,
            PRIMARY KEY (persistence_id, sequence_number)
            """),
    ];

    /// <summary>
    /// Runs <paramref name="create"/> under a lock, waiting up to <paramref name="timeout"/> seconds for other nodes. The lock
    /// is session-scoped, because MySQL commits implicitly on each <c>CREATE TABLE</c>.
    /// </summary>
    /// <exception cref="TimeoutException">Another node held the lock for too long.</exception>
    public static async Task RunLockedAsync(
        DataConnection connection, Func<DataConnection, Task> create, int timeout, CancellationToken cancellationToken)
    {
        connection.CommandTimeout = 2 * timeout;
        var name = GetLockName(
            await connection.ExecuteAsync<string>("SELECT DATABASE()", cancellationToken));
        // The lock outlives transactions. If this node goes silent, only the end of its session releases the lock.
        await connection.ExecuteAsync("SET wait_timeout = 12", cancellationToken);
        try
        {
            if (await connection.ExecuteAsync<long?>($"SELECT GET_LOCK('{name}', {timeout})", cancellationToken) != 1)
            {
                throw new TimeoutException("Timed out waiting for another node to create the tables.");
            }

            await create(connection);
        }
        finally
        {
            if (connection.TryGetDbConnection() is { State: ConnectionState.Open })
            {
                await connection.ExecuteAsync($"DO RELEASE_LOCK('{name}'); SET wait_timeout = DEFAULT", CancellationToken.None);
            }
        }
    }

    /// <summary>
    /// Lock names are server-wide and limited in length, so this hashes the database name. The hash is computed here, because
    /// MySQL 9.6 no longer has <c>MD5()</c>.
    /// </summary>
    [SuppressMessage("Security", "CA5351", Justification = "The hash only shortens a lock name.")]
    internal static string GetLockName(string database) =>
        $"webhook {Convert.ToHexStringLower(MD5.HashData(Encoding.UTF8.GetBytes(database)))}";
}
