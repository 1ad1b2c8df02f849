using System.Text.Json.Serialization;
using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Mapping;
using Webhook.Cluster.Sweeps;
using Webhook.Persistence;

namespace Webhook.Cluster.Security;

/// <summary>The audit log's database table, with one row per change.</summary>
public sealed class AuditTable(Database database) : IExpiringTable
{
    /// <summary>The maximum length of each text column.</summary>
    internal const int TextLength = 300;

    /// <summary>
    /// The table's definition. The unique constraint serves as the index for queries by subscription; creating a separate index
    /// would require table owner privileges at every startup.
    /// </summary>
    public static readonly TableDefinition Definition = new(
        Name,
        _ => $"id bigint NOT NULL PRIMARY KEY, key_name {Text} NOT NULL, action {Text} NOT NULL, subscription {Text} NULL, "
            + $"detail {Text} NULL, result {Text} NOT NULL, discarded {DiscardedType}, UNIQUE (subscription, id)",
        // old data: 0.6
        (connection, _, cancellation) =>
            TableDefinition.AddColumnAsync(connection, Name, "discarded", DiscardedType, cancellation));

    internal const string Name = "webhook_audit";

    private const string DiscardedType = "text NULL";

    private static readonly string Text = $"varchar({TextLength})";

    private static readonly string[] Columns = ["key_name", "action", "subscription", "detail", "result", "discarded"];

    /// <summary>The maximum number of rows per DELETE statement.</summary>
    private const int DeleteBatchSize = 10_000;

    /// <summary>Upserts entries in one statement, so a failed write can safely be retried.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task WriteAsync(IReadOnlyCollection<AuditEntry> entries, CancellationToken cancellationToken)
    {
        await database.EnsureAsync(Definition, cancellationToken);
        var rows = entries.Select(object?[] (e) => [e.Id, e.By, e.Change, e.Subscription, e.Detail, e.Result, e.Discarded]);
        await database.WriteAsync(
            connection => SqlRows.UpsertAsync(connection, database.Engine, Name, "id", Columns, Columns, rows, cancellationToken),
            cancellationToken);
    }

    /// <summary>
    /// Reads a page of entries, newest first. Null filters are ignored. <paramref name="since"/> is inclusive,
    /// <paramref name="until"/> is exclusive, and <paramref name="before"/> is the pagination cursor (an entry id).
    /// </summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<AuditList> PageAsync(
        string? subscription, DateTimeOffset? since, DateTimeOffset? until, long? before, int limit,
        CancellationToken cancellationToken)
    {
        await database.EnsureAsync(Definition, cancellationToken);
        var first = since is { } from ? AuditEntry.FirstIdAt(from) : 0;
        var end = Math.Min(before ?? long.MaxValue, until is { } to ? AuditEntry.FirstIdAt(to) : long.MaxValue);
        var found = await database.ReadAsync(
            connection =>
            {
                var rows = connection.GetTable<AuditEntry>().Where(r => r.Id >= first && r.Id < end);
                if (subscription is not null)
                {
                    rows = rows.Where(r => r.Subscription == subscription);
                }

                return rows.OrderByDescending(r => r.Id).Take(limit + 1).ToListAsync(cancellationToken);
            },
            cancellationToken);
        var changes = found.Take(limit).ToList();
        return new AuditList(changes, found.Count > limit ? $"{changes[^1].Id}" : null);
    }

    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<bool> HasChangeSinceAsync(string change, DateTimeOffset since, CancellationToken cancellationToken)
    {
        await database.EnsureAsync(Definition, cancellationToken);
        var first = AuditEntry.FirstIdAt(since);
        return await database.ReadAsync(
            connection => connection.GetTable<AuditEntry>().AnyAsync(r => r.Id >= first && r.Change == change, cancellationToken),
            cancellationToken);
    }

    /// <summary>Deletes entries older than <paramref name="cutoff"/>, in batches.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task DeleteBeforeAsync(DateTimeOffset cutoff, CancellationToken cancellationToken)
    {
        await database.EnsureAsync(Definition, cancellationToken);
        var end = AuditEntry.FirstIdAt(cutoff);
        long? last;
        do
        {
            last = await database
                .ReadAsync(
                    connection =>
                        connection.GetTable<AuditEntry>().Where(r => r.Id < end).OrderBy(r => r.Id).Skip(DeleteBatchSize - 1)
                            .Select(r => (long?)r.Id).FirstOrDefaultAsync(cancellationToken),
                    cancellationToken);
            var upTo = last ?? end - 1;
            await database
                .WriteAsync(
                    connection => connection.GetTable<AuditEntry>().DeleteAsync(r => r.Id <= upTo, cancellationToken),
                    cancellationToken);
        }
        while (last is not null);
    }
}

