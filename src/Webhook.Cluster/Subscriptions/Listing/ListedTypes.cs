using LinqToDB.Data;
using LinqToDB.Mapping;
using Webhook.Domain;
using Webhook.Persistence;
using Webhook.Persistence.Journal;

namespace Webhook.Cluster.Subscriptions.Listing;

/// <summary>Reads subscriptions' event types without waking them.</summary>
public sealed class ListedTypes(SubscriptionListTable table, Database database)
{
    /// <summary>Returns the types by subscription id. Leaves out rows that lag behind the journal, or lack types.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    internal async Task<Dictionary<string, TypeSelection>> ReadAsync(IReadOnlyList<string> ids, CancellationToken cancellation)
    {
        if (ids.Count == 0)
        {
            return [];
        }

        var parameters = ids.Select((id, i) => new DataParameter($"id{i}", id)).ToArray();
        var query = JournalRecord.ByKey($"""
            SELECT s.id, s.event_types FROM {SubscriptionListTable.Name} s
            WHERE s.id IN ({string.Join(", ", parameters.Select(parameter => $"@{parameter.Name}"))})
                AND s.details_sequence = {LastRecordSql.Select(database.Engine, "j.sequence_number", "s.id")}
            """);
        var rows = await table.ReadAsync(
            connection => connection.QueryToListAsync<Row>(query, cancellation, parameters), cancellation);
        return rows.ToDictionary(row => row.Id, row => new TypeSelection(EventTypeList.Parse(row.EventTypes)));
    }

    private sealed class Row
    {
        [Column("id")]
        public string Id { get; set; } = "";

        [Column("event_types")]
        public string? EventTypes { get; set; }
    }
}
