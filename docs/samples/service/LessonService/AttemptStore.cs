using Microsoft.Data.Sqlite;
using Webhook.Outbox;

namespace LessonService;

/// <summary>Saves each attempt together with its event.</summary>
public sealed class AttemptStore(string database, LessonOutbox outbox)
{
    public async Task CreateTableAsync()
    {
        await using var connection = new SqliteConnection(database);
        await connection.OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = """
            CREATE TABLE IF NOT EXISTS attempts (
              id integer PRIMARY KEY AUTOINCREMENT,
              event_id text NOT NULL,
              customer text NOT NULL,
              learner_id text NOT NULL,
              lesson_id text NOT NULL,
              score_percent text,
              completed_at text NOT NULL
            )
            """;
        await command.ExecuteNonQueryAsync();
    }

    /// <summary>Returns the new attempt's id.</summary>
    public async Task<long> SaveAsync(Attempt attempt)
    {
        // Whole seconds survive any database, so an event that is rebuilt from the row has the same timestamp.
        var completedAt = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds());
        await using var connection = new SqliteConnection(database);
        await connection.OpenAsync();

        var eventId = $"attempt-{Guid.NewGuid():N}";
        await using var transaction = await connection.BeginTransactionAsync();
        var id = await InsertAsync(connection, attempt, eventId, completedAt);
        await outbox.AddAsync(attempt.ToEvent(eventId, completedAt), transaction);
        await transaction.CommitAsync();
        return id;
    }

    private static async Task<long> InsertAsync(
        SqliteConnection connection, Attempt attempt, string eventId, DateTimeOffset completedAt)
    {
        // CreateCommand joins the connection's open transaction.
        await using var command = connection.CreateCommand();
        command.CommandText = """
            INSERT INTO attempts (event_id, customer, learner_id, lesson_id, score_percent, completed_at)
            VALUES ($event, $customer, $learner, $lesson, $score, $completed)
            RETURNING id
            """;
        command.Parameters.AddWithValue("$event", eventId);
        command.Parameters.AddWithValue("$customer", attempt.Customer);
        command.Parameters.AddWithValue("$learner", attempt.LearnerId);
        command.Parameters.AddWithValue("$lesson", attempt.LessonId);
        command.Parameters.AddWithValue("$score", (object?)attempt.ScorePercent ?? DBNull.Value);
        command.Parameters.AddWithValue("$completed", completedAt);
        return (long)(await command.ExecuteScalarAsync())!;
    }
}
