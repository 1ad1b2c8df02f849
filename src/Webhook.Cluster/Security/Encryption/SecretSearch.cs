using LinqToDB.Data;
using Webhook.Persistence;

namespace Webhook.Cluster.Security.Encryption;

/// <summary>
/// Tells a first start from a lost key folder, by searching a SQLite database for customers' encrypted secrets. A database
/// without any is read in full, so search only if there are no keys.
/// </summary>
internal static class SecretSearch
{
    /// <summary>How a serialized secret starts in every released version. <c>CfDJ8</c> is Data Protection's header.</summary>
    private const string Marker = """CAST('{"sealed":"CfDJ8' AS BLOB)""";

    private const string Query = $"""
        SELECT 1 FROM snapshot WHERE instr(snapshot, {Marker})
        UNION ALL SELECT 1 FROM journal WHERE instr(message, {Marker})
        LIMIT 1
        """;

    private const string TableCount = "SELECT COUNT(*) FROM sqlite_master WHERE name IN ('journal', 'snapshot')";

    /// <exception cref="System.Data.Common.DbException">The database cannot be read.</exception>
    public static bool HasAny(Database database)
    {
        using var connection = database.Connect();
        return connection.Execute<int>(TableCount) == 2 && connection.Query<int>(Query).Any();
    }

    /// <summary>For a verification, which has checked that the tables exist.</summary>
    public static async Task<bool> HasAnyAsync(ReadOnlyDatabase database, CancellationToken cancellation)
    {
        try
        {
            return await database.QueryAsync(Query, [], _ => true, cancellation).AnyAsync(cancellation);
        }
        catch (Exception e) when (ReadOnlyDatabase.IsCorruption(e))
        {
            // The verification must go on, and names the subscriptions whose records or keys are affected.
            return false;
        }
    }
}
