using System.Text.RegularExpressions;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Tests.Mail;

namespace Webhook.Tests.Hosting;

/// <summary>Nodes on large and on tight hosts.</summary>
public sealed class HostResourceTests
{
    [Theory]
    [InlineData("", 4)]
    [InlineData("A", 10)]
    public async Task Node_on_many_cores_has_four_heaps_unless_the_variable_overrides_that(string heapCount, int heaps)
    {
        Linux.Require("a private list of cores");
        using var folder = new TempFolder();
        await File.WriteAllTextAsync(folder.File, "0-63\n");
        const string ShowCores = "for f in online possible; do mount --bind $0 /sys/devices/system/cpu/$f; done; exec \"$@\"";
        using var node = new NodeProcess(new NodeSetup
        {
            Launcher = [.. Linux.Unshare, "--mount", "sh", "-ec", ShowCores, folder.File],
            Environment = new Dictionary<string, string>
            {
                ["DOTNET_PROCESSOR_COUNT"] = "64",
                ["DOTNET_GCHeapCount"] = heapCount,
            },
        });

        await node.StartAsync();

        // Server GC has one thread for each heap.
        var threads = await ToolRun.OfAsync("ps", "-T", "-o", "comm=", "-p", $"{node.ProcessId}");
        Assert.Equal(heaps, threads.Split('\n').Count(name => name == ".NET Server GC"));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Node_works_while_slow_endpoints_use_up_its_file_handles_and_then_delivers_everything()
    {
        Linux.Require("prlimit");
        var respond = new TaskCompletionSource();
        await using var endpoint = new RawEndpoint(async (stream, stop) =>
        {
            await respond.Task.WaitAsync(stop);
            await stream.WriteAsync("HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n"u8.ToArray(), stop);
        });
        await using var mail = await EximServer.StartAsync();
        using var node = new NodeProcess(new NodeSetup
        {
            Launcher = ["prlimit", "--nofile=900:900"],
            OperatorKey = KeyedNode.OperatorKey,
            Settings = [.. mail.NodeSettings, "--Webhook:Delivery:Timeout=00:05:00"],
        });
        await node.StartAsync();
        string[] customers = [.. Enumerable.Range(0, 10).Select(i => $"customer-{i}")];
        foreach (var customer in customers)
        {
            await node.CreateSubscriptionAsync(customer, $"{endpoint.Url}", maxInFlight: 32);
            await SendEventsAsync(node, customer, "2026-03-01T09:30:00Z");
        }

        await Eventually.TrueAsync(() => node.Output.Contains("out of file handles"), () => node.Output, seconds: 60);

        // Each of these needs a new connection, and some need a file too.
        using var client = node.Setup.Connect();
        client.DefaultRequestHeaders.ConnectionClose = true;
        Assert.Contains("<html", await client.GetStringAsync("/"), StringComparison.Ordinal);
        using var email = await client.PostAsJsonAsync("/v1/mail/test", new { to = "customer@example.com" });
        await Eventually.TrueAsync(async () => (await mail.MailsAsync()).Count == 1, "the email arrives");
        await node.CreateSubscriptionAsync("latecomer", $"{endpoint.Url}", maxInFlight: 32);
        await SendEventsAsync(node, "latecomer", "2026-03-01 09:30:00 Europe/Berlin");

        await AssertRefusesConnectionsInTimeAsync(node);

        respond.SetResult();
        foreach (var customer in customers.Append("latecomer"))
        {
            await Eventually.TrueAsync(
                async () => (await node.ReadSubscriptionAsync(customer)).GetProperty("delivered").GetInt32() == 32,
                $"{customer} has all events",
                seconds: 90);
        }
    }

    /// <summary>Database connections can still take the last handle, and a failed load is final.</summary>
    [Fact]
    public async Task Libraries_are_loaded_before_their_first_use()
    {
        Linux.Require("a process's list of mapped files");
        using var node = new NodeProcess();
        await node.StartAsync();

        var mapped = await File.ReadAllTextAsync($"/proc/{node.ProcessId}/maps");

        string[] libraries = ["Npgsql", "MySqlConnector", "MailKit", "jmespath.net.interop", "System.IO.Hashing"];
        Assert.All(libraries, name => Assert.Contains($"/{name}.dll", mapped, StringComparison.Ordinal));
    }

    /// <summary>A reverse proxy keeps a pool of connections open, which must not take the last handles either.</summary>
    private static async Task AssertRefusesConnectionsInTimeAsync(NodeProcess node)
    {
        var pool = new List<HttpClient>();
        try
        {
            await Assert.ThrowsAsync<HttpRequestException>(async () =>
            {
                while (pool.Count < 200)
                {
                    pool.Add(node.Setup.Connect());
                    await pool[^1].GetStringAsync("/healthz/live");
                }
            });
            Assert.InRange(Directory.GetFileSystemEntries($"/proc/{node.ProcessId}/fd").Length, 800, 890);
            await Eventually.TrueAsync(() => node.Output.Contains("Refusing HTTP connections"), () => node.Output);
        }
        finally
        {
            pool.ForEach(client => client.Dispose());
        }
    }

    /// <summary>Sends events of 32 learners, which can all be in flight together.</summary>
    private static async Task SendEventsAsync(NodeProcess node, string subscription, string completedAt)
    {
        var events = Enumerable.Range(0, 32).Select(i => new
        {
            subscription,
            event_id = $"event-{i}",
            payload = new
            {
                user = new { id = $"{i}", name = "Sample Sampleson" },
                lesson = new { id = "1", title = "A Sample Lesson" },
                completed_at = completedAt,
            },
        });
        using var response = await node.Api.PostAsJsonAsync("/v1/events", new { events });
        Assert.Equal(32, Regex.Count(await response.Content.ReadAsStringAsync(), "\"accepted\""));
    }
}
