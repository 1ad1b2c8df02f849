using System.Data;
using System.Data.Common;
using System.Globalization;
using LinqToDB;
using LinqToDB.Data;
using LinqToDB.Interceptors;
using MySqlConnector;
using Webhook.Persistence.Hosts;

namespace Webhook.Persistence.MySql;

internal sealed class MySqlEngine() : DatabaseEngine(DatabaseProvider.MySql, "mysql", "mariadb")
{
    public override string IdType => "varchar(128)";

    public override string TimeType => "datetime(6)";

    public override string ShortTextType => "varchar(256)";

    public override string LongTextType => "mediumtext";

    // Ids are case-sensitive regardless of the database's collation. Older row formats cannot index our long keys.
    internal override string TableOptions => " ENGINE=InnoDB ROW_FORMAT=DYNAMIC CHARACTER SET utf8mb4 COLLATE utf8mb4_bin";

    internal override (Type Journal, Type SnapshotStore) Plugins => (typeof(MySqlJournal), typeof(MySqlSnapshotStore));

    // The default isolation level takes gap locks, which block other actors' inserts.
    internal override string PluginSettings => "read-isolation-level = read-committed\nwrite-isolation-level = read-committed";

    // MySQL defaults to REPEATABLE READ, which hides later commits from a transaction.
    internal override IsolationLevel Isolation => IsolationLevel.ReadCommitted;

    // MySQL proxies route reads outside a transaction to a replica, which may lag.
    internal override bool ReadsInTransaction => true;

    // After a crash, the server rolls back prepared transactions that its binary log lacks, and replicas never get them.
    // MariaDB has two exceptions. The value 3 syncs the commit itself, and a binary log in InnoDB ignores sync_binlog.
    // Only MariaDB runs the text in /*M! */.
    internal override string DurabilityRiskQuery => """
        SELECT NULLIF(CONCAT_WS(' and ',
          IF(@@GLOBAL.innodb_flush_log_at_trx_commit NOT IN (1, 3),
            CONCAT('innodb_flush_log_at_trx_commit=', @@GLOBAL.innodb_flush_log_at_trx_commit), NULL),
          IF(@@GLOBAL.log_bin AND @@GLOBAL.sync_binlog <> 1 AND @@GLOBAL.innodb_flush_log_at_trx_commit <> 3
            /*M! AND NOT EXISTS (SELECT 1 FROM information_schema.global_variables
              WHERE variable_name = 'binlog_storage_engine' AND variable_value = 'innodb') */,
            CONCAT('sync_binlog=', @@GLOBAL.sync_binlog), NULL)), '')
        """;

    // Depending on the version, these variables are numbers or words.
    internal override string IsWritableQuery =>
        "SELECT CAST(@@read_only AS char) IN ('0', 'OFF') AND CAST(@@innodb_read_only AS char) IN ('0', 'OFF')";

    internal override string ReadOnlySessionSettings =>
        "SET autocommit = 1, completion_type = 0, sql_big_selects = 1; SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ";

    internal override string BeginConsistentRead => "START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY";

    internal override string TablesQuery =>
        "SELECT CAST(table_name AS CHAR) FROM information_schema.tables WHERE table_schema = DATABASE()";

    internal override string UniqueKeysQuery => """
        SELECT CAST(table_name AS CHAR), CAST(index_name AS CHAR), CAST(column_name AS CHAR)
        FROM information_schema.statistics WHERE table_schema = DATABASE() AND non_unique = 0
        """;

    public override string? Validate(string connectionString) =>
        new MySqlConnectionStringBuilder(connectionString) is { Server.Length: 0 } or { Database.Length: 0 }
            ? "has no server or no database. Include at least Server=…;Database=…;User ID=…."
            : null;

    public override DbConnectionStringBuilder CreateConnectionStringBuilder() => new MySqlConnectionStringBuilder();

    public override string ApplySharedDefaults(string connectionString) =>
        MySqlConnections.ApplySharedDefaults(connectionString).ConnectionString;

    public override string DescribeLocation(string connectionString)
    {
        var settings = new MySqlConnectionStringBuilder(connectionString);
        return $"database {settings.Database} on {settings.Server}";
    }

    public override bool IsRemote(string connectionString) => MySqlConnections.IsRemote(new(connectionString));

