using Webhook.Harness.Nodes;

namespace Webhook.Tests.Packaging;

/// <summary>The command <c>webhook</c> as operators install it.</summary>
public sealed class ToolPackageTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_installed_tool_runs_a_node_with_its_dashboard_and_completes_commands_in_bash()
    {
        var packages = Path.Combine(_folder.Path, "packages");
        await DotnetAsync("pack", "src/Webhook.Cluster", "--no-build", "--configuration", Repository.Configuration, "--output", packages);
        await DotnetAsync("tool", "install", "Webhook.Actors", "--tool-path", _folder.Path, "--source", packages);

        var program = Assert.Single(Directory.GetFiles(_folder.Path, "Webhook.Cluster.dll", SearchOption.AllDirectories));
        using var node = new NodeProcess(new NodeSetup { Program = program });
        await node.StartAsync();
        Assert.Contains("--", await node.Api.GetStringAsync(new Uri("dashboard.css", UriKind.Relative)), StringComparison.Ordinal);

        var manual = Repository.Read("docs", "cli.md");
        var function = manual.Split('\n').Single(line => line.StartsWith("_webhook()", StringComparison.Ordinal));
        var (code, output, error) = await CommandRunner.RunProgramAsync(
            "bash",
            _folder.Path,
            "-c",
            $"PATH=$PWD:$PATH; {function}; COMP_LINE='webhook subscription li'; COMP_POINT=23; COMP_WORDS=(webhook subscription li); COMP_CWORD=2; _webhook; echo ${{COMPREPLY[@]}}");
        Assert.True(code == 0, error);
        Assert.Equal("link list", output.Trim());
    }

    private static async Task DotnetAsync(params string[] arguments)
    {
        var (code, output, error) = await CommandRunner.RunProgramAsync("dotnet", Repository.Root, arguments);
        Assert.True(code == 0, output + error);
    }
}
