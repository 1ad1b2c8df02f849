using Microsoft.Extensions.Logging;

namespace Webhook.Outbox;

/// <summary>
/// Keeps the outbox's tables from the roles behind Supabase's and PostgREST's public API. Anyone with such a role could read
/// learners' results, and insert rows that the cluster would sign and deliver.
/// </summary>
internal sealed class PublicAccess(OutboxDatabase database)
{
    /// <summary>Revokes the rights of <c>anon</c> if permitted. A service may need those of <c>authenticated</c>.</summary>
    /// <exception cref="OutboxSetupException">One of the roles still has access.</exception>
    public async Task CloseAsync(ILogger logger, CancellationToken cancellation)
    {
        var grants = await ReadAsync(cancellation).ConfigureAwait(false);
        if (grants.FindAll(grant => grant is { Role: "anon", IsRevocable: true }) is { Count: > 0 } revocable)
        {
            await database.WriteAsync(_ => $"REVOKE ALL ON {Tables(revocable)} FROM anon", [], cancellation)
                .ConfigureAwait(false);
            grants = await ReadAsync(cancellation).ConfigureAwait(false);
            if (!grants.Exists(grant => grant.Role == "anon"))
            {
                OutboxLog.AnonRevoked(logger, database.Name);
            }
        }

        if (grants.Count > 0)
        {
            throw new OutboxSetupException($"No events are sent, because {Describe(grants)}");
        }
    }

    /// <summary>Returns why <see cref="CloseAsync"/> would throw, or null. Changes nothing.</summary>
    public async Task<string?> PredictRefusalAsync(CancellationToken cancellation)
    {
        var grants = await ReadAsync(cancellation).ConfigureAwait(false);
        return grants.TrueForAll(grant => grant is { Role: "anon", IsRevocable: true, IsPublic: false, IsInherited: false })
            ? null
            : $"This version would send no events, because {Describe(grants)}";
    }

    private static string Describe(List<Grant> grants)
    {
        var roles = grants.Select(grant => grant.Role).Distinct().ToList();
        var grantees = grants.Exists(grant => grant.IsPublic) ? roles.Append("PUBLIC") : roles;
        var secure = grants.Select(grant => $"ALTER TABLE {grant.Table} ENABLE ROW LEVEL SECURITY;").Distinct();
        return $"users of a public API could read or forge them as {string.Join(" or ", roles)}. "
            + "First check the waiting rows of lesson_outbox for forgeries. Then run this as the tables' owner: "
            + $"REVOKE ALL ON {Tables(grants)} FROM {string.Join(", ", grantees)}; If your service needs those rights, or "
            + $"they are inherited, add policies for your service and the relay instead, and run: {string.Join(' ', secure)}";
    }

    private static string Tables(List<Grant> grants) => string.Join(", ", grants.Select(grant => grant.Table).Distinct());

    private async Task<List<Grant>> ReadAsync(CancellationToken cancellation)
    {
        // Spares the other databases a query with each renewal of the lease.
        if (database.Dialect is { } dialect && dialect != SqlDialect.PostgreSql)
        {
            return [];
        }

        return await database.ReadAsync(
            sql => sql.FindPublicGrants, [],
            row => new Grant(row.GetString(0), row.GetString(1), row.GetBoolean(2), row.GetBoolean(3), row.GetBoolean(4)),
            cancellation).ConfigureAwait(false);
    }

    private sealed record Grant(string Table, string Role, bool IsRevocable, bool IsPublic, bool IsInherited);
}
