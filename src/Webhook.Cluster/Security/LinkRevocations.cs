using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Mapping;
using Microsoft.Extensions.Caching.Memory;
using Webhook.Persistence;

namespace Webhook.Cluster.Security;

/// <summary>
/// Counts how many times each subscription's portal links have been revoked. A link contains the count at its creation and stops
/// working when the count increases, so all of a subscription's links are revoked together. Unlike timestamps, counts don't need
/// synchronized clocks.
/// </summary>
/// <param name="database">The journal's database, which all nodes share.</param>
/// <param name="clock">Determines when a cached count is refreshed.</param>
public sealed class LinkRevocations(Database database, TimeProvider clock) : IDisposable
{
    /// <summary>The table has rows only for ids that have been invited or whose links have been revoked.</summary>
    public static readonly TableDefinition Definition = new(Name, engine =>
        $"subscription {engine.IdType} NOT NULL PRIMARY KEY, revoked int NOT NULL");

    private const string Name = "webhook_links";

    /// <summary>The longest time until a revocation takes effect on every node.</summary>
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a cached count is used while the database is unavailable. Open portal pages keep working for this long.
    /// </summary>
    private static readonly TimeSpan CacheLifetime = TimeSpan.FromMinutes(10);

    private readonly MemoryCache _cache = new(new MemoryCacheOptions());

    /// <summary>
    /// Returns the revocation count of <paramref name="subscription"/>, cached briefly. Falls back to the cached count while the
    /// database is unavailable.
    /// </summary>
    /// <param name="subscription">The subscription's id.</param>
    /// <param name="known">A count that was read before, possibly by another node. A lower cached count is stale.</param>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable and no count is cached.</exception>
    public async Task<int> CountAsync(string subscription, int known = 0)
    {
        var cached = _cache.Get<CachedCount>(subscription);
        if (cached is not null && cached.Count >= known && clock.GetElapsedTime(cached.At) < RefreshInterval)
        {
            return cached.Count;
        }

        try
        {
            return await ReadAsync(subscription);
        }
        catch (Exception e) when (cached is not null && Database.IsFault(e))
        {
            return cached.Count;
        }
    }

    /// <summary>Reads the current revocation count from the database.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<int> ReadAsync(string subscription)
    {
        await database.EnsureAsync(Definition);
        var at = clock.GetTimestamp();
        var count = await database
            .ReadAsync(connection =>
                connection.GetTable<LinkRow>().Where(r => r.Subscription == subscription).Select(r => r.Revoked)
                    .FirstOrDefaultAsync());
        _cache.Set(subscription, new CachedCount(count, at), CacheLifetime);
        return count;
    }

    /// <summary>Revokes all existing links and invitations of <paramref name="subscription"/>.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task RevokeAsync(string subscription, CancellationToken cancellationToken) =>
        AddAsync(subscription, 1, cancellationToken);

    /// <summary>Records that an id was invited, so that a revocation can tell the id from a typo.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task RecordInvitationAsync(string subscription, CancellationToken cancellationToken) =>
        AddAsync(subscription, 0, cancellationToken);

    /// <summary>Whether an id that has no subscription was ever invited.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<bool> WasInvitedAsync(string subscription, CancellationToken cancellationToken)
    {
        await database.EnsureAsync(Definition, cancellationToken);
        return await database.ReadAsync(
            connection => connection.GetTable<LinkRow>().AnyAsync(r => r.Subscription == subscription, cancellationToken),
            cancellationToken);
    }

    /// <inheritdoc />
    public void Dispose() => _cache.Dispose();

    private async Task AddAsync(string subscription, int revocations, CancellationToken cancellationToken)
    {
        await database.EnsureAsync(Definition, cancellationToken);
        await database
            .WriteAsync(
                connection =>
                    connection.GetTable<LinkRow>()
                        .InsertOrUpdateAsync(
                            () => new LinkRow { Subscription = subscription, Revoked = revocations },
                            row => new LinkRow { Revoked = row.Revoked + revocations },
                            cancellationToken),
                cancellationToken);
        _cache.Remove(subscription);
    }

    private sealed record CachedCount(int Count, long At);

    [Table(Name)]
    private sealed class LinkRow
    {
        [Column("subscription"), PrimaryKey, NotNull]
        public string Subscription { get; set; } = "";

        [Column("revoked")]
        public int Revoked { get; set; }
    }
}
