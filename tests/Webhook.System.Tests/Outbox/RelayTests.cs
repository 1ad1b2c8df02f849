using System.Diagnostics;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Npgsql;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

public sealed class RelayTests
{
    private const string Key = "sender-key-0123456789-0123456789-0123456789";

    private readonly List<string> _committed = [];

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Exactly_the_committed_rows_arrive_despite_a_wrong_key_a_kill_an_outage_and_a_restore()
    {
        using var folder = new TempFolder();
        await using var clusterServer = await PostgresServer.StartNewAsync();
        await using var serviceServer = await PostgresServer.StartNewAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = new LocalNode(new NodeSetup
        {
            Database = clusterServer.Database,
            OperatorKey = $"operator-{Guid.NewGuid():N}",
            Settings = ["--Webhook:ApiKeys:1:Name=relay", $"--Webhook:ApiKeys:1:Key={Key}", "--Webhook:ApiKeys:1:Role=sender"],
        });
        await node.StartAsync();
        await node.CreateSubscriptionAsync("a", endpoint.UrlOf("a"));
        // Nothing is delivered before the restore, so lost events can only arrive by being resent.
        (await node.Api.PostAsync("/v1/subscriptions/a/pause", null)).EnsureSuccessStatusCode();
        var database = new ServiceDatabase(() => new NpgsqlConnection($"{serviceServer.ConnectionString};Pooling=false"));
        await database.ExecuteAsync(Repository.Read("docs", "samples", "outbox", "postgresql.sql"));

        await InsertAsync(database);
        using var wrong = new RelayProcess(serviceServer.ConnectionString, node.Setup, $"wrong-{Key}");
        await wrong.UntilLoggedAsync("Failed to send events");
        await wrong.UntilReadinessAsync(HttpStatusCode.ServiceUnavailable);
        Assert.Equal(0, await wrong.StopAsync());
        Assert.DoesNotContain(Key, wrong.Output, StringComparison.Ordinal);

        using var first = new RelayProcess(serviceServer.ConnectionString, node.Setup, Key);
        await first.UntilLoggedAsync("first checkpoint");
        using var second = new RelayProcess(serviceServer.ConnectionString, node.Setup, Key);
        await second.UntilReadinessAsync(HttpStatusCode.OK);
        await clusterServer.BackUpAsync(folder.File);
        await InsertAsync(database);
        first.Kill();
        await InsertAsync(database);

        await serviceServer.KillAsync();
        await second.UntilReadinessAsync(HttpStatusCode.ServiceUnavailable);
        Assert.Equal("Healthy", await second.Http.GetStringAsync("/healthz/live"));
        await serviceServer.StartAsync();
        await second.UntilReadinessAsync(HttpStatusCode.OK);
        await database.UntilHandedOverAsync();

        await node.StopAsync();
        await second.UntilReadinessAsync(HttpStatusCode.ServiceUnavailable);
        await InsertAsync(database);
        await clusterServer.RestoreAsync(folder.File);
        await node.RecoverAsync();
        await node.StartAsync();
        (await node.Api.PostAsync("/v1/subscriptions/a/resume", null)).EnsureSuccessStatusCode();

        await Eventually.TrueAsync(() => _committed.All(id => endpoint.Has("a", id)), () => $"all arrive:\n{second.Output}");
        await database.UntilHandedOverAsync();
        Assert.Equal(_committed.Count, endpoint.Distinct);
        var metrics = await second.Http.GetStringAsync("/metrics");
        Assert.Matches(@"\nwebhook_outbox_recovered_total\S* [1-9]", metrics);
        await Eventually.TrueAsync(
            async () => (await second.Http.GetStringAsync("/metrics"))
                .Contains("webhook_outbox_oldest_age_seconds", StringComparison.Ordinal),
            "the backlog is measured again after the database outage");
        Assert.Equal(0, await second.StopAsync());
        Assert.Equal([""], await database.ReadAsync("SELECT event_id FROM lesson_outbox"));
    }

