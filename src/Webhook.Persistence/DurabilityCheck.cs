using LinqToDB.Data;

namespace Webhook.Persistence;

/// <summary>Detects server settings that let a crash lose committed data and that a session cannot override.</summary>
public static class DurabilityCheck
{
    /// <summary>Returns the unsafe setting as <c>name=value</c>, or null if there is none.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public static async Task<string?> FindRiskAsync(Database database, CancellationToken cancellationToken)
    {
        var query = database.Provider switch
        {
            DatabaseProvider.PostgreSql => "SELECT 'fsync=off' WHERE current_setting('fsync') = 'off'",
            DatabaseProvider.MySql => """
                SELECT CONCAT('innodb_flush_log_at_trx_commit=', @@GLOBAL.innodb_flush_log_at_trx_commit) FROM DUAL
                WHERE @@GLOBAL.innodb_flush_log_at_trx_commit <> 1
                """,
            _ => null,
        };
        return query is null
            ? null
            : await database
                .ReadAsync(connection => connection.ExecuteAsync<string?>(query, cancellationToken), cancellationToken);
    }
}
