using System.Collections.Concurrent;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Security.Cryptography;
using System.Text;
using Webhook.Harness.Databases;

namespace Webhook.Tests.Released;

/// <summary>Builds programs of released versions on first use, and keeps them for all checkouts.</summary>
internal static class BuildCache
{
    /// <summary>
    /// Builds only what is needed to run. Warnings of newer tools about old code are ignored, and a newer .NET may run it.
    /// </summary>
    private const string Properties =
        "Configuration=Release;UseAppHost=false;DebugType=none;EmbedAllSources=false;GenerateDocumentationFile=false;"
        + "ProduceReferenceAssembly=false;CompressionEnabled=false;RunAnalyzers=false;NuGetAudit=false;"
        + "TreatWarningsAsErrors=false;RollForward=Major";

    private const string WorkPrefix = "building-";

    private static readonly string Cache = Path.Combine(
        Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { } configured && Path.IsPathRooted(configured)
            ? configured
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache"),
        "webhook-actors", "released");

    private static readonly ConcurrentDictionary<string, Lazy<Task<string>>> Builds = new();

    /// <summary>Parallel builds would starve the tests that are running meanwhile.</summary>
    private static readonly SemaphoreSlim OneBuild = new(1);

    /// <summary>Returns the folder that has the program.</summary>
    /// <param name="name">The start of the folder's name.</param>
    /// <param name="sources">Text that changes whenever the sources do.</param>
    /// <param name="prepare">Gets an empty folder, and returns the arguments for <c>dotnet build</c>.</param>
    public static Task<string> GetAsync(string name, string sources, Func<string, Task<string[]>> prepare) =>
        Builds.GetOrAdd(name, _ => new(() => FindOrBuildAsync(name, sources, prepare))).Value;

    private static async Task<string> FindOrBuildAsync(string name, string sources, Func<string, Task<string[]>> prepare)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(sources + Properties));
        var folder = Path.Combine(Cache, $"{name}-{Convert.ToHexStringLower(hash, 0, 8)}");
        if (!Directory.Exists(folder))
        {
            await OneBuild.WaitAsync();
            try
            {
                await BuildAsync(prepare, folder);
            }
            finally
            {
                OneBuild.Release();
            }
        }

        return folder;
    }

    /// <summary>Builds in a private folder and renames it, so <paramref name="folder"/> is complete if it exists.</summary>
    private static async Task BuildAsync(Func<string, Task<string[]>> prepare, string folder)
    {
        var work = Directory.CreateDirectory(Path.Combine(Cache, $"{WorkPrefix}{Guid.NewGuid():N}")).FullName;
        try
        {
            DeleteInterruptedBuilds();
            var built = Path.Combine(work, "built");
            // The build may start the compiler server, which outlives it and would be slow with the tests' JIT settings.
            var output = await ToolRun.OfAsync(
            [
                "env", "-u", "DOTNET_TieredCompilation", "-u", "DOTNET_JITMinOpts", "DOTNET_CLI_UI_LANGUAGE=en",
                "dotnet", "build", .. await prepare(work), "--output", built, $"-p:{Properties}",
            ]);
            // After SIGTERM, an unfinished build can exit with 0.
            Assert.Contains("Build succeeded", output, StringComparison.Ordinal);
            UseCompiledLibraries(built);
            Directory.Move(built, folder);
        }
        catch (IOException) when (Directory.Exists(folder))
        {
            // Another test run finished the same build first.
        }
        finally
        {
            Directory.Delete(work, recursive: true);
        }
    }

    private static void DeleteInterruptedBuilds()
    {
        var builds = new DirectoryInfo(Cache).GetDirectories($"{WorkPrefix}*");
        foreach (var work in builds.Where(work => work.LastWriteTimeUtc < DateTime.UtcNow.AddDays(-1)))
        {
            try
            {
                work.Delete(recursive: true);
            }
            catch (IOException)
            {
                // Another test run is deleting the same folder.
            }
        }
    }

    /// <summary>Replaces each library with the tests' precompiled copy, if that was compiled from the same build.</summary>
    private static void UseCompiledLibraries(string folder)
    {
        foreach (var file in Directory.GetFiles(folder, "*.dll"))
        {
            var ours = Path.Combine(AppContext.BaseDirectory, Path.GetFileName(file));
            if (File.Exists(ours) && ModuleIdOf(ours) == ModuleIdOf(file))
            {
                File.Copy(ours, file, overwrite: true);
            }
        }

        static Guid ModuleIdOf(string file)
        {
            using var image = new PEReader(File.OpenRead(file));
            var metadata = image.GetMetadataReader();
            return metadata.GetGuid(metadata.GetModuleDefinition().Mvid);
        }
    }
}
