namespace Webhook.Tests.Documentation;

/// <summary>The deployment guide's command that copies the database's CA certificate to the first node.</summary>
[Trait("Category", "Gate")]
public sealed class DatabaseCertificateCopyTests
{
    [Fact]
    public async Task Copy_is_readable_despite_a_strict_umask_and_can_be_repeated_without_changing_the_modes()
    {
        using var shell = new OperatorShell();
        var copy = OperatorShell.Block("production.md", "ssh node-1 \"sudo sh").Split('\n')[0]
            .Replace("ssh node-1", "eval", StringComparison.Ordinal)
            .Replace("/etc/webhook", "settings", StringComparison.Ordinal);

        Assert.Equal("755\n644\nfirst\n", await CopyAsync("first"));
        await shell.RunAsync("chmod --recursive o= settings");
        Assert.Equal("750\n640\nsecond\n", await CopyAsync("second"));

        Task<string> CopyAsync(string text) => shell.RunAsync(
            $"""
            umask 077
            echo {text} > database.pem
            {copy}
            stat --format %a settings settings/database.pem
            cat settings/database.pem
            """);
    }
}
