namespace Webhook.Tests.Packaging;

/// <summary>The check with which <c>.ci/release</c> ends.</summary>
public sealed class RuntimeWarningTests
{
    [Theory]
    [InlineData("10.0.0", true)]
    [InlineData("10.0.9", true)]
    [InlineData("10.0.15", false)]
    [InlineData("10.0.100", false)]
    public async Task A_runtime_older_than_the_ASP_NET_Core_packages_gives_a_warning_but_no_failure(string runtime, bool warns)
    {
        using var folder = new TempFolder();
        await File.WriteAllTextAsync(Path.Combine(folder.Path, "deps.json"), $$"""
            {
              "libraries": {
                "runtimepack.Microsoft.NETCore.App.Runtime.linux-x64/{{runtime}}": {},
                "Microsoft.AspNetCore.OpenApi/10.0.15": {},
                "Microsoft.Data.Sqlite/11.0.0": {}
              }
            }
            """);

        var (code, _, error) =
            await CommandRunner.RunProgramAsync("bash", folder.Path, [Repository.PathOf(".ci", "check-runtime"), "deps.json"]);

        Assert.Equal(0, code);
        Assert.Matches(warns ? $"^Warning: .*{runtime}.*10.0.15" : @"\A\z", error);
    }
}
