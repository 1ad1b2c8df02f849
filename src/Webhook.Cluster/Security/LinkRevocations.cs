using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Mapping;
using Webhook.Cluster.Repair;
using Webhook.Persistence;

namespace Webhook.Cluster.Security;

/// <summary>
/// Stores a number for each subscription that rises with each revocation of its portal links. A link contains the number at its
/// creation and works only while that number is current, so all of a subscription's links are revoked together.
/// </summary>
/// <remarks>
/// A revocation raises the number at least to the seconds since 2026. After the database has lost revocations, a plain count
/// would reach the number of a revoked link again.
/// </remarks>
public sealed class LinkRevocations(Database database, TimeProvider clock, ConfirmedChanges changes)
    : IRepeater<LinkRevocations.Revocation>
{
    /// <summary>The table has rows only for ids that have been invited or whose links have been revoked.</summary>
    public static readonly TableDefinition Definition = new(Name, engine =>
        $"subscription {engine.IdType} NOT NULL PRIMARY KEY, revoked int NOT NULL");

    private const string Name = "webhook_links";

    private static readonly DateTimeOffset Epoch = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>Reads the current number. It is never cached, because another node may have revoked the links.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<int> ReadAsync(string subscription, CancellationToken cancellationToken = default)
    {
        await database.EnsureAsync(Definition, cancellationToken);
        return await database.ReadAsync(
            connection => connection.GetTable<LinkRow>().Where(r => r.Subscription == subscription).Select(r => r.Revoked)
                .FirstOrDefaultAsync(cancellationToken),
            cancellationToken);
    }

    /// <summary>Revokes all existing links and invitations of <paramref name="subscription"/>.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task RevokeAsync(string subscription, CancellationToken cancellationToken) =>
        RaiseAsync(subscription, step: 1, (int)Math.Max(1, (clock.GetUtcNow() - Epoch).TotalSeconds), cancellationToken);

    /// <summary>Records that an id was invited, so that a revocation can tell the id from a typo.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task RecordInvitationAsync(string subscription, CancellationToken cancellationToken) =>
        RaiseAsync(subscription, step: 0, minimum: 0, cancellationToken);

    /// <summary>Whether an id that has no subscription was ever invited.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<bool> WasInvitedAsync(string subscription, CancellationToken cancellationToken)
    {
        await database.EnsureAsync(Definition, cancellationToken);
        return await database.ReadAsync(
            connection => connection.GetTable<LinkRow>().AnyAsync(r => r.Subscription == subscription, cancellationToken),
            cancellationToken);
    }

    /// <summary>Stores the same number again, so that a link that replaced the revoked ones keeps working.</summary>
    async Task IRepeater<Revocation>.RepeatAsync(IReadOnlyList<Revocation> revocations, CancellationToken cancellationToken)
    {
        foreach (var (subscription, number) in revocations)
        {
            await WriteAsync(subscription, step: 0, minimum: number, cancellationToken);
        }
    }

    private async Task RaiseAsync(string subscription, int step, int minimum, CancellationToken cancellationToken) =>
        await changes.WriteAsync<Revocation>(
            this, async () => new Revocation(subscription, await WriteAsync(subscription, step, minimum, cancellationToken)));

    /// <summary>
    /// Stores and returns the greater of <paramref name="minimum"/> and the current number plus <paramref name="step"/>.
    /// </summary>
    private async Task<int> WriteAsync(string subscription, int step, int minimum, CancellationToken cancellationToken)
    {
        await database.EnsureAsync(Definition, cancellationToken);
        var number = 0;
        await database.WriteAsync(
            async connection =>
            {
                var table = connection.GetTable<LinkRow>();
                await table.InsertOrUpdateAsync(
                    () => new LinkRow { Subscription = subscription, Revoked = minimum },
                    row => new LinkRow { Revoked = row.Revoked + step > minimum ? row.Revoked + step : minimum },
                    cancellationToken);
                number = await table.Where(r => r.Subscription == subscription).Select(r => r.Revoked)
                    .FirstAsync(cancellationToken);
            },
            cancellationToken);
        return number;
    }

    private sealed record Revocation(string Subscription, int Number);

    [Table(Name)]
    private sealed class LinkRow
    {
        [Column("subscription"), PrimaryKey, NotNull]
        public string Subscription { get; set; } = "";

        [Column("revoked")]
        public int Revoked { get; set; }
    }
}