    public override (string Hosts, string Fix)? FindUnverifiedHosts(string connectionString) =>
        MySqlConnections.ApplySharedDefaults(connectionString) is { SslMode: < MySqlSslMode.VerifyCA } settings
        && !MySqlCaFile.IsOnlyOption(settings)
            ? (settings.Server, "SSL Mode=VerifyFull (and SSL CA=PATH for a private CA)")
            : null;

    public override string OnConflictUpdate(string table, string key, IEnumerable<string> columns, string? condition = null) =>
        "ON DUPLICATE KEY UPDATE " + string.Join(", ", columns.Select(c =>
            condition is null ? $"{c} = {Inserted(c)}" : $"{c} = IF({condition}, {Inserted(c)}, {table}.{c})"));

    public override string Inserted(string column) => $"VALUES({column})";

    // Only SHOW reports the uptime on both MySQL and MariaDB without a privilege.
    public override async Task<ServerIdentity> ReadServerIdentityAsync(
        DataConnection connection, CancellationToken cancellationToken)
    {
        var uptime = await connection.QueryToListAsync(
            row => long.Parse(row.GetString(1), CultureInfo.InvariantCulture), "SHOW GLOBAL STATUS LIKE 'Uptime'",
            cancellationToken);
        var server = await connection.QueryToListAsync(
            row => new ServerIdentity(row.GetString(0), row.GetInt64(1) - uptime[0]),
            "SELECT CAST(@@server_id AS char), UNIX_TIMESTAMP()", cancellationToken);
        return server[0];
    }

    // Use the MySQL 5.7 dialect, because MariaDB lacks some MySQL 8 syntax.
    internal override DataOptions Prepare(string connectionString) =>
        new DataOptions().UseConnectionString(
            ProviderName.MySql57MySqlConnector, MySqlConnections.ApplyDefaults(connectionString));

    internal override IInterceptor CreateInterceptor() => new MySqlConnections();

    internal override DbConnection CreateUnpooledConnection(string connectionString) =>
        new MySqlConnection($"{MySqlConnections.ApplyDefaults(connectionString)};Pooling=false");

    internal override string Reserve(string connectionString)
    {
        var settings = new MySqlConnectionStringBuilder(connectionString) { MinimumPoolSize = 0, MaximumPoolSize = 1 };
        settings.ApplicationName += "-heartbeat";
        return settings.ConnectionString;
    }

    internal override HostList? ListHosts(string connectionString) => MySqlConnections.ListHosts(connectionString);

    internal override string UseHost(string connectionString, Primary primary) =>
        new MySqlConnectionStringBuilder(connectionString) { Server = primary.Host }.ConnectionString;

    internal override TimeSpan GetTimeout(string connectionString) => MySqlConnections.GetTimeout(connectionString);

    internal override void ClearPool(string connectionString) => MySqlConnections.ClearPool(connectionString);

    internal override bool InvalidatesPool(Exception failure) =>
        MySqlErrors.IsTimeout(failure) || (failure is MySqlException error && MySqlErrors.IsReadOnly(error.ErrorCode));

    internal override bool IsMissingTable(DbException failure) =>
        failure is MySqlException { ErrorCode: MySqlErrorCode.NoSuchTable };

    // Data exceptions and constraint violations.
    internal override bool IsCausedByRow(Exception failure) => failure is MySqlException { SqlState: ['2', '2' or '3', ..] };

    internal override async Task<bool> TableExistsAsync(
        DataConnection connection, string table, CancellationToken cancellationToken) =>
        await connection.ExecuteAsync<long>(
            $"SELECT COUNT(*) FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name = '{table}'",
            cancellationToken) > 0;

    internal override string GetIndexQuery(string table, string index) =>
        "SELECT COUNT(*) FROM information_schema.statistics "
            + $"WHERE table_schema = DATABASE() AND table_name = '{table}' AND index_name = '{index}'";

    internal override Task CreateJournalAsync(DataConnection connection, CancellationToken cancellationToken) =>
        DatabaseSchema.CreateMissingAsync(connection, this, MySqlTables.All, cancellationToken);

    internal override async Task RunWithSchemaLockAsync(
        Database database, Func<DataConnection, Task> create, CancellationToken cancellationToken)
    {
        await using var connection = await database.OpenAsync(cancellationToken);
        await MySqlTables.RunLockedAsync(connection, create, SchemaLockTimeout, cancellationToken);
    }
}
