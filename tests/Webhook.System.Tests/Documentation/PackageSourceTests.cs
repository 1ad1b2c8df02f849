using System.IO.Compression;

namespace Webhook.Tests.Documentation;

/// <summary>Adds the packages to a service as the sending guide says. This machine's package cache plays nuget.org.</summary>
public sealed class PackageSourceTests : IDisposable
{
    private static readonly Page Guide = Manual.Pages.Single(page => page.Name == Path.Combine("docs", "sending.md"));

    private static readonly string Cache = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
        ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");

    private static readonly string[] Packages = ["Webhook.Messages", "Webhook.Outbox"];

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_colleague_restores_our_packages_from_a_clone_although_another_feed_has_the_same_names()
    {
        CreateImpostors();
        Write("service/.gitignore", "obj/\n**/[Pp]ackages/*\n*.nupkg\n");
        var config = Guide.CodeIn("xml").Single();
        Write("service/nuget.config", config.Replace("https://api.nuget.org/v3/index.json", Cache, StringComparison.Ordinal));
        Write("service/YourService/YourService.csproj", """
            <Project Sdk="Microsoft.NET.Sdk"><PropertyGroup><TargetFramework>net11.0</TargetFramework></PropertyGroup></Project>
            """);
        var commands = Guide.CodeIn("sh").Single(block => block.Contains("dotnet pack", StringComparison.Ordinal))
            .Replace("path/to/your/repository", PathOf("service"), StringComparison.Ordinal)
            .Replace("dotnet pack", $"dotnet pack --no-build -c {Repository.Configuration}", StringComparison.Ordinal);

        await RunAsync("developer", Repository.Root, commands);
        await RunAsync("colleague", _folder.Path, """
            git init --quiet service
            git -C service add .
            git -C service checkout-index --all --prefix="$PWD/clone/"
            rm -rf service
            dotnet restore clone/YourService
            """);

        Assert.All(Packages, name => Assert.Single(
            Directory.GetFiles(PathOf($"colleague/cache/{name.ToLowerInvariant()}"), "*.dll", SearchOption.AllDirectories)));
    }

    /// <summary>Creates empty packages with our names and a higher version.</summary>
    private void CreateImpostors()
    {
        foreach (var name in Packages)
        {
            Write($"{name}/{name}.nuspec", $"""
                <package><metadata>
                  <id>{name}</id><version>99.0.0</version><authors>A</authors><description>D</description>
                </metadata></package>
                """);
            Directory.CreateDirectory(PathOf("impostors"));
            ZipFile.CreateFromDirectory(PathOf(name), PathOf($"impostors/{name}.99.0.0.nupkg"));
        }
    }

    /// <summary>Runs a script as a user with their own NuGet settings and an empty cache.</summary>
    private async Task RunAsync(string user, string folder, string script)
    {
        Write($"{user}/.nuget/NuGet/NuGet.Config", $"""
            <configuration><packageSources>
              <add key="another name" value="{Cache}" /><add key="impostors" value="{PathOf("impostors")}" />
            </packageSources></configuration>
            """);
        var (code, output, error) = await CommandRunner.RunProgramAsync(
            "bash", folder, "", ["-ec", script],
            ("HOME", PathOf(user)), ("DOTNET_CLI_HOME", PathOf(user)), ("NUGET_PACKAGES", PathOf($"{user}/cache")),
            ("DOTNET_GENERATE_ASPNET_CERTIFICATE", "false"), ("DOTNET_NUGET_SIGNATURE_VERIFICATION", "false"),
            ("DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE", "true"), ("MSBUILDDISABLENODEREUSE", "1"));
        Assert.True(code == 0, output + error);
    }

    private string PathOf(string file) => Path.Combine(_folder.Path, file);

    private void Write(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(file))!);
        File.WriteAllText(PathOf(file), text);
    }
}
