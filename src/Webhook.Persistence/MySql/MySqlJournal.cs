using Akka.Configuration;
using LinqToDB.Data;
using MySqlConnector;
using Webhook.Persistence.Journal;

namespace Webhook.Persistence.MySql;

/// <summary>The journal for MySQL and MariaDB: one statement per batch.</summary>
public sealed class MySqlJournal(Config config) : BatchingJournal(config)
{
    /// <summary>The columns follow Akka.Persistence.Sql's default table mapping.</summary>
    private const string Insert =
        "INSERT INTO journal (persistence_id, sequence_number, created, message, manifest, identifier, writer_uuid, deleted) "
            + "VALUES ";

    private const string CountWritten =
        "SELECT COUNT(*) FROM journal WHERE persistence_id = @id AND sequence_number = @number AND writer_uuid = @writer";

    private const string CountRequired = "SELECT COUNT(*) FROM journal WHERE ";

    private protected override async Task InsertAsync(
        IReadOnlyList<SerializedRecord> records, IReadOnlyList<RecordKey> required)
    {
        var (rows, values) = SqlRows.Build(
            records.Select(r =>
                new object?[]
                {
                    r.PersistenceId,
                    r.SequenceNumber,
                    r.Created,
                    r.Message,
                    r.Manifest,
                    r.Identifier,
                    r.Writer,
                    false,
                }));
        try
        {
            await MySqlPacketLimit.ExecuteAsync(
                Database, Insert + rows, values,
                required.Count == 0 ? null : connection => CheckRequiredAsync(connection, required), CancellationToken.None);
        }
        catch (MySqlException e) when (IsRecordError(e))
        {
            // An earlier try may have committed before its connection broke.
            if (!await IsWrittenAsync(records[0]))
            {
                throw;
            }
        }
    }

    /// <summary>
    /// Treats an oversized statement as a record error too, so that one huge record does not fail other actors' records.
    /// </summary>
    private protected override bool IsRecordError(Exception failure) =>
        failure is StatementTooLargeException
        || (failure is MySqlException error
            && (error.ErrorCode == MySqlErrorCode.DuplicateKeyEntry || MySqlErrors.IsTooLarge(error)));

    /// <summary>
    /// Checks that the required records exist. Runs in the insert's transaction, because a proxy may route other reads to a
    /// replica.
    /// </summary>
    private static async Task CheckRequiredAsync(DataConnection connection, IReadOnlyList<RecordKey> required)
    {
        var keys = required.Select((_, i) => $"(persistence_id = @i{i} AND sequence_number = @n{i})");
        var values = required.SelectMany((key, i) =>
            new DataParameter[] { new($"i{i}", key.PersistenceId), new($"n{i}", key.SequenceNumber) });
        var found = await connection
            .ExecuteAsync<long>(CountRequired + string.Join(" OR ", keys), CancellationToken.None, [.. values]);
        if (found < required.Count)
        {
            throw new MissingRecordException();
        }
    }

    /// <summary>Whether the same incarnation has already written <paramref name="record"/>, and so its whole batch.</summary>
    private async Task<bool> IsWrittenAsync(SerializedRecord record)
    {
        DataParameter[] values =
        [
            new("id", record.PersistenceId),
            new("number", record.SequenceNumber),
            new("writer", record.Writer),
        ];
        return await Database
                .ReadAsync(connection => connection.ExecuteAsync<long>(CountWritten, CancellationToken.None, values))
                 > 0;
    }
}
