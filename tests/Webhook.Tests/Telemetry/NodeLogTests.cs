using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Event;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Webhook.Harness.Nodes;
using Webhook.Messages;

namespace Webhook.Tests.Telemetry;

/// <summary>The node's console output.</summary>
[HasSystemTests]
public sealed partial class NodeLogTests
{
    [Fact]
    [SystemTest]
    public async Task Startup_logs_the_runtime_and_dashboard_URL_and_neither_a_disconnecting_sender_nor_SIGHUP_logs_an_error()
    {
        Linux.RequireOnWindows("SIGHUP");
        using var node = new NodeProcess(new NodeSetup
        {
            Environment = new Dictionary<string, string> { ["Logging__LogLevel__Akka"] = "Warning" },
            // If the tests run under nohup, the node would inherit the ignored SIGHUP.
            Launcher = OperatingSystem.IsLinux() ? ["env", "--default-signal=HUP"] : [],
        });
        await node.StartAsync();
        await Eventually.TrueAsync(
            () => node.Output.Contains($"Node is ready. Dashboard: {node.Setup.Url}", StringComparison.Ordinal),
            () => $"it names its dashboard; {node.Output}");
        Assert.Contains($".NET {Environment.Version}", node.Output, StringComparison.Ordinal);

        await using (var sender = LessonEventSender.Connect(new LessonEventSenderOptions { ContactPoints = [node.ContactPoint] }))
        {
            Assert.IsType<Rejected>(await sender.SendAsync(Lessons.Sample("nobody", "event-1")));
        }

        node.HangUp();
        Assert.Equal(0, await node.ExitedAsync());
        Assert.False(node.Output.Contains(" fail: ", StringComparison.Ordinal), node.Output);
        Assert.Matches(@"(?m)^\d{4}-\d\d-\d\dT[\d:.]{12}Z info: ", node.Output);
    }

    [Fact]
    [SystemTest]
    public async Task Node_under_nohup_with_blocked_output_accepts_events_ignores_SIGHUP_and_stops_on_SIGTERM()
    {
        Linux.Require("/proc");
        using var folder = new TempFolder();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        // Open the pipe for reading too, so that it has a reader that never reads.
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
    public async Task Closed_connection_is_not_logged_as_an_error()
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
