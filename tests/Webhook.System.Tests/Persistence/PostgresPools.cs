using Npgsql;

namespace Webhook.Tests.Persistence;

/// <summary>Npgsql's pools belong to the process, so clearing them all affects the tests that run concurrently.</summary>
internal static class PostgresPools
{
    private static readonly HashSet<Lease> Leases = [];

    /// <summary>Frees the shared server's connections, unless a test has called <see cref="Keep"/>.</summary>
    public static void ClearUnlessKept()
    {
        lock (Leases)
        {
            if (Leases.Count == 0)
            {
                NpgsqlConnection.ClearAllPools();
            }
        }
    }

    /// <summary>Keeps pooled connections open until disposed, for a test that must get the same connection again.</summary>
    public static IDisposable Keep()
    {
        lock (Leases)
        {
            var lease = new Lease();
            Leases.Add(lease);
            return lease;
        }
    }

    private sealed class Lease : IDisposable
    {
        public void Dispose()
        {
            lock (Leases)
            {
                Leases.Remove(this);
            }
        }
    }
}
