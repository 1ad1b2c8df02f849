using System.Collections.Concurrent;
using System.Data;
using System.Data.Common;
using System.Net.Sockets;
using LinqToDB;
using LinqToDB.Data;
using LinqToDB.Interceptors;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using Webhook.Persistence.Hosts;
using Webhook.Persistence.MySql;
using Webhook.Persistence.PostgreSql;
using Webhook.Persistence.Sqlite;

namespace Webhook.Persistence;

/// <summary>Provides database connections for the journal and for the application's own tables.</summary>
public sealed class Database
{
    /// <summary>How long the SQLite writer keeps its thread and connection open without a write.</summary>
    private static readonly TimeSpan WriterIdleTimeout = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, bool> _tables = new(StringComparer.Ordinal);
    private readonly TimeSpan _timeout;
    private readonly WriteThrottle? _writeThrottle;
    private readonly Action _guard;
    private readonly Lazy<Database> _reserved;
    private readonly SqliteWriteQueue? _sqliteWrites;
    private readonly SqliteConnections? _sqliteFile;
    private readonly PostgreSqlStatements? _postgreSql;
    private readonly TimelineGuard? _timelines;
    private readonly SqliteWipe? _sqliteWipe;
    private readonly DataOptions _factoryOptions;
    private readonly PrimarySelector? _selector;
    private readonly PrimaryRouter? _router;
    private readonly ConnectionOpener _opener;
    private volatile Exception? _latestFailure;

    // "main" is set for the instance that serves as another instance's Reserved.
    private Database(
        DatabaseEngine engine, DataOptions options, SqliteConnections? sqliteFile, Action guard, TimeProvider clock,
        Database? main)
    {
        var connectionString = options.ConnectionOptions.ConnectionString!;
        Engine = engine;
        Options = options;
        _guard = guard;
        _timeout = engine.GetTimeout(connectionString);
        WriteGate = new WriteGate(clock, _timeout);
        _reserved = new(() =>
            new Database(engine, options.UseConnectionString(engine.Reserve(connectionString)), sqliteFile, guard, clock, this));
        if (sqliteFile is not null)
        {
            _sqliteFile = sqliteFile;
            _writeThrottle = new WriteThrottle();
            _sqliteWrites = new SqliteWriteQueue(this, WriterIdleTimeout);
            _sqliteWipe = new SqliteWipe(_sqliteWrites, () => Log);
        }
        else if (engine is PostgreSqlEngine)
        {
            _timelines = main?._timelines ?? new TimelineGuard(() => Log);
            Options = Options.UseInterceptor(_timelines);
            _postgreSql = new PostgreSqlStatements(this, PostgreSqlConnections.CreateSlots(connectionString));
        }

        if (engine.ListHosts(connectionString) is { } hosts)
        {
            var probe = new PrimaryProbe(engine, connectionString, _timelines);
            _selector = main?._selector ?? new PrimarySelector(hosts, probe.CheckAsync, TimeProvider.System, () => Log);
            _router = new PrimaryRouter(engine, connectionString, _selector);
            Options = Options.UseInterceptor(_router);
        }

        if (engine is MySqlEngine)
        {
            // Must follow the router, which replaces the connection string.
            Options = Options.UseInterceptor(new MySqlCaFile.Interceptor());
        }

        _factoryOptions = UseConnectionFactory(Options, connectionString);
        _opener = new ConnectionOpener(
            Connect, _timeout, _selector is { HasExplicitTimeout: false }, engine.IsEmbedded ? null : main?._opener);
    }

    public DatabaseEngine Engine { get; }

    /// <summary>One of <see cref="DatabaseProvider.All"/>.</summary>
    public string Provider => Engine.Provider;

    /// <summary>Every journal and snapshot write passes this gate first.</summary>
    public WriteGate WriteGate { get; }

    /// <summary>
    /// This database through a connection of its own, so that heartbeats never queue behind other work. If that connection
    /// cannot be opened, a pooled one is used.
    /// </summary>
    public Database Reserved => _reserved.Value;

    /// <summary>Cancelled when another of the listed hosts becomes the primary. Open statements may then never finish.</summary>
    public CancellationToken PrimaryReplaced => _selector?.Replaced ?? CancellationToken.None;

    /// <summary>Whether this node has recently refused a former PostgreSQL primary.</summary>
    public bool IsRefusingOlderTimeline => _timelines?.IsRefusing == true;

