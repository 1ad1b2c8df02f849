using System.Globalization;
using System.Security.Cryptography;

namespace Webhook.Outbox;

/// <summary>
/// Stores the <see cref="LocalCheckpoint"/> in row 0 of <c>lesson_outbox</c>, in columns that no older version writes there.
/// <c>subscription_id</c> has the id's random part and the last written time, and <c>trace_parent</c> has
/// <see cref="LocalCheckpoint.IncompleteAt"/>. Times are Unix milliseconds.
/// </summary>
internal sealed class CheckpointStore(OutboxDatabase database)
{
    private const int RandomLength = 16;
    private const int MaxNameLength = 64;

    /// <summary>Reads the state, and creates the outbox's id if it has none. Row 0 must exist.</summary>
    public async Task<LocalCheckpoint> ReadAsync(CancellationToken cancellation)
    {
        var (stored, incompleteAt, name, now) = await ReadRowAsync().ConfigureAwait(false);
        if (stored.Length == 0)
        {
            await database.WriteAsync(
                _ => "UPDATE lesson_outbox SET subscription_id = @random WHERE id = 0 AND subscription_id = ''",
                [("random", RandomNumberGenerator.GetHexString(RandomLength, lowercase: true))], cancellation)
                .ConfigureAwait(false);
            (stored, incompleteAt, name, now) = await ReadRowAsync().ConfigureAwait(false);
        }

        // The name keeps a copy of the database, as for staging, from overwriting the original's checkpoint.
        var parts = stored.Split(' ');
        return new LocalCheckpoint(
            $"{ToIdPart(name)}-{parts[0]}".TrimStart('-', '_', '.'), DateTimeOffset.FromUnixTimeMilliseconds(now),
            ParseTime(parts.ElementAtOrDefault(1)), ParseTime(incompleteAt));

        async Task<(string, string?, string, long)> ReadRowAsync() =>
            (await database.ReadAsync(
                sql => $"SELECT subscription_id, trace_parent, {sql.DatabaseName}, {sql.NowInMilliseconds} "
                    + "FROM lesson_outbox WHERE id = 0",
                [], row => (row.GetString(0), row.IsDBNull(1) ? null : row.GetString(1), row.GetString(2), row.GetInt64(3)),
                cancellation).ConfigureAwait(false)) is [var found]
                ? found
                : throw new InvalidOperationException("Row 0 of lesson_outbox was deleted, so the outbox will get a new id.");
    }

    /// <summary>Does nothing if an operator has reset the id since it was read.</summary>
    public Task SetLastWrittenAsync(string outboxId, DateTimeOffset time, CancellationToken cancellation)
    {
        var random = outboxId.Split('-')[^1];
        return database.WriteAsync(
            _ => "UPDATE lesson_outbox SET subscription_id = @state WHERE id = 0 AND subscription_id LIKE @prefix",
            [("state", $"{random} {Format(time)}"), ("prefix", $"{random}%")], cancellation);
    }

    public Task SetIncompleteAsync(DateTimeOffset? at, CancellationToken cancellation) =>
        database.WriteAsync(
            _ => $"UPDATE lesson_outbox SET trace_parent = {(at is { } time ? $"'{Format(time)}'" : "NULL")} WHERE id = 0",
            [], cancellation);

    /// <summary>Reads first, because the role of a tool that only resends may lack the right to update.</summary>
    public async Task ClearIncompleteAsync(CancellationToken cancellation)
    {
        var marked = await database.ReadIdsAsync(
            _ => "SELECT id FROM lesson_outbox WHERE id = 0 AND trace_parent IS NOT NULL", cancellation).ConfigureAwait(false);
        if (marked.Count > 0)
        {
            await SetIncompleteAsync(null, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>SQLite's name is a path, whose folder may differ between instances and deployments.</summary>
    private static string ToIdPart(string name) =>
        string.Concat(
            Path.GetFileName(name).Take(MaxNameLength).Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' ? c : '_'));

    private static string Format(DateTimeOffset time) => time.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture);

    private static DateTimeOffset? ParseTime(string? text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var time) ? DateTimeOffset.FromUnixTimeMilliseconds(time) : null;
}
