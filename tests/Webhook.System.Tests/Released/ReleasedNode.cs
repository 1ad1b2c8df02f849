using Webhook.Harness.Databases;

namespace Webhook.Tests.Released;

/// <summary>The node of a released version.</summary>
internal static class ReleasedNode
{
    /// <summary>Returns the path of the version's <c>Webhook.Cluster.dll</c>.</summary>
    public static async Task<string> ProgramOfAsync(string version)
    {
        var release = new ReleasedState(version);
        var folder = await BuildCache.GetAsync($"node-{version}", release.Commit, async work =>
        {
            var sources = release == ReleasedState.Previous ? release.PathOf("sources.tar.gz") : await ExportAsync(release, work);
            await ToolRun.OfAsync("tar", "-C", work, "-xzf", sources);
            return [Path.Combine(work, "src", "Webhook.Cluster")];
        });
        return Path.Combine(folder, "Webhook.Cluster.dll");
    }

    private static async Task<string> ExportAsync(ReleasedState release, string folder)
    {
        var archive = Path.Combine(folder, "sources.tar.gz");
        await ToolRun.OfAsync(
            "git", "-C", Repository.Root, "archive", $"--output={archive}", release.Commit,
            "src", "hocon", "docs", "Directory.Build.props", "Directory.Packages.props", ":!src/Webhook.Cluster/wwwroot");
        return archive;
    }
}
