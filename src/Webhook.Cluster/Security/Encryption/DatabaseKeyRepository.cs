using System.Collections.Concurrent;
using System.Xml.Linq;
using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using LinqToDB.Mapping;
using Webhook.Persistence;

namespace Webhook.Cluster.Security.Encryption;

/// <summary>Stores the key ring in the database, so that all nodes share it. Keys are never deleted.</summary>
/// <param name="database">The journal's database.</param>
/// <param name="newKey">Given the stored keys, returns a key to add, with its name; null if none is needed.</param>
internal sealed class DatabaseKeyRepository(Database database, Func<IReadOnlyList<string>, (string Name, XElement Key)?> newKey)
    : IKeyStore
{
    public const string Name = "webhook_keys";

    /// <summary>
    /// Creates the table without a key. Only a node can create the first key, because it has the protecting certificate.
    /// </summary>
    internal static readonly TableDefinition Table = new(Name, ColumnsFor);

    /// <summary>
    /// Creates the table and, if it has no active key, a new key. Both happen under the schema lock. Otherwise, nodes that start
    /// together would each create a key and not see the others' keys for up to a day.
    /// </summary>
    private readonly TableDefinition _definition = new(Name, ColumnsFor, async (connection, _, cancellation) =>
    {
        var keys = await connection.GetTable<KeyRecord>().Select(r => r.Xml).ToListAsync(cancellation);
        if (newKey(keys) is var (name, key))
        {
            await connection.InsertAsync(KeyRecord.Create(name, key), token: cancellation);
        }
    });

    /// <summary>Every key that this node has read or stored, by name.</summary>
    private readonly ConcurrentDictionary<string, KeyRecord> _known = new(StringComparer.Ordinal);

    /// <summary>
    /// Reads all keys, and restores any that the database has lost (after a failover to a lagging standby, for example), since
    /// secrets may have been encrypted with them.
    /// </summary>
    public IReadOnlyList<string> ReadAll()
    {
        using var connection = Connect();
        // Without a transaction, a MySQL connection pooler may route the read to a lagging replica.
        using var transaction = connection.BeginTransaction();
        var stored = connection.GetTable<KeyRecord>().ToList();
        foreach (var lost in _known.Values.ExceptBy(stored.Select(r => r.Name), r => r.Name, StringComparer.Ordinal))
        {
            connection.InsertOrReplace(lost);
            stored.Add(lost);
        }

        transaction.Commit();
        stored.ForEach(r => _known[r.Name] = r);
        return stored.ConvertAll(r => r.Xml);
    }

    /// <inheritdoc />
    public void Add(string name, XElement key)
    {
        using var connection = Connect();
        var record = KeyRecord.Create(name, key);
        using var transaction = connection.BeginTransaction();
        connection.Insert(record);
        transaction.Commit();
        _known[name] = record;
    }

    /// <inheritdoc />
    public int Replace(Func<string, XElement?> replace)
    {
        // Cryptography comes first, because on a busy machine it could exceed the idle transaction timeout.
        ReadAll();
        var replaced = _known.Values
            .Select(old => replace(old.Xml) is { } key ? KeyRecord.Create(old.Name, key) : null).OfType<KeyRecord>().ToList();
        using var connection = Connect();
        using var transaction = connection.BeginTransaction();
        foreach (var record in replaced)
        {
            connection.Execute(
                $"UPDATE {Name} SET xml = @xml WHERE name = @name",
                new DataParameter("xml", record.Xml), new DataParameter("name", record.Name));
        }

        transaction.Commit();
        replaced.ForEach(record => _known[record.Name] = record);
        return replaced.Count;
    }

    private DataConnection Connect()
    {
        // Data Protection calls this synchronously. Task.Run avoids a deadlock on Blazor's synchronization context.
        Task.Run(() => database.EnsureAsync(_definition)).GetAwaiter().GetResult();
        return Task.Run(() => database.OpenAsync()).GetAwaiter().GetResult();
    }

    internal static string ColumnsFor(DatabaseEngine engine) =>
        $"name varchar(200) NOT NULL PRIMARY KEY, xml {engine.LongTextType} NOT NULL, added_at bigint NOT NULL";

    [Table(DatabaseKeyRepository.Name)]
    internal sealed class KeyRecord
    {
        /// <summary>The key's name. It contains the key id, so each key is stored only once.</summary>
        [Column("name"), PrimaryKey, NotNull]
        public string Name { get; set; } = "";

        [Column("xml"), NotNull]
        public string Xml { get; set; } = "";

        /// <summary>Unix milliseconds. Informational only.</summary>
        [Column("added_at")]
        public long AddedAt { get; set; }

        public static KeyRecord Create(string name, XElement key) =>
            new()
            {
                Name = name,
                Xml = key.ToString(SaveOptions.DisableFormatting),
                AddedAt = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
            };
    }
}
