using System.Diagnostics;
using System.Runtime.InteropServices;
using Webhook.Cluster.Hosting;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Cli;

public sealed class ConsoleOutputTests
{
    [Fact]
    [Trait("Category", "Gate")]
    public async Task Json_output_is_the_raw_response_and_text_shows_relative_times_and_errors()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 500);
        await using var node = await ApiNode.StartAsync();
        await node.CreateAsync("customer-1", endpoint.Url);
        await node.SendAsync("customer-1", "event-1");
        await node.AwaitAsync("customer-1", view => view.GetProperty("phase").GetString() == "Waiting", "the attempt failed");
        foreach (var (path, command) in new[]
        {
            ("/v1/subscriptions/customer-1", "subscription show customer-1"),
            ("/v1/subscriptions/customer-1/attempts", "subscription attempts customer-1"),
            ("/v1/subscriptions/customer-1/comparison", "event compare customer-1"),
            ("/v1/cluster?regions=false", "cluster show"),
        })
        {
            Assert.Equal($"{(await node.GetAsync(path)).GetRawText()}\n", await PrintAsync(node, $"{command} --output json"));
        }

        var listed = "";
        await Eventually.TrueAsync(
            async () => (listed = await PrintAsync(node, "subscription list")).Contains("Waiting", StringComparison.Ordinal),
            "the list follows",
            seconds: 60);
        Assert.Matches(@"customer-1\tfailing\t.*Z \(in \d+ (min|s)\)\tHTTP 500", listed);
    }

    [Fact]
    public async Task Follow_prints_new_attempts_across_node_restarts_until_interrupted()
    {
        using var folder = new TempFolder();
        var url = $"http://127.0.0.1:{Ports.Free()}";
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var node = await ApiNode.StartAsync(folder, $"--Webhook:Http:Url={url}");
        await node.CreateAsync("customer-1", endpoint.Url);
        await node.SendAsync("customer-1", "event-1");
        // When a script runs the tests in the background, child processes inherit an ignored SIGINT.
        string[] arguments =
        [
            "--default-signal=INT", "dotnet", typeof(Node).Assembly.Location, "subscription", "attempts", "customer-1",
            "--follow", "--url", url
        ];
        using var command = Process.Start(new ProcessStartInfo("env", arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        try
        {
            Assert.Matches(@"^\S+Z  event-1  Delivered  200  \d+ ms$", await command.StandardOutput.ReadLineAsync(timeout.Token));
            await node.SendAsync("customer-1", "event-2");
            Assert.Matches("event-2  Delivered", await command.StandardOutput.ReadLineAsync(timeout.Token));

            await node.DisposeAsync();
            Assert.Matches("reconnecting", await command.StandardError.ReadLineAsync(timeout.Token));
            node = await ApiNode.StartAsync(folder, $"--Webhook:Http:Url={url}");
            await node.SendAsync("customer-1", "event-3");
            Assert.Matches("event-3  Delivered", await command.StandardOutput.ReadLineAsync(timeout.Token));
            command.Signal(PosixSignal.SIGINT);
            await command.WaitForExitAsync(timeout.Token);
            Assert.Equal(0, command.ExitCode);
        }
        finally
        {
            command.Kill();
            await node.DisposeAsync();
        }
    }

    private static async Task<string> PrintAsync(ApiNode node, string command)
    {
        var (code, output, error) = await CommandRunner.RunAsync([.. command.Split(' '), "--url", node.Http.BaseAddress!.ToString()]);
        Assert.Equal((0, ""), (code, error));
        return output;
    }
}
