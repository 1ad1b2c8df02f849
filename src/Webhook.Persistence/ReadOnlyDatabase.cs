using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Persistence.Hosts;
using Webhook.Persistence.MySql;

namespace Webhook.Persistence;

/// <summary>
/// One connection that only reads. Unlike <see cref="Database"/>, it creates no files or tables, and works on a standby or with
/// a read-only role.
/// </summary>
public sealed class ReadOnlyDatabase : IAsyncDisposable
{
    /// <summary>In seconds. Longer than a node's timeout, because some queries scan a whole table.</summary>
    private const int CommandTimeout = 300;

    private const int SqliteCorrupt = 11;

    private readonly DatabaseEngine _engine;
    private readonly DbConnection _connection;

    /// <summary>A SQLite file that is read without locks, and when it was last written; otherwise null.</summary>
    private readonly (string Path, DateTime WrittenAt)? _unlocked;

    /// <summary>Prepares the connection without opening it.</summary>
    public ReadOnlyDatabase(string provider, string connectionString)
    {
        _engine = DatabaseEngine.Get(provider);
        if (_engine.GetFilePath(connectionString) is not { } path)
        {
            _connection = _engine.CreateUnpooledConnection(connectionString);
            return;
        }

        // SQLite keeps its log next to a symbolic link's target.
        path = File.Exists(path) ? File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path : path;
        // Without a log, no process has the file open. A normal reader would create the -wal and -shm files and leave them
        // behind, or fail in a read-only folder.
        _unlocked = File.Exists($"{path}-wal") || File.Exists($"{path}-journal") ? null : (path, File.GetLastWriteTimeUtc(path));
        var settings = new SqliteConnectionStringBuilder
        {
            DataSource = _unlocked is null ? path : $"{ToSqliteUri(path)}?immutable=1",
            Mode = SqliteOpenMode.ReadOnly,
        };
        _connection = _engine.CreateUnpooledConnection(settings.ToString());
    }

    internal DatabaseEngine Engine => _engine;

    /// <summary>Whether <paramref name="failure"/> means that the pages just read are corrupt. Others may be readable.</summary>
    public static bool IsCorruption(Exception failure) => failure is SqliteException { SqliteErrorCode: SqliteCorrupt };

    /// <summary>Opens the connection.</summary>
    /// <exception cref="DbException">The database is unavailable.</exception>
    /// <exception cref="FileNotFoundException">The SQLite file does not exist.</exception>
    public async Task OpenAsync(CancellationToken cancellationToken)
    {
        if (_unlocked is var (path, _) && !File.Exists(path))
        {
            throw new FileNotFoundException($"{path} does not exist, or this user cannot access its folder.");
        }

        // Npgsql gets past a silent host by itself, but MySqlConnector does not.
        if (_engine is MySqlEngine && _connection.ConnectionString is var all && _engine.ListHosts(all) is { } hosts)
        {
            var probe = new PrimaryProbe(_engine, all, timelines: null);
            var primary = await new PrimarySelector(hosts, probe.CheckAsync, TimeProvider.System, () => NullLogger.Instance)
                .GetAsync(cancellationToken);
            _connection.ConnectionString = _engine.UseHost(all, primary);
        }

        MySqlCaFile.Apply(_connection);
        await _connection.OpenAsync(cancellationToken);
        if (_engine.ReadOnlySessionSettings is { } settings)
        {
            await ExecuteAsync(settings, cancellationToken);
        }
    }

    /// <summary>Whether <paramref name="table"/> exists. Call outside <see cref="ReadConsistentlyAsync"/>.</summary>
    /// <exception cref="DbException">The database is unavailable, or the table may not be read.</exception>
    public async Task<bool> HasTableAsync(string table, CancellationToken cancellationToken)
    {
        try
        {
            await ExecuteAsync($"SELECT 1 FROM {table} LIMIT 1", cancellationToken);
            return true;
        }
        catch (DbException e) when (_engine.IsMissingTable(e))
        {
            return false;
        }
    }

    /// <inheritdoc cref="Database.FindDurabilityRiskAsync"/>
    public async Task<string?> FindDurabilityRiskAsync(CancellationToken cancellationToken) =>
        _engine.DurabilityRiskQuery is { } query
            ? await QueryAsync(query, [], row => row[0] as string, cancellationToken).FirstOrDefaultAsync(cancellationToken)
            : null;

    /// <summary>Runs <paramref name="read"/> in a transaction whose queries all see the same snapshot of the database.</summary>
    /// <exception cref="DbException">The database is unavailable.</exception>
    /// <exception cref="IOException">A process started writing to a SQLite file that was not in use before.</exception>
    public async Task ReadConsistentlyAsync(Func<Task> read, CancellationToken cancellationToken)
    {
        await ExecuteAsync(_engine.BeginConsistentRead, cancellationToken);
        await read();
        await ExecuteAsync("ROLLBACK", cancellationToken);
        if (_unlocked is var (path, writtenAt) && File.GetLastWriteTimeUtc(path) != writtenAt)
        {
            throw new IOException($"Another process started writing to {path}. Run the command again.");
        }
    }

    /// <summary>Streams a query's rows. The parameters are named <c>@p0</c>, <c>@p1</c> and so on.</summary>
    /// <exception cref="DbException">The database is unavailable.</exception>
    public async IAsyncEnumerable<T> QueryAsync<T>(
        string sql, object[] values, Func<DbDataReader, T> read, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var command = CreateCommand(sql);
        foreach (var (index, value) in values.Index())
        {
            var parameter = command.CreateParameter();
            (parameter.ParameterName, parameter.Value) = ($"@p{index}", value);
            command.Parameters.Add(parameter);
        }

        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
        {
            yield return read(reader);
        }
    }

    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    private static string ToSqliteUri(string path) =>
        "file:///" + string.Join('/', path.TrimStart('/').Split(Path.DirectorySeparatorChar).Select(Uri.EscapeDataString));

    private async Task ExecuteAsync(string sql, CancellationToken cancellationToken)
    {
        await using var command = CreateCommand(sql);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    private DbCommand CreateCommand(string sql)
    {
        var command = _connection.CreateCommand();
        (command.CommandText, command.CommandTimeout) = (sql, CommandTimeout);
        return command;
    }
}
