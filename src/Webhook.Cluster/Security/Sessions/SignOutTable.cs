using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Mapping;
using Webhook.Persistence;

namespace Webhook.Cluster.Security;

/// <summary>Stores sign-outs for all nodes. Every method throws a database fault if the database is unavailable.</summary>
internal sealed class SignOutTable(Database database)
{
    public static readonly TableDefinition Definition = new(Name, engine =>
        $"id {engine.IdType} NOT NULL PRIMARY KEY, staff int NOT NULL, expires_at bigint NOT NULL");

    private const string Name = "webhook_sign_outs";

    /// <summary>Stores <paramref name="signOut"/>, and deletes the expired sign-outs. Repeating this is harmless.</summary>
    public async Task WriteAsync(SignedOutSession signOut, DateTimeOffset now, CancellationToken cancellation)
    {
        var (id, staff, expiresAt) = (signOut.Id, signOut.IsStaff ? 1 : 0, signOut.ExpiresAt.UtcTicks);
        await database.EnsureAsync(Definition, cancellation);
        await database.WriteAsync(
            async connection =>
            {
                var table = connection.GetTable<SignOutRow>();
                await table.DeleteAsync(row => row.ExpiresAt <= now.UtcTicks, cancellation);
                await table.InsertOrUpdateAsync(
                    () => new SignOutRow { Id = id, Staff = staff, ExpiresAt = expiresAt },
                    row => new SignOutRow { ExpiresAt = row.ExpiresAt > expiresAt ? row.ExpiresAt : expiresAt },
                    cancellation);
            },
            cancellation);
    }

    public async Task<bool> ContainsAsync(string id, CancellationToken cancellation)
    {
        await database.EnsureAsync(Definition, cancellation);
        return await database.ReadAsync(
            connection => connection.GetTable<SignOutRow>().AnyAsync(row => row.Id == id, cancellation), cancellation);
    }

    public async Task<List<SignedOutSession>> ListStaffAsync(DateTimeOffset now, CancellationToken cancellation)
    {
        await database.EnsureAsync(Definition, cancellation);
        var rows = await database.ReadAsync(
            connection => connection.GetTable<SignOutRow>()
                .Where(row => row.Staff == 1 && row.ExpiresAt > now.UtcTicks).ToListAsync(cancellation),
            cancellation);
        return rows.ConvertAll(
            row => new SignedOutSession(row.Id, IsStaff: true, new DateTimeOffset(row.ExpiresAt, TimeSpan.Zero)));
    }

    [Table(Name)]
    private sealed class SignOutRow
    {
        [Column("id"), PrimaryKey, NotNull]
        public string Id { get; set; } = "";

        [Column("staff")]
        public int Staff { get; set; }

        /// <summary>UTC ticks.</summary>
        [Column("expires_at")]
        public long ExpiresAt { get; set; }
    }
}

/// <summary>A sign-out. By <paramref name="ExpiresAt"/>, every cookie with this session id has expired.</summary>
internal sealed record SignedOutSession(string Id, bool IsStaff, DateTimeOffset ExpiresAt);
