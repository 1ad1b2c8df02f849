using System.Net;
using System.Text.RegularExpressions;
using Webhook.Cli.Recovery;
using Webhook.Domain;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Cli;

/// <summary>How <c>database recover</c> treats other nodes and senders. The runbook's test covers what it restores.</summary>
public sealed class RecoverCommandTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Recovery_refuses_to_run_next_to_a_node_and_keeps_nodes_and_senders_out_while_it_runs()
    {
        var setup = new NodeSetup { Database = NodeDatabase.Sqlite(_folder.File), OperatorKey = "operator-key-of-the-recovery-test" };
        setup = setup with { SeedNodes = [setup.ContactPoint] };
        using var node = new NodeProcess(setup);
        await node.StartAsync();
        await node.CreateSubscriptionAsync("customer-1", "http://127.0.0.1:1/hook");

        var (code, _, error) = await CommandRunner.RunAsync(["database", "recover", .. setup.Arguments(_folder.Path)]);
        Assert.Equal(1, code);
        Assert.Contains(setup.ContactPoint, error, StringComparison.Ordinal);
        Assert.True(await node.IsReadyAsync());
        node.Terminate();
        await node.ExitedAsync();

        // A node would reject these remoting settings, which lack a public host name.
        using var recovery = new NodeProcess(
            setup with { Command = ["database", "recover", "--keep-running"], Settings = ["--Webhook:Remoting:HostName=0.0.0.0"] });
        await recovery.StartAsync(untilReady: false);
        await Eventually.TrueAsync(() => recovery.Output.Contains("Ctrl+C", StringComparison.Ordinal), () => recovery.Output, seconds: 120);
        using var api = new HttpClient { BaseAddress = new Uri(Regex.Match(recovery.Output, @"http://127\.0\.0\.1:\d+").Value) };
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(HttpMethod.Post, "/v1/subscriptions/customer-1/pause"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusAsync(HttpMethod.Post, "/v1/subscriptions/unknown/events"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusAsync(HttpMethod.Post, "/v1/events"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusAsync(HttpMethod.Get, "/v1/outboxes/lessons/checkpoint"));

        using var silent = new NodeProcess(
            setup with { RemotingPort = Ports.Free(), HttpPort = Ports.Free(), Settings = ["--Webhook:Delivery:Enabled=false"] });
        foreach (var other in new[] { node, silent })
        {
            await other.StartAsync(untilReady: false);
            await Eventually.TrueAsync(() => other.Output.Contains("has not joined", StringComparison.Ordinal), () => other.Output, seconds: 120);
            Assert.False(await other.IsReadyAsync());
        }

        silent.Kill();
        recovery.Terminate();
        Assert.Equal(0, await recovery.ExitedAsync());
        await node.UntilReadyAsync(TimeSpan.FromMinutes(2));
        Assert.Equal("Paused", (await node.ReadSubscriptionAsync("customer-1")).GetProperty("phase").GetString());

        var audit = RecoveryInput.ParseAuditLog(await node.Api.GetStringAsync(new Uri("/v1/audit", UriKind.Relative)));
        Assert.Equal([AuditNames.ExportSecrets], audit.Where(change => change.IsByRecovery).Select(change => change.Change));

        async Task<HttpStatusCode> StatusAsync(HttpMethod method, string path)
        {
            using var request = new HttpRequestMessage(method, path)
            {
                Content = path.EndsWith("events", StringComparison.Ordinal) ? JsonContent.Create(new { }) : null
            };
            using var response = await api.SendAsync(request);
            return response.StatusCode;
        }
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Recovery_delivers_no_event_because_its_URL_may_be_outdated()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        var delivering = node.Setup;
        node.Setup = delivering with { Settings = ["--Webhook:Delivery:Enabled=false"] };
        await node.StartAsync(health: "Degraded");
        await node.CreateSubscriptionAsync("a", endpoint.Url);
        await node.HandOverUntilAcceptedAsync("a", "event-1");
        await node.StopAsync();
        node.Setup = delivering;

        await node.RunAsync(0, "recover");

        Assert.Empty(endpoint.All);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Lost_keys_stop_a_recovery_until_the_operator_accepts_that_the_subscriptions_with_secrets_are_paused()
    {
        await using var node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        await node.StartAsync();
        await node.CreateSubscriptionAsync("plain", "http://127.0.0.1:1/hook");
        await node.CreateSubscriptionAsync("signed", "http://127.0.0.1:1/hook", secret: "whsec_AfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw");
        await node.StopAsync();
        Directory.Delete(Path.Combine(node.Folder, "keys"), recursive: true);

        Assert.Contains("add-key", await node.RunAsync(1, "recover", "--lost-keys"), StringComparison.Ordinal);
        await node.RunAsync(0, "add-key");
        Assert.Matches("certificate.*--lost-keys", await node.RunAsync(1, "recover"));
        var report = await node.RunAsync(0, "recover", "--lost-keys");

        Assert.Matches(@"are paused.*\s+signed: .*secret", report);
        Assert.DoesNotContain("plain:", report, StringComparison.Ordinal);
        await node.StartAsync();
        Assert.Equal("Paused", (await node.ReadSubscriptionAsync("signed")).GetProperty("phase").GetString());
        await node.CreateSubscriptionAsync("signed", "http://127.0.0.1:1/hook", secret: "whsec_BfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw");
        // A node would reject this setting without a public host name.
        node.Setup = node.Setup with { Settings = ["--Webhook:Remoting:HostName=0.0.0.0"] };
        Assert.Matches("Warning: signed: .*previous", await node.RunAsync(0, "verify"));
    }

    [Fact]
    public async Task A_repeated_run_refuses_only_an_export_that_is_older_than_an_imported_export()
    {
        await using var node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        await node.StartAsync();
        await node.CreateSubscriptionAsync("a", "http://127.0.0.1:1/hook");
        await node.StopAsync();
        var now = DateTimeOffset.UtcNow;

        await RecoverAsync(0, hoursAgo: 2);
        await RecoverAsync(0, hoursAgo: 1);
        Assert.Contains("newer export", await RecoverAsync(1, hoursAgo: 2), StringComparison.Ordinal);
        await RecoverAsync(0, hoursAgo: 1);

        async Task<string> RecoverAsync(int code, int hoursAgo)
        {
            var file = Path.Combine(_folder.Path, "export.json");
            await File.WriteAllTextAsync(file, $$"""
                {"exported_at":"{{now.AddHours(-hoursAgo):O}}","subscriptions":[{"id":"b","callback_url":"http://127.0.0.1:1/"}]}
                """);
            return await node.RunAsync(code, "recover", "--import", file);
        }
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_missing_database_is_not_created()
    {
        var (code, _, error) = await CommandRunner.RunAsync("database", "recover", $"--Webhook:Persistence:ConnectionString=Data Source={_folder.File}");

        Assert.Equal(1, code);
        Assert.Contains("Do not start", error, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }
}
