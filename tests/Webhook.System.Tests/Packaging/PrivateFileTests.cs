using System.Text.RegularExpressions;

namespace Webhook.Tests.Packaging;

/// <summary>Keys, secrets and backups that the guides create reach neither a commit nor the image's build context.</summary>
public sealed partial class PrivateFileTests : IDisposable
{
    /// <summary>Where readers run commands. <c>dotnet run</c> resolves relative paths in the project's folder.</summary>
    private static readonly string[] WorkingFolders = ["", "docker/", "docker/kubernetes/", "src/Webhook.Cluster/"];

    /// <summary>Files that no command names literally. <c>.tmp</c> is the dump of a reader who forgot to set <c>BACKUP</c>.</summary>
    private static readonly string[] Implied =
    [
        "certificates/authority.pfx", "new-ca/authority.pfx", "data/keys/key-1.xml", "backups/nightly", "backup/webhook.db",
        "webhook-20260301T020000Z", "webhook-20260301T020000Z.tmp/webhook.db", ".tmp",
    ];

    private static readonly string[] DockerPatterns =
        [.. File.ReadLines(Repository.PathOf(".dockerignore")).Where(line => line is [not '#', ..])];

    private readonly TempFolder _checkout = new();

    public void Dispose() => _checkout.Dispose();

    [Fact]
    public async Task Git_add_takes_no_private_file_of_the_guides()
    {
        var added = await AddAllAsync([.. PrivateFiles(), "src/Webhook.Cluster/NewClass.cs"]);
        Assert.Equal([".gitignore", "src/Webhook.Cluster/NewClass.cs"], added);
    }

    [Fact]
    public void Build_context_has_no_private_file_of_the_guides() => Assert.DoesNotContain(PrivateFiles(), IsInBuildContext);

    [Fact]
    public async Task Neither_ignore_file_hides_a_file_that_the_image_needs()
    {
        var sources = File.ReadLines(Repository.PathOf("docker", "Dockerfile"))
            .Where(line => line.StartsWith("COPY ", StringComparison.Ordinal) && !line.Contains("--from", StringComparison.Ordinal))
            .SelectMany(line => line.Split(' ')[1..^1]).Select(source => Repository.PathOf(source));
        string[] needed =
        [
            .. sources.SelectMany(source => Directory.Exists(source) ? Directory.GetFiles(source, "*", SearchOption.AllDirectories) : [source])
                .Select(file => Path.GetRelativePath(Repository.Root, file).Replace('\\', '/'))
                .Where(file => Source().IsMatch(file) && !file.Contains("/bin/", StringComparison.Ordinal) && !file.Contains("/obj/", StringComparison.Ordinal))
                .Distinct(),
        ];

        Assert.Contains("src/Webhook.Cluster/Program.cs", needed);
        Assert.DoesNotContain(needed, file => !IsInBuildContext(file));
        Assert.Empty(needed.Except(await AddAllAsync(needed)));
    }

    private static List<string> PrivateFiles()
    {
        var texts = Manual.Pages.SelectMany(page => page.CodeIn("sh"))
            .Concat(Directory.GetFiles(Repository.PathOf("docker", "kubernetes")).Select(File.ReadAllText));
        var named = texts.SelectMany(text => PrivateFile().Matches(text)).Select(match => match.Groups["file"].Value)
            .Where(file => !IsShipped(file)).ToHashSet();
        Assert.Superset(new HashSet<string> { "docker/.env", "my-secret.yaml", "certificates/secrets.pfx", "subscriptions.json" }, named);
        return
        [
            .. WorkingFolders.SelectMany(folder => named.Concat(Implied).Select(file => folder + file))
                .Append("src/Webhook.Cluster/appsettings.json")
                .Distinct()
        ];

        static bool IsShipped(string file) => file.StartsWith("docker/kubernetes/", StringComparison.Ordinal);
    }

    /// <summary>As in Docker, the last pattern that matches the file or one of its folders decides.</summary>
    private static bool IsInBuildContext(string file) => DockerPatterns.LastOrDefault(pattern =>
    {
        var expression = Regex.Escape(pattern.TrimStart('!')).Replace(@"\*\*/", "(.*/)?", StringComparison.Ordinal)
            .Replace(@"\*", "[^/]*", StringComparison.Ordinal).Replace(@"\[", "[", StringComparison.Ordinal);
        return Regex.IsMatch(file, $"^{expression}(/|$)");
    }) is null or ['!', ..];

    /// <summary>Creates the files in an empty repository with the project's ignore file, and returns what git stages.</summary>
    private async Task<string[]> AddAllAsync(IEnumerable<string> files)
    {
        File.Copy(Repository.PathOf(".gitignore"), Path.Combine(_checkout.Path, ".gitignore"));
        foreach (var path in files.Select(file => Path.Combine(_checkout.Path, file)))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            await File.WriteAllTextAsync(path, "");
        }

        var (code, output, error) = await CommandRunner.RunProgramAsync(
            "sh", _checkout.Path, "-c", "unset $(git rev-parse --local-env-vars) && git init --quiet && git -c core.excludesFile= add --all && git ls-files");
        Assert.True(code == 0, error);
        return output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>A relative path that a command writes to, or from which it reads secrets.</summary>
    [GeneratedRegex(@"( >>? |--from-file=(\w+=)?|--filename |subscription import |CertificatePath=)(?<file>\w[\w./-]*\.\w+)")]
    private static partial Regex PrivateFile();

    /// <summary>Leaves out what a developer may have added to <c>src</c> by following the guides.</summary>
    [GeneratedRegex(@"^(?!src/)|\.(cs|csproj|razor|md)$|/wwwroot/")]
    private static partial Regex Source();
}
