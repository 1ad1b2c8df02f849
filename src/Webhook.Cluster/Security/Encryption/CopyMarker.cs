using LinqToDB.Data;
using Webhook.Persistence;
using static Webhook.Cluster.Security.Encryption.DatabaseKeyRepository;

namespace Webhook.Cluster.Security.Encryption;

/// <summary>
/// Keeps nodes out of the target of <c>database copy</c>. The marker stands in for the encryption keys until the copy is
/// verified. No node therefore creates a key of its own.
/// </summary>
/// <remarks>Uses plain SQL: on a busy machine, compiling a LINQ query can exceed the idle transaction timeout.</remarks>
internal sealed class CopyMarker(Database database)
{
    public const string Prefix = "unfinished-copy";

    private const string IsMarker = $"name = '{Prefix}'";

    /// <summary>Differs for each run, so that a run cannot write after another has taken over.</summary>
    private readonly string _text = $"{Prefix} {Guid.NewGuid():N}";

    private DataParameter Text => new("text", _text);

    /// <summary>Takes over an earlier run's marker, or marks an empty database. Returns false if neither is possible.</summary>
    public async Task<bool> TrySetAsync(bool isEmpty, CancellationToken cancellation)
    {
        var isSet = false;
        // This runs under the schema lock, which a starting node needs to create the first key.
        var table = new TableDefinition(Name, ColumnsFor, async (connection, _, token) =>
        {
            var wasMarked = await connection.ExecuteAsync($"UPDATE {Name} SET xml = @text WHERE {IsMarker}", token, Text) == 1;
            var keys = await connection.ExecuteAsync<long>($"SELECT COUNT(*) FROM {Name} WHERE NOT ({IsMarker})", token);
            isSet = (wasMarked || isEmpty) && keys == 0;
            if (isSet && !wasMarked)
            {
                await InsertAsync(connection, new KeyRecord { Name = Prefix, Xml = _text }, token);
            }
        });
        await DatabaseSchema.RetryAsync(database, () => database.EnsureAsync(table, cancellation), cancellation);
        return isSet;
    }

    /// <summary>Locks the marker until the connection's transaction ends. Throws unless the marker is still this run's.</summary>
    public async Task HoldAsync(DataConnection connection, CancellationToken cancellation)
    {
        var update = $"UPDATE {Name} SET added_at = added_at + 1 WHERE {IsMarker} AND xml = @text";
        if (await connection.ExecuteAsync(update, cancellation, Text) != 1)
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
                await InsertAsync(connection, key, cancellation);
            }

            await connection.ExecuteAsync($"DELETE FROM {Name} WHERE {IsMarker}", cancellation);
        },
        cancellation);

    private static Task<int> InsertAsync(DataConnection connection, KeyRecord key, CancellationToken cancellation)
    {
        var (row, values) = SqlRows.Build([[key.Name, key.Xml, key.AddedAt]]);
        return connection.ExecuteAsync($"INSERT INTO {Name} (name, xml, added_at) VALUES {row}", cancellation, values);
    }
}

/// <summary>The key ring has a <see cref="CopyMarker"/>.</summary>
internal sealed class UnfinishedCopyException()
    : IOException("This database is an unfinished copy. Wait for \"database copy\", or run it again if it was interrupted.");