    /// <summary>The total time for a statement, including retries.</summary>
    public TimeSpan Timeout => _timeout;

    /// <summary>The linq2db connection options.</summary>
    public DataOptions Options { get; }

    /// <summary>Gets a warning when a safeguard turns itself off. Settable because the host creates its loggers later.</summary>
    public ILogger Log { get; set; } = NullLogger.Instance;

    /// <summary>The queue for all SQLite writes of the journal and the snapshot store.</summary>
    internal SqliteWriteQueue SqliteWrites => _sqliteWrites ?? throw new InvalidOperationException($"{Provider} is not SQLite.");

    /// <summary>Detects a deleted or replaced SQLite file.</summary>
    internal SqliteConnections SqliteFile => _sqliteFile ?? throw new InvalidOperationException($"{Provider} is not SQLite.");

    /// <summary>Runs the hot-path statements on PostgreSQL.</summary>
    public PostgreSqlStatements PostgreSql =>
        _postgreSql ?? throw new InvalidOperationException($"{Provider} is not PostgreSQL.");

    private string ConnectionString => Options.ConnectionOptions.ConnectionString!;

    /// <summary>
    /// Whether <paramref name="failure"/> means that the database is unavailable: a driver exception, or a DNS, socket or
    /// timeout error that the driver did not wrap.
    /// </summary>
    public static bool IsFault(Exception failure) =>
        failure is DbException or SocketException or TimeoutException
        // Not its subclasses, with which the web server reports a client's broken connection.
        || (failure.GetType() == typeof(IOException) && failure.InnerException is SocketException);

    /// <summary>
    /// Whether a value in a single row caused <paramref name="failure"/>, so that the other rows can still be written.
    /// </summary>
    public static bool IsCausedByRow(Exception failure) => DatabaseEngine.All.Any(engine => engine.IsCausedByRow(failure));

    /// <summary>Sets up access to the database. For SQLite, creates the directory and the file, in WAL mode.</summary>
    /// <param name="provider">One of <see cref="DatabaseProvider.All"/>.</param>
    /// <param name="connectionString">The configured connection string.</param>
    /// <param name="guard">Called before each statement. Throws if this process may no longer use the database.</param>
    /// <param name="clock">Measures the write gate's lease.</param>
    /// <exception cref="DbException">The database cannot be opened.</exception>
    /// <exception cref="IOException">The directory cannot be created.</exception>
    public static Database Open(string provider, string connectionString, Action? guard = null, TimeProvider? clock = null)
    {
        var engine = DatabaseEngine.Get(provider);
        var interceptor = engine.CreateInterceptor();
        var options = engine.Prepare(connectionString).UseInterceptor(interceptor);
        return new Database(
            engine, guard is null ? options : options.UseInterceptor(new StatementGuard(guard)), interceptor as SqliteConnections,
            guard ?? (static () => { }), clock ?? TimeProvider.System, main: null);
    }

    /// <summary>Creates <paramref name="table"/> if it is missing. Once the table is known to exist, no query is made.</summary>
    /// <exception cref="DbException">The database is unavailable or denied permission.</exception>
    public Task EnsureAsync(TableDefinition table, CancellationToken cancellationToken = default) =>
        _tables.ContainsKey(table.Name) ? Task.CompletedTask : DatabaseSchema.CreateAsync(this, table, cancellationToken);

    /// <summary>Records that <paramref name="table"/> exists and has been migrated.</summary>
    internal void MarkCreated(TableDefinition table) => _tables[table.Name] = true;

    /// <summary>
    /// Creates a connection for one unit of work. The first statement opens it. Write only in a transaction: on PostgreSQL, a
    /// statement outside of one is not necessarily durable.
    /// </summary>
    public DataConnection Connect() => Engine.Connect(_factoryOptions);

    /// <summary>Like <see cref="Connect"/>, but opens the connection.</summary>
    /// <exception cref="DbException">The database is unavailable.</exception>
    public Task<DataConnection> OpenAsync(CancellationToken cancellationToken = default) => _opener.OpenAsync(cancellationToken);

    /// <summary>Runs <paramref name="work"/> once, in a transaction that is rolled back unless the work commits it.</summary>
    /// <exception cref="DbException">The database is unavailable.</exception>
    public Task<T> InTransactionAsync<T>(
        IsolationLevel isolation, Func<DataConnection, Task<T>> work, CancellationToken cancellationToken) =>
        _opener.InTransactionAsync(isolation, work, cancellationToken);

