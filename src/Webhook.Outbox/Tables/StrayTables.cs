using System.Data.Common;
using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Webhook.Outbox;

/// <summary>
/// Finds tables named <c>lesson_outbox</c> in other schemas whose events nothing sends. Multi-tenancy tools run each migration in
/// every schema, so empty tables are normal. A table with row 0 is another outbox, which has its own dispatcher.
/// A table that this user may not read is named with the missing grants, and counts only if the statistics show stray rows.
/// </summary>
internal sealed class StrayTables(OutboxDatabase database)
{
    /// <summary>Each table costs three locks on PostgreSQL, which reserves 64 for a transaction.</summary>
    private const int TablesPerQuery = 20;

    private const int MaxNamesLogged = 20;

    /// <summary>The pause after a search, as a multiple of its duration.</summary>
    private const int PauseFactor = 100;

    private static readonly TimeSpan MinPause = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(15);

    private volatile List<string>? _found;
    private HashSet<string> _unreadable = [];
    private string? _error;
    private long _searchedAt;
    private TimeSpan _pause;

    /// <summary>How many tables the last complete search found; null before the first.</summary>
    public int? Count => _found?.Count;

    public bool IsSearchDue => Stopwatch.GetElapsedTime(_searchedAt) >= _pause;

    /// <summary>Searches, and logs what has changed. A failed search keeps the previous result.</summary>
    public async Task SearchAsync(ILogger logger, CancellationToken stopping)
    {
        var start = Stopwatch.GetTimestamp();
        try
        {
            var (found, unreadable) = await FindAsync(stopping).ConfigureAwait(false);
            ReportFound(found, logger);
            ReportUnreadable(unreadable, logger);
            _error = null;
        }
        catch (Exception e) when (!stopping.IsCancellationRequested)
        {
            var error = e is OperationCanceledException ? "A query timed out." : e.Message;
            if (error != _error)
            {
                OutboxLog.StraySearchFailed(logger, database.Name, error);
            }

            _error = error;
        }

        _searchedAt = Stopwatch.GetTimestamp();
        var took = Stopwatch.GetElapsedTime(start);
        _pause = TimeSpan.FromTicks(Math.Clamp(PauseFactor * took.Ticks, MinPause.Ticks, MaxPause.Ticks));
    }

    private void ReportFound(List<string> found, ILogger logger)
    {
        var known = _found ?? [];
        if (found.Except(known).Any())
        {
            // New names go first, so that the limit does not hide them.
            OutboxLog.StrayTablesFound(logger, ListNames([.. found.Except(known).Union(found)]), database.Name);
        }
        else if (found.Count == 0 && known.Count > 0)
        {
            OutboxLog.StrayTablesGone(logger, database.Name);
        }

        _found = found;
    }

    private void ReportUnreadable(List<OtherTable> unreadable, ILogger logger)
    {
        if (unreadable.Exists(table => !_unreadable.Contains(table.Name)))
        {
            // New tables go first, and among them those that raise the alert, so that the limit does not hide them.
            var tables = unreadable.OrderBy(table => _unreadable.Contains(table.Name))
                .ThenByDescending(table => table.HasStrayRows).ToList();
            OutboxLog.StrayTablesUnreadable(
                logger, database.Name, tables.Count, ListNames(tables.ConvertAll(table => table.Name)),
                string.Join(' ', tables.Take(MaxNamesLogged).Select(table => table.MissingGrants)));
        }

        _unreadable = [.. unreadable.Select(table => table.Name)];
    }

    private static string ListNames(List<string> names) =>
        string.Join(", ", names.Take(MaxNamesLogged))
        + (names.Count > MaxNamesLogged ? $" and {names.Count - MaxNamesLogged} more" : "");

    private async Task<(List<string> Found, List<OtherTable> Unreadable)> FindAsync(CancellationToken stopping)
    {
        // A SQLite file has one schema.
        if (database.Dialect == SqlDialect.Sqlite)
        {
            return ([], []);
        }

        var tables = await ReadAsync(
            sql => sql.FindOtherOutboxTables, row => new OtherTable(row.GetString(0), row.GetString(1), row.GetBoolean(2)),
            stopping).ConfigureAwait(false);
        var unreadable = tables.FindAll(table => !table.IsReadable);
        List<string> found = [.. unreadable.Where(table => table.HasStrayRows).Select(table => table.Name)];
        foreach (var batch in tables.Where(table => table.IsReadable).Select(table => table.Name).Chunk(TablesPerQuery))
        {
            var query = string.Join(" UNION ALL ", batch.Select((table, i) => $"SELECT {i} FROM (SELECT min(id) AS lowest "
                + $"FROM {table}) AS t WHERE lowest IS NOT NULL AND NOT EXISTS (SELECT 1 FROM {table} WHERE id = 0)"));
            found.AddRange(await ReadAsync(_ => query, row => batch[row.GetInt32(0)], stopping).ConfigureAwait(false));
        }

        return (found, unreadable);
    }

    private async Task<List<T>> ReadAsync<T>(
        Func<SqlDialect, string> query, Func<DbDataReader, T> read, CancellationToken stopping)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limit.CancelAfter(QueryTimeout);
        return await database.ReadAsync(sql => sql.YieldToMigrations + query(sql), [], read, limit.Token).ConfigureAwait(false);
    }

    /// <summary>A row of <see cref="SqlDialect.FindOtherOutboxTables"/>.</summary>
    private sealed record OtherTable(string Name, string MissingGrants, bool HasStrayRows)
    {
        public bool IsReadable => MissingGrants.Length == 0;
    }
}
