using LinqToDB;
using LinqToDB.Async;

namespace Webhook.Cluster.Subscriptions.Listing;

/// <summary>Reads what the pages need to label and group subscriptions, without waking them.</summary>
internal sealed class ListedNames(SubscriptionListTable table)
{
    private const int IdsPerQuery = 500;

    /// <summary>Returns the current names by subscription id. Subscriptions without a name are left out.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<Dictionary<string, string>> ReadAsync(IEnumerable<string> ids, CancellationToken cancellation)
    {
        var names = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var chunk in ids.Distinct(StringComparer.Ordinal).Chunk(IdsPerQuery))
        {
            var rows = await table.ReadAsync(
                connection => connection.GetTable<SubscriptionListRecord>()
                    .Where(r => Enumerable.Contains(chunk, r.Id) && r.Name != null && r.DetailsSequence == r.SequenceNumber)
                    .Select(r => new { r.Id, r.Name }).ToListAsync(cancellation),
                cancellation);
            foreach (var row in rows)
            {
                names[row.Id] = row.Name!;
            }
        }

        return names;
    }

    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task<SettingsInUse> FindSettingsInUseAsync(CancellationToken cancellation) => table.ReadAsync(
        async connection =>
        {
            var rows = connection.GetTable<SubscriptionListRecord>();
            return new SettingsInUse(
                await rows.AnyAsync(r => r.Customer != null, cancellation),
                await rows.AnyAsync(r => r.Name != null, cancellation),
                await rows.AnyAsync(r => r.EventTypes != null, cancellation));
        },
        cancellation);
}

/// <summary>The optional settings that at least one subscription has. Pages offer filters only for these.</summary>
internal readonly record struct SettingsInUse(bool Customer, bool Name, bool EventTypes)
{
    /// <summary>What a search of the list looks at.</summary>
    public string SearchedFields => Customer || Name ? "name, ID, customer or host" : "ID or host";
}
