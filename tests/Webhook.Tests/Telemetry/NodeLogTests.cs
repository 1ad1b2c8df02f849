using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Event;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Webhook.Harness.Nodes;
using Webhook.Messages;

namespace Webhook.Tests.Telemetry;

/// <summary>What an operator reads on the console.</summary>
public sealed partial class NodeLogTests
{
    [Fact]
    public async Task A_healthy_start_has_no_errors_and_ends_with_the_dashboards_address_and_neither_a_sender_that_leaves_nor_an_end_by_SIGHUP_is_one()
    {
        using var node = new NodeProcess(new NodeSetup
        {
            Environment = new Dictionary<string, string> { ["Logging__LogLevel__Akka"] = "Warning" },
            // Tests that run under nohup would have the node ignore SIGHUP, too.
            Launcher = OperatingSystem.IsLinux() ? ["env", "--default-signal=HUP"] : [],
        });
        await node.StartAsync();
        await Eventually.TrueAsync(() => node.Output.TrimEnd().EndsWith($"Dashboard: {node.Setup.Url}", StringComparison.Ordinal), () => $"it names its dashboard; {node.Output}");

        await using (var sender = LessonEventSender.Connect(new LessonEventSenderOptions { ContactPoints = [node.ContactPoint] }))
        {
            Assert.IsType<Rejected>(await sender.SendAsync(Lessons.Sample("nobody", "event-1")));
        }

        node.HangUp();
        Assert.Equal(0, await node.ExitedAsync());
        Assert.False(node.Output.Contains("\nfail:", StringComparison.Ordinal), node.Output);
    }

    [Fact]
    public async Task A_node_under_nohup_whose_log_nobody_reads_takes_events_and_ends_by_SIGTERM_but_not_by_SIGHUP()
    {
        Linux.Require("/proc");
        using var folder = new TempFolder();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        // Opened for reading, too, so that the pipe has a reader, which never reads.
        const string Script = "mkfifo \"$0\" && exec nohup \"$@\" 1<>\"$0\" 2>&1";
        using var node = new NodeProcess(new NodeSetup { Launcher = ["bash", "-c", Script, Path.Combine(folder.Path, "log")], LogLevel = "Trace" });
        await node.StartAsync();
        await node.CreateSubscriptionAsync("unread", endpoint.Url);
        var sent = 0;
        await Eventually.TrueAsync(
            async () =>
            {
                for (var i = 0; i < 20; i++)
                {
                    await node.HandOverUntilAcceptedAsync("unread", $"event-{++sent}");
                }

                return DroppedLines().IsMatch(await node.Api.GetStringAsync(new Uri("/metrics", UriKind.Relative)));
            },
            "lines are dropped and counted",
            seconds: 60);

        node.HangUp();
        var signals = (await File.ReadAllLinesAsync($"/proc/{node.ProcessId}/status")).Single(line => line.StartsWith("SigIgn:", StringComparison.Ordinal));
        Assert.True((Convert.ToInt64(signals.Split('\t')[1], 16) & 1) == 1, $"SIGHUP is ignored; {signals}");
        await node.HandOverUntilAcceptedAsync("unread", "last");
        await endpoint.CountAsync(sent + 1);
        Assert.True(await node.IsReadyAsync());
        node.Terminate();
        Assert.Equal(0, await node.ExitedAsync(TimeSpan.FromSeconds(30)));
    }

    [Fact]
    public async Task A_connection_that_closes_is_no_error()
    {
        using var log = new LogLines();
        await using var node = await ApiNode.StartAsync(null, services => services.AddSingleton<ILoggerProvider>(log));
        var akka = node.Services.GetRequiredService<ActorSystem>().EventStream;
        akka.Publish(new Error(new InvalidOperationException(), "endpointWriter", typeof(string), "Disassociated"));
        akka.Publish(new Error(new InvalidOperationException(), "endpointWriter", typeof(string), "Another one"));
        await Eventually.TrueAsync(() => log.Any(line => line.Contains("Another one", StringComparison.Ordinal)), "other errors are logged");
        Assert.DoesNotContain(log, line => line.Contains("Disassociated", StringComparison.Ordinal));
    }

    [GeneratedRegex(@"(?m)^webhook_log_dropped_total(\{.*\})? [1-9]")]
    private static partial Regex DroppedLines();
}
