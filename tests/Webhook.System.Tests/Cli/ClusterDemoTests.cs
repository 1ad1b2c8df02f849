using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Webhook.Cluster.Hosting;

namespace Webhook.Tests.Cli;

public sealed class ClusterDemoTests
{
    [Fact]
    public async Task The_cluster_demo_fails_over_keeps_running_and_leaves_nothing_behind()
    {
        using var folder = new TempFolder();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(6));
        using var demo = Process.Start(new ProcessStartInfo("dotnet", [typeof(Node).Assembly.Location, "demo", "--cluster", "--keep-running"])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["TMPDIR"] = folder.Path },
        })!;
        try
        {
            var errors = demo.StandardError.ReadToEndAsync(timeout.Token);
            var lines = new StringBuilder();
            while (await demo.StandardOutput.ReadLineAsync(timeout.Token) is { } line && !line.Contains("Ctrl+C", StringComparison.Ordinal))
            {
                lines.AppendLine(line);
            }

            var output = lines.ToString();
            if (!output.Contains("Dashboard", StringComparison.Ordinal))
            {
                Assert.Fail(output + await errors);
            }

            Assert.Equal(Find(@"(node \d) holds retry"), Find(@"Killing (node \d)"));
            Assert.NotEqual(Find(@"Killing (node \d)"), Find(@"retry was made by (node \d)"));
            Assert.Matches(@"\b([1-9]\d+) accepted, \1 delivered, 0 lost", output);

            using var http = new HttpClient { BaseAddress = new Uri(Find(@"Dashboard +(\S+)")) };
            await Eventually.TrueAsync(
                async () => (await http.GetStringAsync(new Uri("v1/subscriptions/sample-hotels", UriKind.Relative))).Contains("503", StringComparison.Ordinal),
                "a sample customer is failing");

            await Eventually.TrueAsync(
                async () => (await http.GetFromJsonAsync<JsonElement>("v1/subscriptions?customer=sample-freight"))
                    .GetProperty("subscriptions").EnumerateArray()
                    .Count(row => row.TryGetProperty("name", out _) && row.GetProperty("last_delivered_at").GetString() != null)
                    == 3,
                "three named subscriptions of one customer get lessons", seconds: 90);

            // Only a node that requires sign-in tells a customer from an operator.
            using var portal = await http.GetAsync(new Uri(new Uri(Find(@"Customer portal +(\S+)")), "/v1/subscriptions"));
            Assert.Equal(HttpStatusCode.Unauthorized, portal.StatusCode);

            var nodes = Directory.GetDirectories("/proc").Where(process => ReadCommandLine(process).Contains(folder.Path, StringComparison.Ordinal)).ToList();
            Assert.Equal(3, nodes.Count);
            // Unlike Ctrl+C, this signal does not reach the nodes.
            await CommandRunner.RunProgramAsync("sh", folder.Path, "-c", $"kill -TERM {demo.Id}");
            await demo.WaitForExitAsync(timeout.Token);
            Assert.Equal((0, ""), (demo.ExitCode, await errors));
            Assert.DoesNotContain(nodes, Directory.Exists);
            Assert.Empty(Directory.GetFileSystemEntries(folder.Path));

            string Find(string pattern)
            {
                Assert.Matches(pattern, output);
                return Regex.Match(output, pattern).Groups[1].Value;
            }
        }
        finally
        {
            demo.Kill(entireProcessTree: true);
        }
    }

    private static string ReadCommandLine(string process)
    {
        try
        {
            return File.ReadAllText(Path.Combine(process, "cmdline"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
