using System.Collections.Concurrent;
using System.Formats.Tar;
using System.IO.Compression;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Security.Cryptography;
using System.Text;
using Webhook.Harness.Databases;

namespace Webhook.Tests.Released;

/// <summary>The node of a released version, built from its <c>sources.tar.gz</c> on first use and cached for all checkouts.</summary>
internal static class ReleasedNode
{
    /// <summary>Builds only what is needed to run. Warnings of newer tools about old code are ignored.</summary>
    private const string Properties =
        "Configuration=Release;UseAppHost=false;DebugType=none;EmbedAllSources=false;GenerateDocumentationFile=false;"
        + "ProduceReferenceAssembly=false;CompressionEnabled=false;RunAnalyzers=false;NuGetAudit=false;TreatWarningsAsErrors=false";

    private const string WorkPrefix = "building-";

    private static readonly string Cache = Path.Combine(
        Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { } configured && Path.IsPathRooted(configured)
            ? configured
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache"),
        "webhook-actors", "released-nodes");

    private static readonly ConcurrentDictionary<string, Lazy<Task<string>>> Programs = new();

    /// <summary>Parallel builds would starve the tests that are running meanwhile.</summary>
    private static readonly SemaphoreSlim OneBuild = new(1);

    /// <summary>Returns the path of the version's <c>Webhook.Cluster.dll</c>.</summary>
    public static Task<string> ProgramOfAsync(string version) =>
        Programs.GetOrAdd(version, static version => new(() => FindOrBuildAsync(version))).Value;

    private static async Task<string> FindOrBuildAsync(string version)
    {
        var sources = await File.ReadAllBytesAsync(new ReleasedState(version).PathOf("sources.tar.gz"));
        var hash = SHA256.HashData([.. sources, .. Encoding.UTF8.GetBytes(Properties)]);
        var folder = Path.Combine(Cache, $"{version}-{Convert.ToHexStringLower(hash, 0, 8)}");
        if (!Directory.Exists(folder))
        {
            await OneBuild.WaitAsync();
            try
            {
                await BuildAsync(sources, folder);
            }
            finally
            {
                OneBuild.Release();
            }
        }

        return Path.Combine(folder, "Webhook.Cluster.dll");
    }

    /// <summary>Builds in a private folder and then renames the result, so <paramref name="folder"/> is complete if it exists.</summary>
    private static async Task BuildAsync(byte[] sources, string folder)
    {
        var work = Directory.CreateDirectory(Path.Combine(Cache, $"{WorkPrefix}{Guid.NewGuid():N}")).FullName;
        try
        {
            DeleteInterruptedBuilds();
            await using (var archive = new GZipStream(new MemoryStream(sources), CompressionMode.Decompress))
            {
                await TarFile.ExtractToDirectoryAsync(archive, work, overwriteFiles: false);
            }

            // The build may start the compiler server, which outlives it and would be slow with the tests' JIT settings.
            var project = Path.Combine(work, "src", "Webhook.Cluster");
            await ToolRun.OfAsync("env", "-u", "DOTNET_TieredCompilation", "-u", "DOTNET_JITMinOpts", "dotnet", "build", project, $"-p:{Properties}");
            var built = Path.Combine(project, "bin", "Release", "net10.0");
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
        foreach (var work in new DirectoryInfo(Cache).GetDirectories($"{WorkPrefix}*").Where(work => work.LastWriteTimeUtc < DateTime.UtcNow.AddDays(-1)))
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
