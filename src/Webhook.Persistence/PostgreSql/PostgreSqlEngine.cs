using System.Data.Common;
using LinqToDB;
using LinqToDB.Data;
using LinqToDB.Interceptors;
using Npgsql;
using Webhook.Persistence.Hosts;

namespace Webhook.Persistence.PostgreSql;

internal sealed class PostgreSqlEngine() : DatabaseEngine(DatabaseProvider.PostgreSql, "postgres", "postgresql", "npgsql")
{
    /// <summary>The advisory lock key. The value is arbitrary, but must be unique in this database.</summary>
    private const long AdvisoryLockKey = 0x776562686f6f6b;

    /// <summary>
    /// Whether the tables can be tuned. Tuning rewrites them and blocks writers, so only empty tables are tuned automatically;
    /// the rest is left to the operator. The role must own the tables.
    /// </summary>
    private const string IsNewAndUntuned = """
        SELECT to_regclass('journal_uq') IS NOT NULL AND NOT EXISTS (SELECT FROM journal)
            AND (SELECT pg_has_role(relowner, 'USAGE') FROM pg_class WHERE oid = 'journal'::regclass)
        """;

    /// <summary>
    /// Reduces the server's cost per record: one key instead of two; the "C" collation, since locale-aware comparison costs 50%
    /// more; a sequence cache for <c>ordering</c>, which is never read; and lz4 where available, since the default compression
    /// took 10% of the server's time. Payload statistics are disabled, because no query needs them and they would expose sample
    /// payloads to anyone who can read the tables.
    /// </summary>
    private static readonly string Tuning = $"""
        DROP INDEX IF EXISTS {string.Join(", ", DatabaseSchema.UnusedIndexes)};
        ALTER TABLE journal ALTER COLUMN persistence_id TYPE text COLLATE "C";
        ALTER TABLE snapshot ALTER COLUMN persistence_id TYPE text COLLATE "C";
        ALTER TABLE journal DROP CONSTRAINT "PK_journal", DROP CONSTRAINT journal_uq,
          ADD CONSTRAINT "PK_journal" PRIMARY KEY (persistence_id, sequence_number);
        ALTER SEQUENCE journal_ordering_seq CACHE 100;
        ALTER TABLE journal ALTER COLUMN message SET STATISTICS 0;
        ALTER TABLE snapshot ALTER COLUMN snapshot SET STATISTICS 0;
        DO $$ BEGIN
            EXECUTE 'ALTER TABLE journal ALTER COLUMN message SET COMPRESSION lz4';
            EXECUTE 'ALTER TABLE snapshot ALTER COLUMN snapshot SET COMPRESSION lz4';
        EXCEPTION WHEN feature_not_supported THEN NULL;
        END $$
        """;

    public override string IdType => "varchar(128) COLLATE \"C\"";

    public override string TimeType => "timestamp with time zone";

    internal override (Type Journal, Type SnapshotStore) Plugins => (typeof(PostgreSqlJournal), typeof(PostgreSqlSnapshotStore));

    public override int MaxConcurrentRecoveries => RecoveryPrefetcher.ConcurrencyLimit;

    // Neon runs without fsync, because its storage service syncs the log before a commit returns.
    internal override string DurabilityRiskQuery => """
        SELECT 'fsync=off' WHERE current_setting('fsync') = 'off' AND COALESCE(current_setting('neon.timeline_id', true), '') = ''
        """;

    // A standby has this setting too.
    internal override string IsWritableQuery =>
        $"{PostgreSqlConnections.PrimaryHint}SELECT current_setting('transaction_read_only') = 'off'";

    internal override string BeginConsistentRead => "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY";

    internal override string TablesQuery =>
        "SELECT relname::text FROM pg_class WHERE relkind IN ('r', 'p') AND pg_table_is_visible(oid)";

    internal override string UniqueKeysQuery => """
        SELECT t.relname::text, i.indexrelid::text, a.attname::text
        FROM pg_index i JOIN pg_class t ON t.oid = i.indrelid
          JOIN pg_attribute a ON a.attrelid = t.oid AND a.attnum = ANY (i.indkey)
        WHERE i.indisunique AND i.indisvalid AND t.relnamespace <> 'pg_catalog'::regnamespace AND pg_table_is_visible(t.oid)
        """;

    // Outside a subquery, COLLATE would override the other column's collation too.
    public override string WithoutIdCollation(string expression) => $"(SELECT {expression} COLLATE \"default\")";

    public override string? Validate(string connectionString) =>
        new NpgsqlConnectionStringBuilder(connectionString).Host is null
            ? "has no host. Include at least Host=…;Database=…;Username=…."
            : null;

