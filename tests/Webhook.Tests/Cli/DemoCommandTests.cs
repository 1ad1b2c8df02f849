using System.Text.RegularExpressions;
using Webhook.Cli.Demo;
using Webhook.Cluster.Hosting;

namespace Webhook.Tests.Cli;

[HasSystemTests]
public sealed class DemoCommandTests
{
    [Fact]
    [SystemTest]
    public async Task Demo_delivers_every_event_and_ignores_the_machines_configuration()
    {
        using var folder = new TempFolder();
        await using var proxy = await ScriptedEndpoint.StartAsync();
        var (code, output, error) = await CommandRunner.RunProgramAsync(
            "dotnet", Environment.CurrentDirectory, input: "", [typeof(Node).Assembly.Location, "demo"],
            ("TMPDIR", folder.Path), ("Webhook__Persistence__Provider", "PostgreSQL.15"), ("Webhook__ApiKeys__0__Name", "operations"),
            ("Webhook__ApiKeys__0__Role", "operator"), ("Webhook__ApiKeys__0__Key", "operator-key-0123456789abcdef0123456789"),
            ("GITHUB_ACTIONS", "true"), ("HTTPS_PROXY", proxy.Url));
        Assert.True(code == 0, output + error);
        Assert.DoesNotContain("HTTPS_PROXY", output + error, StringComparison.Ordinal);
        Assert.DoesNotContain('\e', output);
        var lines = output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        Assert.EndsWith("5 accepted, 5 delivered, 0 lost", lines[^2], StringComparison.Ordinal);
        Assert.Contains("--keep-running", lines[^1], StringComparison.Ordinal);
        Assert.Equal(3, OutageLines(output).Count(line => line.Contains("retry", StringComparison.Ordinal)));
        Assert.Equal(OutageLines(Repository.Read("README.md")), OutageLines(output));
        Assert.All(
            ["POST /webhooks/healthy", "Authorization: Bearer ********", "webhook-signature: v1,", "\"score_percent\": "],
            part => Assert.Contains(part, output, StringComparison.Ordinal));
        Assert.Empty(Directory.GetFileSystemEntries(folder.Path));
    }

    [Fact]
    public void An_accepted_event_is_missing_until_the_endpoint_has_accepted_it()
    {
        var ledger = new DemoLedger(new DemoLog(TimeProvider.System));
        ledger.Track("customer-1", "event-1");
        ledger.RecordReceipt("customer-1", "event-1", "Accepted");
        ledger.RecordPost("customer-1", "event-1", 503);
        Assert.Equal((false, "1 accepted, 0 delivered, 1 lost"), (ledger.IsSettled, ledger.Totals));
        Assert.Contains("customer-1/event-1", Assert.Single(ledger.DescribeMissing()), StringComparison.Ordinal);

        ledger.RecordPost("customer-1", "event-1", 200);
        ledger.RecordPost("customer-1", "event-1", 200);
        Assert.Equal((true, "1 accepted, 1 delivered, 0 lost"), (ledger.IsSettled, ledger.Totals));
        Assert.Empty(ledger.DescribeMissing());
    }

    private static List<string> OutageLines(string text) =>
        [.. Regex.Matches(text, "(receipt|POST|state|silence) +down[/:].*").Select(line => line.Value.TrimEnd())];
}
