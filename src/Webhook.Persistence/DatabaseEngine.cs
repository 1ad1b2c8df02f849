using System.Data;
using System.Data.Common;
using System.Text.RegularExpressions;
using LinqToDB;
using LinqToDB.Data;
using LinqToDB.Interceptors;
using Webhook.Persistence.Hosts;
using Webhook.Persistence.MySql;
using Webhook.Persistence.PostgreSql;
using Webhook.Persistence.Sqlite;

namespace Webhook.Persistence;

/// <summary>What differs between the supported databases: connection strings, SQL dialect, schema and plugins.</summary>
/// <param name="provider">The name in <see cref="DatabaseProvider"/>.</param>
/// <param name="aliases">Other names that the configuration accepts.</param>
public abstract class DatabaseEngine(string provider, params string[] aliases)
{
    /// <summary>
    /// How long to wait for the schema lock, in seconds. On a cluster's first start, each node waits for the others.
    /// </summary>
    private protected const int SchemaLockTimeout = 120;

    public static readonly IReadOnlyList<DatabaseEngine> All = [new SqliteEngine(), new PostgreSqlEngine(), new MySqlEngine()];

    private readonly string[] _names = [provider, .. aliases];

    public string Provider => _names[0];

    /// <summary>Whether the database is a local file that this process reads with blocking calls, not a server.</summary>
    public virtual bool IsEmbedded => false;

    /// <summary>
    /// The column type for subscription ids. It uses a binary collation, because ids are case-sensitive and paging needs the
    /// same order on every database.
    /// </summary>
    public abstract string IdType { get; }

    public abstract string TimeType { get; }

    /// <summary>The column type for up to 256 characters.</summary>
    public virtual string ShortTextType => "text";

    public virtual string LongTextType => "text";

    /// <summary>Appended to <c>CREATE TABLE</c>.</summary>
    internal virtual string TableOptions => "";

    internal abstract (Type Journal, Type SnapshotStore) Plugins { get; }

    /// <summary>HOCON for both plugins.</summary>
    internal virtual string PluginSettings => "";

    /// <summary>By default each recovery needs its own connection, and the rest are left for writes.</summary>
    public virtual int MaxConcurrentRecoveries => 16;

    /// <summary>A level at which each statement sees all earlier commits.</summary>
    internal virtual IsolationLevel Isolation => IsolationLevel.Unspecified;

    internal virtual bool ReadsInTransaction => false;

    /// <summary>The query for <see cref="Database.FindDurabilityRiskAsync"/>.</summary>
    internal virtual string? DurabilityRiskQuery => null;

    /// <summary>Selects whether the server accepts writes.</summary>
    internal virtual string IsWritableQuery => "SELECT 1";

    /// <summary>Runs once on the connection of a <see cref="ReadOnlyDatabase"/>.</summary>
    internal virtual string? ReadOnlySessionSettings => null;

    /// <summary>Starts a transaction whose queries all see the same snapshot.</summary>
    internal abstract string BeginConsistentRead { get; }

    /// <summary>Selects the name of each table.</summary>
    internal abstract string TablesQuery { get; }

    /// <summary>Selects the table, key and column name for each column of each unique key.</summary>
    internal abstract string UniqueKeysQuery { get; }

    public static DatabaseEngine? Find(string provider) => All.FirstOrDefault(engine => engine.Provider == provider);

    public static DatabaseEngine Get(string provider) =>
        Find(provider) ?? throw new ArgumentOutOfRangeException(nameof(provider), provider, "Unsupported database provider.");

    /// <summary>Returns the provider that <paramref name="name"/> stands for, or the name itself if it is unknown.</summary>
    public static string Normalize(string name) =>
        All.FirstOrDefault(engine => engine._names.Contains(name, StringComparer.OrdinalIgnoreCase))?.Provider ?? name;

    /// <summary>Applies the default connection string, if there is one, and expands a file's path.</summary>
    public virtual string Resolve(string? configured, Func<string, string> expandPath) => configured ?? "";

    /// <summary>Returns the full path of the database file; null for a server.</summary>
    public virtual string? GetFilePath(string connectionString) => null;

    /// <summary>Returns an error that continues the setting's name and never quotes its value; null if there is none.</summary>
    /// <exception cref="ArgumentException">The connection string is malformed.</exception>
    public abstract string? Validate(string connectionString);

    /// <summary>Returns the driver's empty builder, whose indexer throws for an unknown keyword or an invalid value.</summary>
    public abstract DbConnectionStringBuilder CreateConnectionStringBuilder();

