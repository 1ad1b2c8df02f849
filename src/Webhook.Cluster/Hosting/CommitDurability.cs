using LinqToDB.Data;
using Webhook.Cli;
using Webhook.Cluster.Hosting.Options;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

/// <summary>Finds a database server that confirms commits before they are on its disk.</summary>
internal static class CommitDurability
{
    /// <summary>Every bootstrap writes an epoch, but the first releases had none.</summary>
    private const string IsInUseQuery = """
        SELECT CASE WHEN EXISTS (SELECT 1 FROM webhook_epoch) OR EXISTS (SELECT 1 FROM journal) THEN 1 ELSE 0 END
        """;

    /// <summary>Returns the problem and its fix; null if there is none, or if the operator accepts it.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public static async Task<string?> FindProblemAsync(
        PersistenceOptions options, Func<CancellationToken, Task<string?>> findRisk, CancellationToken cancellationToken)
    {
        if (options.AllowLostCommits || await findRisk(cancellationToken) is not { } setting)
        {
            return null;
        }

        var safeValue = options.Provider == DatabaseProvider.PostgreSql ? "on" : "1";
        return $"The database server runs with {setting}, so accepted events can be lost if it crashes, unless it makes "
            + $"commits durable in another way. Change that setting to {safeValue} on the server. If commits are durable anyway, "
            + "or to accept the risk, set Webhook:Persistence:AllowLostCommits to true.";
    }

    /// <exception cref="InvalidSettingsException">The server can lose commits, and that is not allowed.</exception>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public static async Task RequireAsync(PersistenceOptions options, CancellationToken cancellationToken)
    {
        if (DatabaseEngine.Get(options.Provider).IsEmbedded)
        {
            return;
        }

        await using var database = Node.OpenReadOnly(options);
        await database.OpenAsync(cancellationToken);
        if (await FindProblemAsync(options, database.FindDurabilityRiskAsync, cancellationToken) is { } problem)
        {
            throw new InvalidSettingsException(problem);
        }
    }

    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public static async Task<bool> IsInUseAsync(Database database, CancellationToken cancellationToken) =>
        await database.ReadAsync(
            connection => connection.ExecuteAsync<int>(IsInUseQuery, cancellationToken), cancellationToken) == 1;
}
