using System.Formats.Tar;
using System.Text.RegularExpressions;

namespace Webhook.Tests.Packaging;

public sealed class RuntimeCheckTests
{
    private static readonly Version Packages = Version.Parse(
        Regex.Match(Repository.Read("Directory.Packages.props"), @"AspNetCore\.OpenApi"" Version=""([^""]+)").Groups[1].Value);

    private static readonly Version Older = new(Packages.Major - 1, 0, 99);
    private static readonly Version Newer = new(Packages.Major, Packages.Minor, Packages.Build + 10);

    [Fact]
    public async Task An_archive_with_an_older_runtime_fails_only_if_it_is_to_be_published()
    {
        using var folder = new TempFolder();
        var file = await WriteDependenciesAsync(folder, Older);

        var local = await CheckAsync(file);
        var published = await CheckAsync("--strict", file);

        Assert.Equal((0, 1), (local.Code, published.Code));
        Assert.Matches($"^Warning: .*{Older}.*{Packages}", local.Error);
        Assert.Matches($"^Error: .*{Older}.*{Packages}", published.Error);
    }

    [Fact]
    public async Task A_current_runtime_passes_silently()
    {
        using var folder = new TempFolder();

        Assert.Equal((0, "", ""), await CheckAsync("--strict", await WriteDependenciesAsync(folder, Packages)));
        Assert.Equal((0, "", ""), await CheckAsync("--strict", await WriteImageAsync(folder, Packages, Newer)));
    }

    [Fact]
    public async Task An_image_fails_if_any_platform_has_an_older_or_unknown_runtime()
    {
        using var folder = new TempFolder();

        Assert.Equal(1, (await CheckAsync("--strict", await WriteImageAsync(folder, Newer, Older))).Code);
        Assert.Equal(1, (await CheckAsync("--strict", await WriteImageAsync(folder))).Code);
    }

    [Fact]
    public void The_release_workflow_checks_the_archives_and_the_image()
    {
        var workflow = Repository.Read(".github/workflows/ci.yml");

        Assert.Contains(".ci/release --strict", workflow, StringComparison.Ordinal);
        Assert.Matches(@"\.ci/check-runtime --strict \S+webhook-actors\.tar", workflow);
    }

    private static Task<(int Code, string Output, string Error)> CheckAsync(params string[] arguments) =>
        CommandRunner.RunProgramAsync("bash", Path.GetTempPath(), [Repository.PathOf(".ci", "check-runtime"), .. arguments]);

    private static async Task<string> WriteDependenciesAsync(TempFolder folder, Version runtime)
    {
        var file = Path.Combine(folder.Path, "deps.json");
        await File.WriteAllTextAsync(
            file, $$"""{ "libraries": { "runtimepack.Microsoft.NETCore.App.Runtime.linux-x64/{{runtime}}": {} } }""");
        return file;
    }

    private static async Task<string> WriteImageAsync(TempFolder folder, params Version[] runtimes)
    {
        var blobs = Directory.CreateDirectory(Path.Combine(folder.Path, Path.GetRandomFileName())).FullName;
        foreach (var runtime in runtimes)
        {
            await File.WriteAllTextAsync(
                Path.Combine(blobs, $"{runtime}"), $$"""{"config": {"Env": ["DOTNET_VERSION={{runtime}}"] } }""");
        }

        await TarFile.CreateFromDirectoryAsync(blobs, $"{blobs}.tar", includeBaseDirectory: true);
        return $"{blobs}.tar";
    }
}
