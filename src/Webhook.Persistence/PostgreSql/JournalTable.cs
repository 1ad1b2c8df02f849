using Npgsql;
using Webhook.Persistence.Journal;

namespace Webhook.Persistence.PostgreSql;

/// <summary>PostgreSQL statements for the <c>journal</c> table. Each is one round trip and its own transaction.</summary>
internal sealed class JournalTable(Database database)
{
    /// <summary>The columns that <see cref="ReadRecord"/> expects, in order.</summary>
    internal const string Columns = "sequence_number, created, message, manifest, identifier, writer_uuid";

    /// <summary>
    /// Inserts a batch if all required predecessors exist. The columns follow Akka.Persistence.Sql's default table mapping. The
    /// arrays are unnested in the select list: in <c>FROM</c>, the server would materialize all rows first, which costs 10%
    /// more.
    /// </summary>
    private const string Insert = """
        INSERT INTO journal (persistence_id, sequence_number, created, message, manifest, identifier, writer_uuid, deleted)
        SELECT unnest($1::varchar[]), unnest($2::bigint[]), unnest($3::bigint[]), unnest($4::bytea[]),
          unnest($5::varchar[]), unnest($6::int[]), unnest($7::varchar[]), false
        WHERE NOT EXISTS (
          SELECT FROM unnest($8::varchar[], $9::bigint[]) required (id, number)
          WHERE id IS NOT NULL AND (SELECT true FROM journal WHERE persistence_id = id AND sequence_number = number) IS NULL)
        """;

    /// <summary>Below saturation most batches have one record, and arrays cost both sides more than plain values.</summary>
    private const string InsertOne = """
        INSERT INTO journal (persistence_id, sequence_number, created, message, manifest, identifier, writer_uuid, deleted)
        SELECT $1, $2, $3, $4, $5, $6, $7, false
        WHERE EXISTS (SELECT FROM journal WHERE persistence_id = $8 AND sequence_number = $9)
        """;

    /// <summary>
    /// Counts the records that the same writer has already inserted. This is an <c>UPDATE</c> because the records may exist
    /// only on the primary, and a write's commit waits for the standby.
    /// </summary>
    private const string Confirm = """
        UPDATE journal SET deleted = false FROM unnest($1::varchar[], $2::bigint[], $3::varchar[]) own (id, number, writer)
        WHERE persistence_id = id AND sequence_number = number AND writer_uuid = writer
        """;

    /// <summary>For <c>MAX</c>, the planner may read all of an actor's records if it expects only a few.</summary>
    private const string Highest = """
        SELECT asked, (SELECT sequence_number FROM journal WHERE persistence_id = asked ORDER BY sequence_number DESC LIMIT 1)
        FROM unnest($1::varchar[]) asked WHERE asked IS NOT NULL
        """;

    private const string Last = $"""
        SELECT asked, j.* FROM unnest($1::varchar[]) asked CROSS JOIN LATERAL (
          SELECT {LastRecord.Columns} FROM journal WHERE persistence_id = asked ORDER BY sequence_number DESC LIMIT 1) j
        """;

    /// <summary>
    /// Each lookup reads one index entry. Without <c>ORDER BY</c>, the planner would expect an early match anywhere in a journal
    /// with few ids. On a standby, the result ends with a null row.
    /// </summary>
    private const string Existing = """
        SELECT asked FROM unnest($1::varchar[]) asked
        WHERE asked IS NOT NULL AND (SELECT 1 FROM journal WHERE persistence_id = asked ORDER BY sequence_number LIMIT 1) = 1
        UNION ALL SELECT NULL WHERE current_setting('transaction_read_only') = 'on'
        """;

    private const string Replay = $"""
        SELECT {Columns} FROM journal
        WHERE persistence_id = $1 AND sequence_number BETWEEN $2 AND $3 AND NOT deleted ORDER BY sequence_number LIMIT $4
        """;

    /// <summary>
    /// The planner assumes 10 elements for an array parameter. For shorter arrays it would prefer a custom plan and replan on
    /// every execution, which takes three times as long.
    /// </summary>
    private const int MinIdArrayLength = 10;

    /// <summary>
    /// Creates an array parameter for a prepared statement, padded with nulls to <see cref="MinIdArrayLength"/>.
    /// </summary>
    internal static NpgsqlParameter IdArray(IReadOnlyList<string> ids) => new NpgsqlParameter<string?[]>
    {
        TypedValue = [.. ids, .. Enumerable.Repeat<string?>(null, Math.Max(0, MinIdArrayLength - ids.Count))],
    };

    /// <summary>Reads a record from the current row, which has the <see cref="Columns"/>.</summary>
    private static SerializedRecord ReadRecord(string persistenceId, NpgsqlDataReader reader) => new(
        persistenceId,
        reader.GetInt64(0),
        reader.GetInt64(1),
        reader.GetFieldValue<byte[]>(2),
        Text(reader, 3),
        reader.GetInt32(4),
        Text(reader, 5));

