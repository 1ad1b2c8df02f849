using System.Text.RegularExpressions;

namespace Webhook.Tests.Documentation;

/// <summary>Runs the commands of <c>docs/upgrading.md</c> that swap the program's folder.</summary>
public sealed class UpgradeCommandTests : IDisposable
{
    private const string Install = "mkdir -p opt/webhook opt/next/webhook; touch opt/webhook/old opt/next/webhook/new";

    private readonly OperatorShell _shell = new();

    public void Dispose() => _shell.Dispose();

    [Fact]
    public async Task Repeating_an_upgrade_or_a_rollback_changes_nothing()
    {
        await _shell.RunAsync(Install);

        await _shell.RunAsync(Commands("Rolling upgrade"));
        await AssertRejectedAsync("Rolling upgrade", "opt/webhook.previous/old", "opt/webhook/new");

        await _shell.RunAsync(Commands("Roll back"));
        await AssertRejectedAsync("Roll back", "opt/next/webhook/new", "opt/webhook/old");
    }

    [Fact]
    public async Task An_upgrade_leaves_a_program_folder_with_a_database_alone()
    {
        await _shell.RunAsync($"{Install}; mkdir opt/webhook/data; touch opt/webhook/data/webhook.db");
        await AssertRejectedAsync("Rolling upgrade", "opt/next/webhook/new", "opt/webhook/data/webhook.db", "opt/webhook/old");
    }

    /// <summary>A section's script, in a local folder. It prints what it would ask systemd to do.</summary>
    private static string Commands(string heading) =>
        Regex.Match(Repository.Read("docs", "upgrading.md"), $"(?s)## {heading}\n.*?(bash -exc '.*?')").Groups[1].Value
            .Replace("/opt/", "opt/", StringComparison.Ordinal).Replace("systemctl", "echo", StringComparison.Ordinal);

    private async Task AssertRejectedAsync(string heading, params string[] files)
    {
        var (code, output, _) = await _shell.TryAsync(Commands(heading));
        Assert.Equal((1, ""), (code, output));
        var found = await _shell.RunAsync("find opt -type f");
        Assert.Equal(files, found.Split('\n', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal));
    }
}