    /// <summary>Says why the latest try to read or write failed, in the form of <see cref="DatabaseFault.Describe"/>.</summary>
    public string DescribeLatestFailure() =>
        Describe(IsRefusingOlderTimeline ? new OlderTimelineException() : _latestFailure ?? new TimeoutException());

    /// <summary>Like <see cref="DatabaseFault.Describe"/>, but adds every listed host's error if no host is usable.</summary>
    public string Describe(Exception failure)
    {
        var fault = DatabaseFault.Describe(failure);
        return string.Join(". A listed server is unusable: ", (_selector?.Faults ?? []).Prepend(fault).Distinct());
    }

    /// <summary>
    /// Opens a pooled Npgsql connection, bypassing linq2db. Use it immediately and for one statement, because the guard runs
    /// only here.
    /// </summary>
    /// <exception cref="DbException">The database is unavailable.</exception>
    internal async Task<NpgsqlConnection> OpenPostgreSqlAsync(CancellationToken cancellationToken = default)
    {
        var connection = new NpgsqlConnection(
            _router is null ? ConnectionString : await _router.GetConnectionStringAsync(cancellationToken));
        try
        {
            await connection.OpenAsync(cancellationToken);
            await _timelines!.CheckAsync(connection, cancellationToken);
            CheckGuard();
            return connection;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs the guard. Call this before any statement that bypasses linq2db's interceptors.</summary>
    internal void CheckGuard() => _guard();

    /// <summary>Opens a long-lived, unpooled SQLite connection, bypassing linq2db.</summary>
    /// <exception cref="DbException">The file cannot be opened.</exception>
    internal SqliteConnection OpenSqlite()
    {
        // A pooled connection still has the original file open, so it can detect that the file was replaced.
        using (var pooled = new SqliteConnection(Options.ConnectionOptions.ConnectionString))
        {
            pooled.Open();
            SqliteFile.CheckFile(pooled, wasWritten: false);
        }

        var settings = new SqliteConnectionStringBuilder(Options.ConnectionOptions.ConnectionString) { Pooling = false };
        var connection = new SqliteConnection(settings.ToString());
        try
        {
            connection.Open();
            SqliteConnections.Apply(connection);
            SqliteFile.CheckFile(connection, wasWritten: false);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Runs a query, retrying on transient errors.</summary>
    /// <exception cref="DbException">The database is unavailable.</exception>
    public Task<T> ReadAsync<T>(Func<DataConnection, Task<T>> read, CancellationToken cancellationToken = default) =>
        ReadAsync(read, _timeout, cancellationToken);

    /// <summary>Runs a query, retrying on transient errors until <paramref name="timeout"/> has passed.</summary>
    /// <exception cref="DbException">The database is unavailable.</exception>
    internal Task<T> ReadAsync<T>(
        Func<DataConnection, Task<T>> read,
        TimeSpan timeout,
        CancellationToken cancellationToken = default
    ) =>
        RetryAsync(
            async _ =>
            {
                if (Engine.ReadsInTransaction)
                {
                    return await InTransactionAsync(Engine.Isolation, read, cancellationToken);
                }

                await using var connection = await OpenAsync(cancellationToken);
                return await read(connection);
            },
            timeout,
            cancellationToken);

    /// <summary>
    /// Runs <paramref name="work"/> in a transaction, retrying on transient errors. The work must be idempotent, because a
    /// failed try may have committed. All writes other than the journal's must use this method, so that they cannot starve the
    /// journal of SQLite's single write lock.
    /// </summary>
    /// <exception cref="DbException">The transaction failed.</exception>
    public Task WriteAsync(Func<DataConnection, Task> work, CancellationToken cancellationToken = default) =>
        WriteAsync(work, _timeout, cancellationToken);

    /// <summary>Runs <paramref name="work"/> in a transaction, retrying until <paramref name="timeout"/> has passed.</summary>
    /// <exception cref="DbException">The transaction failed.</exception>
    internal Task WriteAsync(Func<DataConnection, Task> work, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        _writeThrottle is null
            ? RetryAsync(_ => TransactAsync(work, cancellationToken), timeout, cancellationToken)
            : _writeThrottle.RunAsync(() => TransactAsync(work, cancellationToken));

    /// <summary>
    /// Runs one idempotent statement in autocommit mode, retrying on transient errors. Meant for MySQL; a write on
    /// PostgreSQL needs a transaction to be durable.
    /// </summary>
    /// <exception cref="DbException">The database returned an error or is unavailable.</exception>
    public Task ExecuteAsync(string statement, DataParameter[] values, CancellationToken cancellationToken = default) =>
        RetryWriteAsync(
            async remaining =>
            {
                await using var connection = await OpenAsync(cancellationToken);
                connection.CommandTimeout = (int)Math.Ceiling(remaining.TotalSeconds);
                return await connection.ExecuteAsync(statement, cancellationToken, values);
            },
            cancellationToken);

    /// <summary>
    /// Overwrites the remains of deleted rows in SQLite's WAL and, unless the file is large, in its pages. Other databases
    /// handle this themselves.
    /// </summary>
    /// <exception cref="DbException">The database is unavailable.</exception>
    public Task WipeDeletedAsync() => _sqliteWipe?.RunAsync() ?? Task.CompletedTask;

    /// <summary>Waits for earlier calls of <see cref="WipeDeletedAsync"/>, and repeats one that may not have finished.</summary>
    public Task FinishWipingAsync() => _sqliteWipe?.FinishAsync() ?? Task.CompletedTask;

    /// <summary>Moves SQLite's WAL into the main file, unless a long read is blocking that.</summary>
    public Task CheckpointWalAsync(CancellationToken cancellationToken) =>
        _sqliteWrites?.RunAsync(writer => writer.TruncateWal(), cancellationToken) ?? Task.CompletedTask;

    /// <summary>
    /// Returns a server setting that lets a crash lose committed data and that a session cannot override, as <c>name=value</c>;
    /// null if there is none.
    /// </summary>
    /// <exception cref="DbException">The database is unavailable.</exception>
    public async Task<string?> FindDurabilityRiskAsync(CancellationToken cancellationToken) =>
        Engine.DurabilityRiskQuery is { } query
            ? await ReadAsync(connection => connection.ExecuteAsync<string?>(query, cancellationToken), cancellationToken)
            : null;

    /// <summary>Runs <paramref name="work"/> once, and commits it.</summary>
    internal Task<bool> TransactAsync(Func<DataConnection, Task> work, CancellationToken cancellationToken) => InTransactionAsync(
        Engine.Isolation,
        async connection =>
        {
            await work(connection);
            await connection.CommitTransactionAsync(cancellationToken);
            return true;
        },
        cancellationToken);

    /// <summary>Like <see cref="RetryAsync"/>, but retries on a new primary without waiting for the former one.</summary>
    internal Task<T> RetryWriteAsync<T>(Func<TimeSpan, Task<T>> write, CancellationToken cancellationToken) => RetryAsync(
        remaining => _selector?.AbandonIfReplacedAsync(() => write(remaining), cancellationToken) ?? write(remaining),
        _timeout, cancellationToken);

    /// <inheritdoc cref="DatabaseRetry.RunAsync"/>
    internal async Task<T> RetryAsync<T>(Func<TimeSpan, Task<T>> work, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var recheck = _selector?.RecheckWhileWaiting();
        var result = await DatabaseRetry.RunAsync(work, timeout, OnFailure, cancellationToken);
        _latestFailure = null;
        return result;
    }

    /// <summary>
    /// linq2db compiles and keeps each query once per connection string. With a factory, all instances share those queries.
    /// </summary>
    private static DataOptions UseConnectionFactory(DataOptions options, string connectionString)
    {
        var provider = DataConnection.GetDataProvider(options.ConnectionOptions.ProviderName!, connectionString)!;
        return options.WithOptions(options.ConnectionOptions with
        {
            ConnectionString = null,
            DataProvider = provider,
            ConnectionFactory = _ => provider.CreateConnection(connectionString),
            DisposeConnection = true,
        });
    }

    private void OnFailure(Exception failure)
    {
        if (!IsFault(failure) || IsCausedByRow(failure))
        {
            return;
        }

        _latestFailure = failure;
        _selector?.Recheck();
        if (Engine.InvalidatesPool(failure))
        {
            // New connections resolve the host name again, and may find the primary.
            Engine.ClearPool(_router?.Current ?? ConnectionString);
        }
    }

    private sealed class StatementGuard(Action guard) : CommandInterceptor
    {
        public override DbCommand CommandInitialized(CommandEventData eventData, DbCommand command)
        {
            guard();
            return command;
        }
    }
}
