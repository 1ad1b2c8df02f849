using System.Collections.Concurrent;
using Webhook.Harness.Databases;

namespace Webhook.Tests;

/// <summary>Libraries for Node.js that tests use.</summary>
internal static class NpmPackages
{
    /// <summary>By folder: several test classes need the same at the same time.</summary>
    private static readonly ConcurrentDictionary<string, Lazy<Task>> Installations = new();

    /// <summary>Installs what the lock file in <paramref name="folder"/> names, unless that was done since it changed.</summary>
    public static Task InstallAsync(string folder) => Installations.GetOrAdd(folder, f => new Lazy<Task>(() => InstallOnceAsync(f))).Value;

    private static async Task InstallOnceAsync(string folder)
    {
        if (File.GetLastWriteTimeUtc(Path.Combine(folder, "node_modules", ".package-lock.json"))
            < File.GetLastWriteTimeUtc(Path.Combine(folder, "package-lock.json")))
        {
            await ToolRun.OfAsync("npm", "ci", "--prefix", folder, "--ignore-scripts", "--no-audit", "--no-fund");
        }
    }
}