    /// <summary>Without a semicolon, the password would become part of a value that is logged, such as the host.</summary>
    /// <exception cref="FormatException">A password's keyword is inside another keyword's value.</exception>
    public static void CheckSeparators(string connectionString)
    {
        var settings = new DbConnectionStringBuilder { ConnectionString = connectionString };
        if (settings.Keys.Cast<string>().Any(key => !HasPassword($"{key}=") && HasPassword($"{settings[key]}")))
        {
            throw new FormatException("The connection string's keywords must be separated by semicolons.");
        }

        static bool HasPassword(string text) => Regex.IsMatch(text, @"(password|pwd|psw)\s*=", RegexOptions.IgnoreCase);
    }

    /// <summary>Adds the defaults that nodes and outbox commands share, unless the connection string sets them.</summary>
    public virtual string ApplySharedDefaults(string connectionString) => connectionString;

    /// <summary>Names the database for people, without credentials.</summary>
    public abstract string DescribeLocation(string connectionString);

    /// <summary>Whether any of the servers is reached by neither loopback nor a Unix socket. Names are not resolved.</summary>
    public virtual bool IsRemote(string connectionString) => false;

    /// <summary>Returns the hosts whose certificates are not verified, and the options that would fix that; or null.</summary>
    public virtual (string Hosts, string Fix)? FindUnverifiedHosts(string connectionString) => null;

    /// <summary>Returns the clause that makes an <c>INSERT</c> an upsert, optionally only where a condition holds.</summary>
    public virtual string OnConflictUpdate(string table, string key, IEnumerable<string> columns, string? condition = null) =>
        $"ON CONFLICT ({key}) DO UPDATE SET {string.Join(", ", columns.Select(c => $"{c} = {Inserted(c)}"))}"
            + (condition is null ? "" : $" WHERE {condition}");

    /// <summary>
    /// Wraps an expression on an <see cref="IdType"/> column, so that a comparison with another column uses that column's
    /// collation, and therefore its index.
    /// </summary>
    public virtual string WithoutIdCollation(string expression) => expression;

    /// <summary>Refers to the new row's value within <see cref="OnConflictUpdate"/>.</summary>
    public virtual string Inserted(string column) => $"excluded.{column}";

    /// <summary>Identifies the server behind a connection. An embedded database has no server that could fail over.</summary>
    public virtual Task<ServerIdentity> ReadServerIdentityAsync(DataConnection connection, CancellationToken cancellationToken) =>
        Task.FromResult(new ServerIdentity(""));

    // old data: 0.3
    /// <summary>Vacuums a database file that has a journal, but lacks <paramref name="table"/>.</summary>
    /// <exception cref="DbException">The file cannot be written.</exception>
    public virtual Task VacuumIfMissingAsync(Database database, string table, CancellationToken cancellationToken) =>
        Task.CompletedTask;

    /// <summary>Adds our defaults to the connection string, and creates the database file if there is one.</summary>
    internal abstract DataOptions Prepare(string connectionString);

    /// <summary>Creates the interceptor for all connections of one <see cref="Database"/>.</summary>
    internal abstract IInterceptor CreateInterceptor();

    internal virtual DataConnection Connect(DataOptions options) => new(options);

    internal abstract DbConnection CreateUnpooledConnection(string connectionString);

    /// <summary>Returns a connection string that gets a separate pool with one connection.</summary>
    internal virtual string Reserve(string connectionString) => connectionString;

    /// <summary>Returns null unless the connection string has several hosts.</summary>
    internal virtual HostList? ListHosts(string connectionString) => null;

    /// <summary>Returns the connection string with only one of its hosts.</summary>
    internal virtual string UseHost(string connectionString, Primary primary) => connectionString;

    /// <summary>The total time for a statement, including retries.</summary>
    internal virtual TimeSpan GetTimeout(string connectionString) => TimeSpan.FromSeconds(PostgreSqlConnections.CommandTimeout);

    internal virtual void ClearPool(string connectionString)
    {
    }

    /// <summary>Whether the other pooled connections would fail too, because their server is read-only or silent.</summary>
    internal virtual bool InvalidatesPool(Exception failure) => false;

    internal abstract bool IsMissingTable(DbException failure);

    /// <inheritdoc cref="Database.IsCausedByRow"/>
    internal abstract bool IsCausedByRow(Exception failure);

    internal abstract Task<bool> TableExistsAsync(DataConnection connection, string table, CancellationToken cancellationToken);

    /// <summary>Returns a query for a count, which is 0 if the index is missing.</summary>
    internal abstract string GetIndexQuery(string table, string index);

    /// <summary>Creates any missing journal and snapshot tables. The caller holds the schema lock.</summary>
    internal abstract Task CreateJournalAsync(DataConnection connection, CancellationToken cancellationToken);

    /// <summary>
    /// Creates tables under a lock, because concurrent <c>CREATE TABLE IF NOT EXISTS</c> statements can fail. Uses a single
    /// connection, because a pooler may not have a second one available.
    /// </summary>
    internal abstract Task RunWithSchemaLockAsync(
        Database database, Func<DataConnection, Task> create, CancellationToken cancellationToken);
}