/// <summary>An audit log entry: a change and who made it.</summary>
/// <param name="By">
/// The name of the API key or user, or <c>customer's link</c> for a change made in the customer portal. If the link has an
/// <c>actor</c>, that follows in parentheses.
/// </param>
/// <param name="Change">The action, such as <c>pause</c>.</param>
/// <param name="Subscription">The affected subscription; null if the change affected none or several.</param>
/// <param name="Detail">More about the change, such as an event id or the changed fields; null if there is none.</param>
/// <param name="Result"><c>done</c>, or <c>unknown</c> if the change may or may not have been made.</param>
[Table(AuditTable.Name)]
public sealed record AuditEntry(
    [property: Column("key_name")] string By,
    [property: Column("action")] string Change,
    [property: Column("subscription")] string? Subscription,
    [property: Column("detail")] string? Detail,
    [property: Column("result")] string Result)
{
    /// <summary>The value of <see cref="By"/> for changes made through a customer portal link.</summary>
    public const string PortalLink = "customer's link";

    /// <summary>Starts the <see cref="Detail"/> of a reactivation, whose released name is <c>create</c>.</summary>
    public const string Reactivated = "reactivated";

    /// <summary>The change was made.</summary>
    public const string Done = "done";

    /// <summary>The request failed or was aborted, but the change may have been made.</summary>
    public const string Unknown = "unknown";

    /// <summary>The number of low bits in an id that distinguish entries with the same millisecond timestamp.</summary>
    private const int OrderBits = 20;

    /// <summary>A unique id that sorts entries by time.</summary>
    [Column("id"), PrimaryKey, JsonIgnore]
    public long Id { get; init; }

    /// <summary>
    /// The queued and parked events that the change discarded, as sequence numbers with ids. A long list has ranges of numbers
    /// instead, and says what it leaves out. Omitted if there are none.
    /// </summary>
    [Column("discarded"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Discarded { get; init; }

    /// <summary>When the change was made, in UTC.</summary>
    [JsonPropertyOrder(-1)]
    public DateTimeOffset At => DateTimeOffset.FromUnixTimeMilliseconds(Id >> OrderBits);

    /// <summary>The lowest possible id of an entry created at <paramref name="time"/>.</summary>
    internal static long FirstIdAt(DateTimeOffset time) =>
        Math.Clamp(time.ToUnixTimeMilliseconds(), 0, long.MaxValue >> OrderBits) << OrderBits;

    /// <summary>
    /// Creates an id for <paramref name="time"/> that is greater than <paramref name="last"/>. The low bits are random, so that
    /// nodes avoid collisions without coordinating.
    /// </summary>
    internal static long NewId(DateTimeOffset time, long last) =>
        Math.Max(last + 1, FirstIdAt(time) + Random.Shared.Next(1 << OrderBits));
}

/// <summary>
/// A page of audit entries, newest first. Pass <paramref name="Next"/> as <c>before</c> to get the next page; it is null on the
/// last page.
/// </summary>
public sealed record AuditList(IReadOnlyList<AuditEntry> Changes, string? Next);
