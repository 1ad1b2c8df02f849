using System.Diagnostics;
using Webhook.Cli.Sample;
using Webhook.Cluster.Hosting;
using Webhook.Messages;
using Webhook.Tests.Messages;

namespace Webhook.Tests.Cli;

public sealed class SampleCommandTests
{
    [Fact]
    public async Task The_sample_sender_creates_its_subscription_and_each_of_its_events_arrives_at_the_sample_endpoint()
    {
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:Interval=00:00:01");
        string[] arguments = [typeof(Node).Assembly.Location, "sample", "endpoint", "--listen", "http://127.0.0.1:0", "--fail-every", "2"];
        using var endpoint = Process.Start(new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true })!;
        try
        {
            var url = (await LineAsync(endpoint)).Split(' ')[^1];
            var (code, output, error) = await CommandRunner.RunAsync(
                "sample", "sender", "--contact-point", node.Address, "--url", node.Http.BaseAddress!.ToString(),
                "--callback-url", $"{url}/hook", "--subscription", "sample-1", "--count", "3", "--every", "00:00:00.01");
            Assert.True(code == 0, error);
            // The output may also contain notices that the node is not ready yet.
            var sent = output.Split('\n').Select(l => l.Split(' ')).Where(l => l is [_, "sample-1", _, _]).Select(l => l[2]).ToHashSet();
            Assert.True(sent.Count == 3, output);

            // Every second POST fails, so three events need at least one retry.
            List<string> statuses = [];
            while (sent.Count > 0)
            {
                var fields = (await LineAsync(endpoint)).Split(' ');
                Assert.Equal("/hook", fields[1]);
                statuses.Add(fields[3]);
                if (fields[3] == "200")
                {
                    sent.Remove(fields[2]);
                }
            }

            Assert.Equal("500", statuses[1]);
            await node.AwaitAsync("sample-1", view => view.GetProperty("delivered").GetInt64() == 3, "all are delivered");
        }
        finally
        {
            endpoint.Kill();
            await endpoint.WaitForExitAsync();
        }
    }

    [Theory]
    [InlineData("--contact-point: ContactPoints contains the invalid address 'nonsense'", "sample", "sender", "--contact-point", "nonsense")]
    [InlineData("--host-name: HostName is 127.0.0.1", "sample", "sender", "--contact-point", "198.51.100.7:4053")]
    [InlineData(
        "--public-host-name: PublicHostName is localhost", "sample", "sender", "--contact-point", "198.51.100.7:4053",
        "--public-host-name", "localhost")]
    [InlineData("--every must be positive", "sample", "sender", "--contact-point", "a:1", "--every", "00:00:00")]
    [InlineData("--count is negative", "sample", "sender", "--contact-point", "a:1", "--count", "-1")]
    [InlineData("--fail-every is negative", "sample", "endpoint", "--fail-every", "-1")]
    [InlineData("--listen: ", "sample", "endpoint", "--listen", "ftp://127.0.0.1")]
    [InlineData("--listen: ", "sample", "endpoint", "--listen", "http://192.0.2.1:9000")]
    [InlineData("--url is not an HTTP URL", "cluster", "show", "--url", "node-1")]
    public async Task A_wrong_option_is_named(string fault, params string[] command)
    {
        var (code, _, error) = await CommandRunner.RunAsync(command);
        Assert.Equal(1, code);
        Assert.StartsWith(fault, error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--count has an invalid value; use 0 or more", "sample", "sender", "--contact-point", "a:1", "--count", "many")]
    [InlineData("--every has an invalid value; use a duration", "sample", "sender", "--contact-point", "a:1", "--every", "soon")]
    [InlineData("--fail-every has an invalid value", "sample", "endpoint", "--fail-every", "x")]
    public async Task Invalid_option_value_is_reported_with_the_expected_form(string fault, params string[] command)
    {
        var (code, _, error) = await CommandRunner.RunAsync(command);
        Assert.Equal(1, code);
        Assert.Contains(error.Split('\n'), line => line.StartsWith(fault, StringComparison.Ordinal));
        Assert.DoesNotContain("   at ", error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Sample_sender_exits_after_its_last_receipt()
    {
        await using var node = await GatewayNode.StartAsync(sent => new Accepted(sent.SubscriptionId, sent.EventId));
        var options = new LessonEventSenderOptions { ContactPoints = [$"127.0.0.1:{node.Port}"] };
        Assert.Equal(
            0,
            await SampleSender
                .RunAsync(options, outboxFile: null, "sample-1", TimeSpan.FromHours(1), count: 1, CancellationToken.None)
                .WaitAsync(TimeSpan.FromMinutes(1)));
    }

    private static async Task<string> LineAsync(Process process) =>
        await process.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromSeconds(30)) ?? throw new InvalidOperationException("The process ended.");
}
