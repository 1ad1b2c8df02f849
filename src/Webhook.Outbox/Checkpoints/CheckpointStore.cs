using System.Data.Common;
using System.Globalization;
using System.Security.Cryptography;

namespace Webhook.Outbox;

/// <summary>
/// Stores the <see cref="LocalCheckpoint"/> in row 0 of <c>lesson_outbox</c>. <c>subscription_id</c> has the id's random part,
/// the last written time and <see cref="LocalCheckpoint.PurgedUntil"/>, and <c>trace_parent</c> has
/// <see cref="LocalCheckpoint.IncompleteAt"/>. Times are Unix milliseconds.
/// </summary>
internal sealed class CheckpointStore(OutboxDatabase database, TimeSpan keepAccepted)
{
    private const int RandomLength = 16;
    private const int MaxNameLength = 64;
    private const int MaxUpdateAttempts = 10;

    /// <summary>Reads the state, and creates the outbox's id if it has none. Row 0 must exist.</summary>
    public async Task<LocalCheckpoint> ReadAsync(CancellationToken cancellation)
    {
        var (stored, local) = await ReadRowAsync(cancellation).ConfigureAwait(false);
        if (stored == "")
        {
            await ReplaceAsync("", RandomNumberGenerator.GetHexString(RandomLength, lowercase: true), cancellation)
                .ConfigureAwait(false);
            (stored, local) = await ReadRowAsync(cancellation).ConfigureAwait(false);
        }

        return stored is not null
            ? local
            : throw new InvalidOperationException("Row 0 of lesson_outbox was deleted, so the outbox will get a new id.");
    }

    /// <summary>Reads the state without creating an id. Row 0 may be missing.</summary>
    public async Task<LocalCheckpoint> PeekAsync(CancellationToken cancellation) =>
        (await ReadRowAsync(cancellation).ConfigureAwait(false)).Local;

    /// <summary>Does nothing if an operator has reset the id since it was read.</summary>
    public Task SetLastWrittenAsync(string outboxId, DateTimeOffset time, CancellationToken cancellation) =>
        UpdateAsync(local => local.OutboxId == outboxId ? local with { LastWritten = time } : local, cancellation);

    /// <summary>Does nothing before the first checkpoint, because no detected loss reaches back beyond that.</summary>
    public Task NotePurgeAsync(DateTimeOffset until, CancellationToken cancellation) =>
        UpdateAsync(
            local => local.LastWritten is null || local.PurgedUntil >= until ? local : local with { PurgedUntil = until },
            cancellation);

    public Task SetIncompleteAsync(DateTimeOffset? at, CancellationToken cancellation) =>
        database.WriteAsync(
            _ => $"UPDATE lesson_outbox SET trace_parent = {(at is { } time ? $"'{Format(time)}'" : "NULL")} WHERE id = 0",
            [], cancellation);

    /// <summary>Compares and swaps, because every instance's purge writes the same column as the lease holder.</summary>
    private async Task UpdateAsync(Func<LocalCheckpoint, LocalCheckpoint> change, CancellationToken cancellation)
    {
        for (var attempt = 0; attempt < MaxUpdateAttempts; attempt++)
        {
            var (stored, local) = await ReadRowAsync(cancellation).ConfigureAwait(false);
            var next = change(local);
            if (string.IsNullOrEmpty(stored) || next == local)
            {
                return;
            }

            var purged = next.PurgedUntil is { } until ? Format(until) : "-";
            var text = $"{stored.Split(' ')[0]} {Format(next.LastWritten!.Value)} {purged}";
            if (await ReplaceAsync(stored, text, cancellation).ConfigureAwait(false))
            {
                return;
            }
        }

        throw new InvalidOperationException("Row 0 of lesson_outbox cannot be updated.");
    }

    private async Task<bool> ReplaceAsync(string stored, string next, CancellationToken cancellation) =>
        await database.WriteAsync(
            _ => "UPDATE lesson_outbox SET subscription_id = @next WHERE id = 0 AND subscription_id = @stored",
            [("next", next), ("stored", stored)], cancellation).ConfigureAwait(false) > 0;

    /// <summary>Returns <c>subscription_id</c>, which is null without row 0, and the state.</summary>
    private async Task<(string? Stored, LocalCheckpoint Local)> ReadRowAsync(CancellationToken cancellation) =>
        (await database.ReadAsync(
            sql => $"SELECT subscription_id, trace_parent, {sql.DatabaseName}, {sql.InMilliseconds(sql.Now)} "
                + "FROM (SELECT 0 AS wanted) w LEFT JOIN lesson_outbox ON id = wanted",
            [], Parse, cancellation).ConfigureAwait(false))[0];

    private (string? Stored, LocalCheckpoint Local) Parse(DbDataReader row)
    {
        var stored = row.IsDBNull(0) ? null : row.GetString(0);
        var incompleteAt = row.IsDBNull(1) ? null : ParseTime(row.GetString(1));
        var parts = (stored ?? "").Split(' ');
        // The name keeps a copy of the database, as for staging, from overwriting the original's checkpoint.
        var id = $"{ToIdPart(row.GetString(2))}-{parts[0]}".TrimStart('-', '_', '.');
        var now = DateTimeOffset.FromUnixTimeMilliseconds(row.GetInt64(3));
        // old data: 0.20
        // Versions before 0.21.0 wrote no third part, and purged by the clock.
        var purgedUntil = parts.Length == 2 ? now - keepAccepted : ParseTime(parts.ElementAtOrDefault(2));
        return (stored, new LocalCheckpoint(id, now, ParseTime(parts.ElementAtOrDefault(1)), incompleteAt, purgedUntil));
    }

    /// <summary>SQLite's name is a path, whose folder may differ between instances and deployments.</summary>
    private static string ToIdPart(string name) =>
        string.Concat(
            Path.GetFileName(name).Take(MaxNameLength).Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' ? c : '_'));

    private static string Format(DateTimeOffset time) => time.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture);

    private static DateTimeOffset? ParseTime(string? text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var time) ? DateTimeOffset.FromUnixTimeMilliseconds(time) : null;
}
