using System.Formats.Tar;
using System.IO.Compression;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using Webhook.Harness.Databases;

namespace Webhook.Tests.Released;

/// <summary>The nodes of released versions, built from the sources that lie beside their data.</summary>
internal static class ReleasedNode
{
    private static readonly Lazy<Task> Built = new(BuildAsync);

    /// <summary>The program of a version. All are built at once, when the first is asked for, and stay in the folder artifacts, which git ignores.</summary>
    public static async Task<string> ProgramOfAsync(string version)
    {
        await Built.Value;
        return Path.Combine(FolderOf(version), "Webhook.Cluster.dll");
    }

    private static async Task BuildAsync()
    {
        var missing = ReleasedState.Versions.Where(version => !Directory.Exists(FolderOf(version))).ToList();
        if (missing.Count == 0)
        {
            return;
        }

        var sources = FolderOf($"{Guid.NewGuid():N}");
        try
        {
            foreach (var version in missing)
            {
                await using var archive = new GZipStream(File.OpenRead(new ReleasedState(version).PathOf("sources.tar.gz")), CompressionMode.Decompress);
                await TarFile.ExtractToDirectoryAsync(archive, Directory.CreateDirectory(Path.Combine(sources, version)).FullName, overwriteFiles: false);
            }

            // It may start the compiler's server, which stays for later builds and would be slow with the settings of tests.
            await ToolRun.OfAsync(
                "env", "-u", "DOTNET_TieredCompilation", "-u", "DOTNET_JITMinOpts",
                "dotnet", "build", Repository.PathOf("tests", "Webhook.Tests", "Released", "Nodes.proj"), $"-p:Sources={sources}");
            foreach (var version in missing)
            {
                var built = Path.Combine(sources, version, "src", "Webhook.Cluster", "bin", "Release", "net10.0");
                UseCompiledLibraries(built);
                // Whole or not at all: a run that is ended half-way leaves nothing that looks finished.
                Directory.Move(built, FolderOf(version));
            }
        }
        finally
        {
            Directory.Delete(sources, recursive: true);
        }
    }

    /// <summary>Where the tests have the very same library, takes theirs, which may be compiled ahead of time.</summary>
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

    private static string FolderOf(string version) => Repository.PathOf("artifacts", "released", version);
}
