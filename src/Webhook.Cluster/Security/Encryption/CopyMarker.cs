using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using Webhook.Persistence;
using static Webhook.Cluster.Security.Encryption.DatabaseKeyRepository;

namespace Webhook.Cluster.Security.Encryption;

/// <summary>
/// Keeps nodes out of the target of <c>database copy</c>. The marker stands in for the encryption keys until the copy is
/// verified. To version 0.9 it is an unreadable key, so those nodes stay out too, and no node creates a key of its own.
/// </summary>
internal sealed class CopyMarker(Database database)
{
    public const string Prefix = "unfinished-copy";

    /// <summary>Differs for each run, so that a run cannot write after another has taken over.</summary>
    private readonly string _text = $"{Prefix} {Guid.NewGuid():N}";

    /// <summary>Takes over an earlier run's marker, or marks an empty database. Returns false if neither is possible.</summary>
    public async Task<bool> TrySetAsync(bool isEmpty, CancellationToken cancellation)
    {
        var isSet = false;
        // This runs under the schema lock, which a starting node needs to create the first key.
        var table = new TableDefinition(Name, ColumnsFor, async (connection, _, token) =>
        {
            var keys = connection.GetTable<KeyRecord>();
            var wasMarked = await keys.Where(r => r.Name == Prefix).Set(r => r.Xml, _text).UpdateAsync(token) == 1;
            isSet = (wasMarked || isEmpty) && !await keys.AnyAsync(r => r.Name != Prefix, token);
            if (isSet && !wasMarked)
            {
                await connection.InsertAsync(new KeyRecord { Name = Prefix, Xml = _text }, token: token);
            }
        });
        await DatabaseSchema.RetryAsync(database, () => database.EnsureAsync(table, cancellation), cancellation);
        return isSet;
    }

    /// <summary>Locks the marker until the connection's transaction ends. Throws unless the marker is still this run's.</summary>
    public async Task HoldAsync(DataConnection connection, CancellationToken cancellation)
    {
        if (await Own(connection).Set(r => r.AddedAt, r => r.AddedAt + 1).UpdateAsync(cancellation) != 1)
        {
            throw new InvalidDataException("Another \"database copy\" has taken over the target. Wait for its result.");
        }
    }

    public Task ReplaceWithKeysAsync(IEnumerable<KeyRecord> keys, CancellationToken cancellation) => database.WriteAsync(
        async connection =>
        {
            await HoldAsync(connection, cancellation);
            foreach (var key in keys)
            {
                await connection.InsertAsync(key, token: cancellation);
            }

            await Own(connection).DeleteAsync(cancellation);
        },
        cancellation);

    private IQueryable<KeyRecord> Own(DataConnection connection) =>
        connection.GetTable<KeyRecord>().Where(r => r.Name == Prefix && r.Xml == _text);
}

/// <summary>The key ring has a <see cref="CopyMarker"/>.</summary>
internal sealed class UnfinishedCopyException()
    : IOException("This database is an unfinished copy. Wait for \"database copy\", or run it again if it was interrupted.");