    [Fact]
    public async Task A_relay_that_may_not_create_its_tables_names_the_SQL_and_starts_once_they_exist()
    {
        await using var server = await PostgresServer.StartNewAsync();
        await using var node = new LocalNode(new NodeSetup());
        await node.StartAsync();
        var owner = new ServiceDatabase(() => new NpgsqlConnection(server.ConnectionString));
        await owner.ExecuteAsync("CREATE ROLE relay LOGIN PASSWORD 'hush/1'");
        var address = new NpgsqlConnectionStringBuilder(server.ConnectionString);

        using var relay = new RelayProcess($"postgres://relay:hush%2F1@127.0.0.1:{address.Port}/{address.Database}", node.Setup);
        await relay.UntilLoggedAsync("CREATE TABLE");
        await relay.UntilReadinessAsync(HttpStatusCode.ServiceUnavailable);
        var sql = relay.Output[relay.Output.IndexOf("DO $$", StringComparison.Ordinal)..].Split('\n')[0];
        await owner.ExecuteAsync($"{sql} GRANT SELECT, INSERT, UPDATE, DELETE ON lesson_outbox, lesson_outbox_kept TO relay");

        await relay.UntilReadinessAsync(HttpStatusCode.OK);
        await InsertAsync(owner);
        await owner.UntilHandedOverAsync();
        Assert.DoesNotContain("hush", relay.Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_relay_deletes_kept_events_after_its_keep_period_and_no_sooner()
    {
        var connection = (await new SharedPostgres().NewDatabaseAsync()).ConnectionString;
        var database = new ServiceDatabase(() => new NpgsqlConnection(connection));
        await new OutboxTable(database.Connect, TimeSpan.FromDays(3)).CreateAsync(default);
        await database.InsertKeptAsync(hoursAgo: 71);
        await database.InsertKeptAsync(hoursAgo: 73);
        await using var proxy = await EventBlockingProxy.StartAsync();

        using var relay = new RelayProcess(connection, proxy.Setup, keep: "3d");

        await Eventually.TrueAsync(async () => (await database.KeptIdsAsync()).Count < 2, () => $"it purges:\n{relay.Output}");
        Assert.Equal(["71-hours-old"], await database.KeptIdsAsync());
    }

    [Fact]
    public async Task An_expired_rejection_is_deleted_on_a_machine_that_has_just_booted()
    {
        Linux.Require("a time namespace");
        var connection = (await new SharedPostgres().NewDatabaseAsync()).ConnectionString;
        var database = new ServiceDatabase(() => new NpgsqlConnection(connection));
        await new LessonOutbox(database.Connect).CreateTableAsync();
        await InsertAsync(database);
        await database.ExecuteAsync("UPDATE lesson_outbox SET reason = 'TooLarge', expires_at = '2000-01-01' WHERE id > 0");
        Assert.NotEmpty(await database.ReasonsAsync());
        await using var proxy = await EventBlockingProxy.StartAsync();
        var uptime = Stopwatch.GetTimestamp() / Stopwatch.Frequency;
        string[] justBooted = [.. Linux.Unshare, "--time", $"--monotonic=-{uptime}"];

        using var relay = new RelayProcess(connection, proxy.Setup with { Launcher = justBooted });

        await Eventually.TrueAsync(async () => await database.ReasonsAsync() is [], () => relay.Output, seconds: 120);
    }

    [Fact]
    public async Task A_relay_stops_with_exit_code_0_while_its_database_is_silent()
    {
        using var links = new DatabaseLinks(await new SharedPostgres().NewDatabaseAsync());
        await using var node = new LocalNode(new NodeSetup());
        await node.StartAsync();
        using var relay = new RelayProcess(links.SingleHost.ConnectionString, node.Setup);
        await relay.UntilReadinessAsync(HttpStatusCode.OK);

        links.Silence();
        await relay.UntilReadinessAsync(HttpStatusCode.ServiceUnavailable);

        // Without its own limit, the relay would wait for the host's 30 seconds, and then for the driver.
        Assert.Equal(0, await relay.StopAsync().WaitAsync(TimeSpan.FromSeconds(25)));
    }

    [Fact]
    public async Task A_relay_stops_with_exit_code_0_while_a_statement_is_hanging()
    {
        using var links = new DatabaseLinks(await new SharedPostgres().NewDatabaseAsync());
        await using var proxy = await EventBlockingProxy.StartAsync();
        // With these timeouts, only the relay's own limit can end the wait.
        using var relay = new RelayProcess($"{links.SingleHost.ConnectionString};Timeout=600;Command Timeout=600", proxy.Setup);
        await relay.UntilReadinessAsync(HttpStatusCode.OK);

        await links.First.SilenceAtAsync("length(payload)").WaitAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(0, await relay.StopAsync().WaitAsync(TimeSpan.FromSeconds(25)));
    }

    [Fact]
    public async Task A_relay_that_gets_checkpoints_but_no_receipts_is_not_ready()
    {
        var connection = (await new SharedPostgres().NewDatabaseAsync()).ConnectionString;
        await using var proxy = await EventBlockingProxy.StartAsync();
        using var relay = new RelayProcess(connection, proxy.Setup);
        await relay.UntilReadinessAsync(HttpStatusCode.OK);

        await InsertAsync(new ServiceDatabase(() => new NpgsqlConnection(connection)));

        await relay.UntilLoggedAsync("No receipts");
        using var response = await relay.Http.GetAsync("/healthz/ready");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.Contains("receipts", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    /// <summary>Commits 20 rows, and rolls back 20 others.</summary>
    private Task InsertAsync(ServiceDatabase database)
    {
        var ids = Enumerable.Range(_committed.Count, 20).Select(number => $"event-{number}").ToList();
        _committed.AddRange(ids);
        return database.ExecuteAsync(
            string.Concat(ids.Select(id => $"BEGIN; {Insert($"never-{id}")}; ROLLBACK; BEGIN; {Insert(id)}; COMMIT;")));

        static string Insert(string id) => $$"""
            INSERT INTO lesson_outbox (subscription_id, event_id, payload) VALUES ('a', '{{id}}',
              '{"user": {"id": 1, "name": ""}, "lesson": {"id": 1, "title": "T"}, "completed_at": "2026-03-01T09:30:00Z"}')
            """;
    }

    /// <summary>Responds like a cluster behind a firewall that blocks only events.</summary>
    private sealed class EventBlockingProxy : LoopbackServer
    {
        private EventBlockingProxy()
        {
            Routes.Map("/v1/outboxes/{id}/checkpoint", () => Results.Json(new { epoch = "epoch" }));
            Routes.Map("/v1/events", () => Results.StatusCode(StatusCodes.Status403Forbidden));
        }

        public NodeSetup Setup => new() { HttpPort = new Uri(Address).Port };

        public static Task<EventBlockingProxy> StartAsync() => StartAsync(new EventBlockingProxy());
    }
}
