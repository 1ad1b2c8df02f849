using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Webhook.Tests.Packaging;

/// <summary>Builds a tiny project with the repository's shared build settings.</summary>
public sealed class BuildWarningTests : IDisposable
{
    /// <summary>Has no dependencies, and is in NuGet's cache because the product uses it.</summary>
    private const string Package = "System.IO.Hashing";

    private readonly TempFolder _folder = new();

    /// <summary>An advisory's severity, as a NuGet feed numbers it.</summary>
    public enum Severity
    {
        Low,
        Moderate,
        High,
        Critical,
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Restore_warnings_do_not_fail_a_build_but_compiler_warnings_do()
    {
        await using var feeds = await Feeds.StartAsync(Severity.Moderate);
        WriteSettings(feeds.Source("advisory") + feeds.Source("broken"));
        WriteProject("Sample.csproj", $"""<PackageReference Include="{Package}" />""");
        Write("Sample.cs", "internal static class Sample;");
        var (code, output, _) = await DotnetAsync("pack", "-p:RestoreNoHttpCache=true");
        Assert.True(code == 0, output);
        // A second feed, an unavailable list of advisories, and an advisory.
        Assert.All(["NU1507", "NU1900", "NU1902"], warning => Assert.Contains($"warning {warning}", output, StringComparison.Ordinal));

        Write("Sample.cs", "#warning Sample");
        (code, output, _) = await DotnetAsync("build", "--no-restore");
        Assert.NotEqual(0, code);
        Assert.Contains("error CS1030", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("advisory", Severity.Moderate, 0, "warning NU1902")]
    [InlineData("advisory", Severity.High, 1, "error NU1903")]
    [InlineData("advisory", Severity.Critical, 1, "error NU1904")]
    [InlineData("broken", Severity.Moderate, 1, "error NU1900")]
    [InlineData("mirror", Severity.High, 1, "error NU1905")]
    public async Task The_weekly_audit_fails_for_a_high_or_critical_advisory_or_without_the_advisories(
        string feed, Severity severity, int expectedCode, string message)
    {
        await using var feeds = await Feeds.StartAsync(severity);
        WriteSettings(feeds.Source(feed));
        Write(".github/audit.config", Regex.Replace(Repository.Read(".github", "audit.config"), "<add .*/>", feeds.Source(feed)));
        WriteProject("src/Library/Library.csproj", $"""<PackageReference Include="{Package}" />""");
        WriteProject("src/Webhook.Cluster/Sample.csproj", """<ProjectReference Include="../Library/Library.csproj" />""");
        var command = Regex.Match(Repository.Read(".github", "workflows", "audit.yml"), @"(?s)dotnet (restore .+)");
        var arguments = command.Groups[1].Value.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);

        var (code, output, _) = await DotnetAsync([.. arguments, "-p:RestoreNoHttpCache=true"]);

        Assert.Contains(message, output, StringComparison.Ordinal);
        Assert.Equal(expectedCode, code);
    }

    private void WriteSettings(string sources)
    {
        foreach (var file in new[] { "global.json", "Directory.Build.props", "Directory.Packages.props" })
        {
            Write(file, Repository.Read(file));
        }

        Write("nuget.config", $"<configuration><packageSources><clear />{sources}</packageSources></configuration>");
    }

    private void WriteProject(string file, string reference) =>
        Write(file, $"""<Project Sdk="Microsoft.NET.Sdk"><ItemGroup>{reference}</ItemGroup></Project>""");

    private void Write(string file, string text)
    {
        var path = Path.Combine(_folder.Path, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    private Task<(int Code, string Output, string Error)> DotnetAsync(params string[] arguments) =>
        CommandRunner.RunProgramAsync("dotnet", _folder.Path, [.. arguments, "--disable-build-servers", "-p:RunAnalyzers=false"]);

    /// <summary>
    /// NuGet feeds without packages. Only "advisory" serves the list of advisories that it announces. "mirror" announces none.
    /// </summary>
    private sealed class Feeds : LoopbackServer
    {
        private Feeds(Severity severity)
        {
            Routes.MapGet("/{feed}/index.json", (string feed) => Json($$"""
                {"version":"3.0.0","resources":[
                  {"@id":"{{Address}}/{{feed}}/packages/","@type":"PackageBaseAddress/3.0.0"},
                  {"@id":"{{Address}}/{{feed}}/advisories.json","@type":"VulnerabilityInfo/6.7.0"}]}
                """));
            Routes.MapGet("/mirror/index.json", () => Json($$"""
                {"version":"3.0.0","resources":[{"@id":"{{Address}}/mirror/packages/","@type":"PackageBaseAddress/3.0.0"}]}
                """));
            Routes.MapGet("/advisory/advisories.json", () => Json($$"""[{"@name":"base","@id":"{{Address}}/base.json","@updated":"2026-01-01T00:00:00Z"}]"""));
            Routes.MapGet("/base.json", () => Json($$"""
                {"{{Package.ToLowerInvariant()}}":[
                  {"url":"https://example.com/advisory","severity":{{(int)severity}},"versions":"(, 99.0.0)"}]}
                """));
        }

        public static Task<Feeds> StartAsync(Severity severity) => StartAsync(new Feeds(severity));

        public string Source(string feed) => $"""<add key="{feed}" value="{Address}/{feed}/index.json" allowInsecureConnections="true" />""";

        private static IResult Json(string json) => Results.Text(json, "application/json");
    }
}
