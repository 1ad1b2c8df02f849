using System.Collections;
using System.Reflection;
using Microsoft.Data.Sqlite;

namespace Webhook.Tests;

/// <summary>
/// The driver keeps a pool's files open for minutes, so hundreds of test databases would exhaust the file descriptors.
/// </summary>
internal static class SqlitePools
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    private static readonly Type FactoryType =
        typeof(SqliteConnection).Assembly.GetType("Microsoft.Data.Sqlite.SqliteConnectionFactory", throwOnError: true)!;

    private static readonly object Factory = FactoryType.GetField("Instance")!.GetValue(null)!;

    /// <summary>Closes the pools of a folder's databases. Unlike <c>ClearAllPools</c>, this disturbs no other test.</summary>
    public static void ClearIn(string folder)
    {
        var folderName = Path.GetFileName(folder);
        var connectionStrings = ReadConnectionStrings().Where(text => text.Contains(folderName, StringComparison.Ordinal));
        foreach (var connectionString in connectionStrings)
        {
            using var connection = new SqliteConnection(connectionString);
            SqliteConnection.ClearPool(connection);
        }
    }

    /// <summary>Counts the idle and the busy connections in the pool of an open connection.</summary>
    public static int CountConnections(SqliteConnection open)
    {
        return ((ICollection)Read(Read(Read(open, "_innerConnection"), "_pool"), "_connections")).Count;

        static object Read(object owner, string field) => owner.GetType().GetField(field, Private)!.GetValue(owner)!;
    }

    /// <summary>Each spelling of a connection string has its own pool, and no public API lists them.</summary>
    private static List<string> ReadConnectionStrings()
    {
        var poolsLock = (ReaderWriterLockSlim)FactoryType.GetField("_lock", Private)!.GetValue(Factory)!;
        poolsLock.EnterReadLock();
        try
        {
            var pools = (IDictionary)FactoryType.GetField("_poolGroups", Private)!.GetValue(Factory)!;
            return [.. pools.Keys.Cast<string>()];
        }
        finally
        {
            poolsLock.ExitReadLock();
        }
    }
}
