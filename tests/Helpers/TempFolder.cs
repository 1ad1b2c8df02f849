using System.Collections.Concurrent;
using Microsoft.Data.Sqlite;

namespace Webhook.Tests;

/// <summary>A folder that is deleted after the test.</summary>
public sealed class TempFolder : IDisposable
{
    private static readonly ConcurrentQueue<string> StillInUse = [];

    public string Path { get; } = Directory.CreateTempSubdirectory("webhook-hosting-").FullName;

    public string File => System.IO.Path.Combine(Path, "webhook.db");

    /// <summary>Deletes the folders that were still in use. Closes all pooled connections, so no test may be running.</summary>
    public static void DeleteRemaining()
    {
        SqliteConnection.ClearAllPools();
        while (StillInUse.TryDequeue(out var path))
        {
            TryDelete(path);
        }
    }

    public void Dispose()
    {
        SqlitePools.ClearIn(Path);
        if (!TryDelete(Path))
        {
            StillInUse.Enqueue(Path);
        }
    }

    /// <summary>Windows cannot delete a file that is still open.</summary>
    private static bool TryDelete(string path)
    {
        try
        {
            Directory.Delete(path, recursive: true);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException && OperatingSystem.IsWindows())
        {
            return false;
        }
    }
}
