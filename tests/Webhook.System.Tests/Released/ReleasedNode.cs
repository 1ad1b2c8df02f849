using Webhook.Harness.Databases;

namespace Webhook.Tests.Released;

/// <summary>The node of the previous release.</summary>
internal static class ReleasedNode
{
    /// <summary>Returns the path of the release's <c>Webhook.Cluster.dll</c>.</summary>
    public static async Task<string> GetProgramAsync()
    {
        var release = ReleasedState.Previous;
        var folder = await BuildCache.GetAsync($"node-{release.Version}", release.Commit, async work =>
        {
            await ToolRun.OfAsync("tar", "-C", work, "-xzf", release.PathOf("sources.tar.gz"));
            return [Path.Combine(work, "src", "Webhook.Cluster")];
        });
        return Path.Combine(folder, "Webhook.Cluster.dll");
    }
}