    /// <summary>
    /// Inserts <paramref name="records"/> atomically, provided that all <paramref name="required"/> records exist.
    /// </summary>
    /// <exception cref="MissingRecordException">A required record is missing.</exception>
    /// <exception cref="PostgresException">
    /// The server rejected the insert; <c>UniqueViolation</c> if another writer got there first.
    /// </exception>
    /// <exception cref="NpgsqlException">The server did not respond.</exception>
    public async Task InsertAsync(IReadOnlyList<SerializedRecord> records, params IReadOnlyList<RecordKey> required)
    {
        var tries = 0;
        try
        {
            if (await ExecuteAsync(Statement) == 0)
            {
                throw new MissingRecordException();
            }
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UniqueViolation && tries > 1)
        {
            // An earlier try may have committed before its connection broke.
            if (await ExecuteAsync(Confirmation) < records.Count)
            {
                throw;
            }
        }

        NpgsqlBatchCommand Statement()
        {
            tries++;
            if (records is [var only] && required is [var predecessor])
            {
                return new NpgsqlBatchCommand(InsertOne)
                {
                    Parameters =
                    {
                        Value(only.PersistenceId), Value(only.SequenceNumber), Value(only.Created), Value(only.Message),
                        Value(only.Manifest), Value(only.Identifier), Value(only.Writer),
                        Value(predecessor.PersistenceId), Value(predecessor.SequenceNumber),
                    },
                };
            }

            return new NpgsqlBatchCommand(Insert)
            {
                Parameters =
                {
                    Column(records, r => r.PersistenceId),
                    Column(records, r => r.SequenceNumber),
                    Column(records, r => r.Created),
                    Column(records, r => r.Message),
                    Column(records, r => r.Manifest),
                    Column(records, r => r.Identifier),
                    Column(records, r => r.Writer),
                    IdArray([.. required.Select(r => r.PersistenceId)]),
                    Value(required.Select(r => r.SequenceNumber).ToArray()),
                },
            };
        }

        NpgsqlBatchCommand Confirmation() => new(Confirm)
        {
            Parameters =
            {
                Column(records, r => r.PersistenceId),
                Column(records, r => r.SequenceNumber),
                Column(records, r => r.Writer),
            },
        };
    }

    /// <summary>Returns the highest sequence number of each persistence id, or 0 if it has no records.</summary>
    public Task<Dictionary<string, long>> HighestAsync(string[] persistenceIds, CancellationToken cancellationToken) =>
        database.PostgreSql.ReadAsync(
            () => [new NpgsqlBatchCommand(Highest) { Parameters = { IdArray(persistenceIds) } }],
            async reader =>
            {
                var highest = new Dictionary<string, long>(StringComparer.Ordinal);
                while (await reader.ReadAsync(cancellationToken))
                {
                    highest[reader.GetString(0)] = reader.IsDBNull(1) ? 0 : reader.GetInt64(1);
                }

                return highest;
            },
            cancellationToken);

    /// <summary>Returns the last record of each id that has any.</summary>
    public Task<Dictionary<string, LastRecord>> LastRecordsAsync(string[] persistenceIds) =>
        database.PostgreSql.ReadAsync(
            () => [new NpgsqlBatchCommand(Last) { Parameters = { IdArray(persistenceIds) } }],
            async reader =>
            {
                var found = new Dictionary<string, LastRecord>(StringComparer.Ordinal);
                while (await reader.ReadAsync())
                {
                    found[reader.GetString(0)] = LastRecord.Read(reader);
                }

                return found;
            });

    /// <summary>
    /// Returns the ids that have records, including records marked as deleted. A standby may lag, so an id that is missing
    /// there causes a transient error.
    /// </summary>
    public Task<HashSet<string>> ExistingAsync(string[] persistenceIds, CancellationToken cancellationToken) =>
        database.PostgreSql.ReadAsync(
            () => [new NpgsqlBatchCommand(Existing) { Parameters = { IdArray(persistenceIds) } }],
            async reader =>
            {
                var existing = new HashSet<string>(StringComparer.Ordinal);
                var isStandby = false;
                while (await reader.ReadAsync(cancellationToken))
                {
                    isStandby = reader.IsDBNull(0);
                    if (!isStandby)
                    {
                        existing.Add(reader.GetString(0));
                    }
                }

                return isStandby && existing.Count < persistenceIds.Length
                    ? throw new PostgresException(
                        "the query ran on a standby", "ERROR", "ERROR", PostgresErrorCodes.ReadOnlySqlTransaction)
                    : existing;
            },
            cancellationToken);

    /// <summary>Passes the records in an inclusive sequence number range to <paramref name="found"/>, in order.</summary>
    public Task ReplayAsync(string persistenceId, long from, long to, long limit, Action<SerializedRecord> found) =>
        database.PostgreSql.ReadAsync(
            () =>
                [new NpgsqlBatchCommand(Replay) { Parameters = { Value(persistenceId), Value(from), Value(to), Value(limit) } }],
            async reader =>
            {
                while (await reader.ReadAsync())
                {
                    var record = ReadRecord(persistenceId, reader);
                    found(record);
                    // If the connection breaks, the retry resumes here.
                    (from, limit) = (record.SequenceNumber + 1, limit - 1);
                }

                return from;
            });

    private static NpgsqlParameter<T[]> Column<T>(IReadOnlyList<SerializedRecord> records, Func<SerializedRecord, T> column) =>
        Value(records.Select(column).ToArray());

    private static NpgsqlParameter<T> Value<T>(T value) => new() { TypedValue = value };

    private static string Text(NpgsqlDataReader reader, int column) => reader.IsDBNull(column) ? "" : reader.GetString(column);

    /// <summary>Runs a write statement and returns the number of affected rows.</summary>
    private Task<int> ExecuteAsync(Func<NpgsqlBatchCommand> statement) => database.PostgreSql.ExecuteAsync(() => [statement()]);
}
