using System.Data.Common;
using LinqToDB.Data;

namespace Webhook.Persistence.Journal;

/// <summary>
/// Reads an actor's records for its recovery, on MySQL or SQLite. Akka.Persistence.Sql runs Akka streams for each recovery. After
/// a restart, when all subscriptions recover together, their CPU cost made new events time out.
/// </summary>
internal sealed class JournalReplay(Database database, int pageSize)
{
    private const string Query = """
        SELECT sequence_number, created, message, manifest, identifier, writer_uuid FROM journal
        WHERE persistence_id = @id AND sequence_number BETWEEN @first AND @last AND NOT deleted
        ORDER BY sequence_number LIMIT @size
        """;

    /// <summary>Passes up to <paramref name="max"/> records of an inclusive range to <paramref name="found"/>.</summary>
    /// <exception cref="DbException">The database is unavailable.</exception>
    public async Task RunAsync(string persistenceId, long from, long to, long max, Action<SerializedRecord> found)
    {
        while (from <= to && max > 0)
        {
            var size = Math.Min(max, pageSize);
            DataParameter[] values = [new("id", persistenceId), new("first", from), new("last", to), new("size", size)];
            var page = await database.ReadAsync(connection =>
                connection.QueryToListAsync(row => Read(persistenceId, row), Query, CancellationToken.None, values));
            page.ForEach(found);
            if (page.Count < size)
            {
                return;
            }

            from = page[^1].SequenceNumber + 1;
            max -= page.Count;
        }
    }

    private static SerializedRecord Read(string persistenceId, DbDataReader row) => new(
        persistenceId, row.GetInt64(0), row.GetInt64(1), row.GetFieldValue<byte[]>(2), Text(row, 3), row.GetInt32(4),
        Text(row, 5));

    private static string Text(DbDataReader row, int column) => row.IsDBNull(column) ? "" : row.GetString(column);
}
