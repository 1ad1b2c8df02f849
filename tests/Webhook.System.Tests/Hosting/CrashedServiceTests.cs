using System.Net;
using System.Net.Sockets;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Hosting;

/// <summary>The planted service throws a socket error, which is also how a port that is in use fails a start.</summary>
public sealed class CrashedServiceTests : IDisposable
{
    private const string Cause = "Planted crash";

    private readonly TempFolder _folder = new();

    public CrashedServiceTests() => Linux.Require("env");

    private string CrashFile => Path.Combine(_folder.Path, "crash");

    private NodeSetup Setup => new()
    {
        Launcher = ["env", $"DOTNET_STARTUP_HOOKS={typeof(NodeSetup).Assembly.Location}", $"CRASH_FILE={CrashFile}"],
    };

    public void Dispose() => _folder.Dispose();

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Running_node_logs_the_cause_flushes_its_telemetry_and_exits_with_1()
    {
        // The kernel keeps the export. A server in this busy process might not read it before the node stops waiting.
        using var collector = new TcpListener(IPAddress.Loopback, 0);
        collector.Start();
        using var node = new NodeProcess(Setup with
        {
            Environment = new Dictionary<string, string>
            {
                ["OTEL_EXPORTER_OTLP_ENDPOINT"] = $"http://{collector.LocalEndpoint}",
                ["OTEL_METRICS_EXPORTER"] = "none",
                ["OTEL_TRACES_EXPORTER"] = "none",
                ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
                ["OTEL_BLRP_SCHEDULE_DELAY"] = "3600000",
            },
        });
        await node.StartAsync();

        await File.WriteAllTextAsync(CrashFile, "");

        AssertCrashed(await node.ExitedAsync(), node.Output);
        Assert.True(collector.Pending(), "The node exported nothing.");
        using var export = await collector.AcceptSocketAsync();
        var request = new byte[export.Available];
        await export.ReceiveAsync(request);
        Assert.True(request.AsSpan().IndexOf("service failed; exiting"u8) >= 0, "The export lacks the crash.");
    }

    [Fact]
    public async Task Starting_node_logs_the_cause_and_exits_with_1()
    {
        await File.WriteAllTextAsync(CrashFile, "");
        using var node = new NodeProcess(Setup);

        await node.StartAsync(untilReady: false);

        AssertCrashed(await node.ExitedAsync(), node.Output);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Relay_logs_the_cause_and_exits_with_1(bool isStarting)
    {
        await File.WriteAllTextAsync(_folder.File, "");
        if (isStarting)
        {
            await File.WriteAllTextAsync(CrashFile, "");
        }

        using var relay = new RelayProcess($"sqlite:{_folder.File}", Setup);
        if (!isStarting)
        {
            await relay.UntilLoggedAsync("Cannot use the cluster");
            await File.WriteAllTextAsync(CrashFile, "");
        }

        AssertCrashed(await relay.ExitedAsync(), relay.Output);
    }

    private static void AssertCrashed(int exitCode, string output)
    {
        Assert.True(exitCode == 1, $"The exit code is {exitCode}:\n{output}");
        Assert.Matches($"crit: .*{Cause}", output);
        Assert.DoesNotMatch("Cannot listen|Cannot use the outbox|Unhandled exception", output);
    }
}