    public override DbConnectionStringBuilder CreateConnectionStringBuilder() => new NpgsqlConnectionStringBuilder();

    public override string ApplySharedDefaults(string connectionString) =>
        PostgreSqlConnections.ApplySharedDefaults(connectionString).ConnectionString;

    public override string DescribeLocation(string connectionString)
    {
        var settings = new NpgsqlConnectionStringBuilder(connectionString);
        return $"database {settings.Database ?? settings.Username} on {settings.Host}";
    }

    public override bool IsRemote(string connectionString) =>
        HostList.HasRemote(new NpgsqlConnectionStringBuilder(connectionString).Host);

    public override (string Hosts, string Fix)? FindUnverifiedHosts(string connectionString) =>
        PostgreSqlConnections.ApplySharedDefaults(connectionString) is { SslMode: < SslMode.VerifyCA } settings
            ? (settings.Host!, "SSL Mode=VerifyFull (and Root Certificate=PATH for a private CA)")
            : null;

    public override async Task<ServerIdentity> ReadServerIdentityAsync(
        DataConnection connection, CancellationToken cancellationToken) =>
        new(await connection.ExecuteAsync<string>(
            "SELECT extract(epoch FROM pg_postmaster_start_time())::text", cancellationToken));

    internal override DataOptions Prepare(string connectionString) =>
        new DataOptions().UseConnectionString(Provider, PostgreSqlConnections.ApplyDefaults(connectionString));

    internal override IInterceptor CreateInterceptor() => new PostgreSqlConnections();

    internal override DataConnection Connect(DataOptions options) => new DurableConnection(options);

    internal override DbConnection CreateUnpooledConnection(string connectionString) =>
        new NpgsqlConnection($"{PostgreSqlConnections.ApplyDefaults(connectionString)};Pooling=false");

    internal override string Reserve(string connectionString)
    {
        var settings = new NpgsqlConnectionStringBuilder(connectionString) { MinPoolSize = 0, MaxPoolSize = 1 };
        settings.ApplicationName += "-heartbeat";
        return settings.ConnectionString;
    }

    internal override HostList? ListHosts(string connectionString) => PostgreSqlConnections.ListHosts(connectionString);

    internal override string UseHost(string connectionString, Primary primary) =>
        PostgreSqlConnections.UseHost(connectionString, primary);

    internal override TimeSpan GetTimeout(string connectionString) => PostgreSqlConnections.GetTimeout(connectionString);

    internal override void ClearPool(string connectionString) => PostgreSqlConnections.ClearPool(connectionString);

    // Npgsql clears the pool by itself when a connection breaks or times out.
    internal override bool InvalidatesPool(Exception failure) =>
        failure is PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction };

    internal override bool IsMissingTable(DbException failure) =>
        failure is PostgresException { SqlState: PostgresErrorCodes.UndefinedTable };

    // Data exceptions, constraint violations, and values too large for an index.
    internal override bool IsCausedByRow(Exception failure) =>
        failure is PostgresException { SqlState: ['2', '2' or '3', ..] or PostgresErrorCodes.ProgramLimitExceeded };

    internal override Task<bool> TableExistsAsync(DataConnection connection, string table, CancellationToken cancellationToken) =>
        connection.ExecuteAsync<bool>($"SELECT to_regclass('{table}') IS NOT NULL", cancellationToken);

    internal override string GetIndexQuery(string table, string index) => $"SELECT COUNT(to_regclass('{index}'))";

    internal override async Task CreateJournalAsync(DataConnection connection, CancellationToken cancellationToken)
    {
        await DatabaseSchema.CreateLibraryTablesAsync(connection, this, cancellationToken);
        if (await connection.ExecuteAsync<bool>(IsNewAndUntuned, cancellationToken))
        {
            await connection.ExecuteAsync(Tuning, cancellationToken);
        }
    }

    internal override async Task RunWithSchemaLockAsync(
        Database database, Func<DataConnection, Task> create, CancellationToken cancellationToken)
    {
        await using var connection = await database.OpenAsync(cancellationToken);
        connection.CommandTimeout = SchemaLockTimeout;
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        // Disable the role's timeouts, which are meant for ordinary statements, while waiting for the lock.
        await connection.ExecuteAsync(
            $"SET LOCAL lock_timeout = 0; SET LOCAL statement_timeout = 0; SELECT pg_advisory_xact_lock({AdvisoryLockKey})",
            cancellationToken);
        await create(connection);
        await transaction.CommitAsync(cancellationToken);
    }
}
