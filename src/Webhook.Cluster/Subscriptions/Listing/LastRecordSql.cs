using Webhook.Cluster.Actors;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions.Listing;

/// <summary>Builds a subquery that reads only a listed subscription's last journal record, on every database.</summary>
/// <remarks>
/// With <c>MAX</c> or a correlated range, MySQL and MariaDB read all of the subscription's records. So does MySQL unless both key
/// columns are sorted.
/// </remarks>
internal static class LastRecordSql
{
    /// <param name="engine">The SQL dialect.</param>
    /// <param name="value">The expression to select, in which the record is <c>j</c>.</param>
    /// <param name="idColumn">The outer statement's subscription id.</param>
    public static string Select(DatabaseEngine engine, string value, string idColumn)
    {
        var persistenceId = engine.WithoutIdCollation($"CONCAT('{SubscriptionActor.PersistenceIdOf("")}', {idColumn})");
        return $"(SELECT {value} FROM journal j WHERE j.persistence_id = {persistenceId} "
            + "ORDER BY j.persistence_id DESC, j.sequence_number DESC LIMIT 1)";
    }
}
