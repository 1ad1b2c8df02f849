using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Data.Sqlite;
using MySqlConnector;
using Webhook.Cluster.Security;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Persistence;
using Webhook.Tests.Outbox;

namespace Webhook.Tests.Clustering;

/// <summary>Three nodes keep running while the database fails over to a standby that lacks people's changes.</summary>
public sealed class LaggingStandbyTests : IAsyncLifetime, IDisposable
{
    private const string Key = "operator-key-of-the-lagging-standby";
    private const string ErasedLearner = "erased-learner";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private static readonly string[] Customers =
        ["busy", "moved", "rotated", "cancelled", "paused", "dropping", "erasing", "replaying", "emptied"];

    private readonly TempFolder _folder = new();
    private readonly List<IAsyncDisposable> _servers = [];
    private readonly ServiceDatabase _outbox;
    private List<NodeProcess> _nodes = [];
    private ScriptedEndpoint _endpoint = null!;
    private DatabaseLinks? _links;
    private RelayProcess? _relay;
    private int _requests;

    public LaggingStandbyTests() =>
        _outbox = new ServiceDatabase(() => new SqliteConnection($"Data Source={_folder.File};Pooling=False"));

    /// <summary>Each request goes through another node.</summary>
    private NodeProcess Node => _nodes[_requests++ % _nodes.Count];

    private string Log => string.Join('\n', _nodes.Select(ReadLog));

    public async Task InitializeAsync() => _servers.Add(_endpoint = await ScriptedEndpoint.StartAsync());

    public async Task DisposeAsync()
    {
        _relay?.Dispose();
        _nodes.ForEach(node => node.Dispose());
        _links?.Dispose();
        foreach (var server in _servers)
        {
            await server.DisposeAsync();
        }
    }

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql, false)]
    [InlineData(DatabaseProvider.PostgreSql, true)]
    [InlineData(DatabaseProvider.MySql, false)]
    [InlineData(DatabaseProvider.MySql, true)]
    public async Task Nodes_repair_everything_that_they_confirmed_and_say_so(string provider, bool lagOutlastsActors)
    {
        var database = await StartAsync(provider, lagOutlastsActors ? ["--Webhook:Cluster:PassivateAfter=00:00:02"] : []);
        await _outbox.ExecuteAsync(Repository.Read("docs", "samples", "outbox", "sqlite.sql"));
        _relay = new RelayProcess($"sqlite:{_folder.File}", _nodes[0].Setup, Key, listens: false);
        await _relay.UntilLoggedAsync("first checkpoint");
        foreach (var id in Customers)
        {
            await Node.CreateSubscriptionAsync(id, _endpoint.UrlOf(id));
        }

        await Node.CommandAsync("dropping", "pause");
        await SendAsync("before", Customers);
        await SendAsync("erased-before", ["erasing"], ErasedLearner);
        // The first export creates the key of the fingerprints, which then show whether the secrets were repaired.
        await ReadSettingsAsync();
        var failOver = await database.FallBehindAsync();

        await MakeEveryKindOfChangeAsync();
        var settings = await ReadSettingsAsync();
        var audit = await ReadAuditAsync();
        var revocation = await ReadRevocationAsync(database);
        await Eventually.TrueAsync(async () => !lagOutlastsActors || await CountActorsAsync() == 0, () => "passivation", Timeout);
        await failOver();
        await SendAsync("after", ["busy", "moved", "emptied"]);

        await AwaitLogAsync("is repaired|is incomplete");
        await _relay.UntilLoggedAsync("Resending");
        await Eventually.TrueAsync(async () => await ReadResultsAsync(_nodes) is ["0"], () => $"all agree:\n{Log}", Timeout);
        Assert.DoesNotMatch("is incomplete|journal has continued", Log);
        var loss = Assert.Single((await CallAsync(HttpMethod.Get, "cluster/losses")).GetProperty("losses").EnumerateArray());
        Assert.Equal("repaired", loss.GetProperty("result").GetString());
        Assert.Equal(settings, await ReadSettingsAsync());
        Assert.Equal(audit, await ReadAuditAsync());
        Assert.Equal(revocation, await ReadRevocationAsync(database));
        await AwaitStatementAsync("busy", "after delivered", "before delivered", "during delivered");
        await AwaitStatementAsync("created", "during delivered");
        await AwaitStatementAsync("paused", "before delivered", "during undelivered");
        await AwaitStatementAsync("emptied", "after delivered");
        await _outbox.UntilHandedOverAsync();
        Assert.Equal(["removed", "unknown"], (await ReadStatementAsync("dropping")).Select(line => line.Trim()).Order());
        Assert.DoesNotContain(await ReadStatementAsync("busy"), line => line.EndsWith("removed", StringComparison.Ordinal));
        Assert.Empty(await ScanAsync("learners/search"));
        Assert.Equal(1, _endpoint.TimesOf("erasing", "erased-during"));
        Assert.False(_endpoint.Has("emptied", "during"), "A discarded event was delivered.");
        Assert.False(_endpoint.Has("moved", "after"), "An event went to the former URL.");
    }

    [Fact]
    public async Task A_loss_is_never_repaired_if_a_node_dies_with_the_primary()
    {
        var database = await StartAsync(DatabaseProvider.PostgreSql, []);
        var failOver = await database.FallBehindAsync();
        foreach (var id in Customers)
        {
            await Node.CreateSubscriptionAsync(id, _endpoint.UrlOf(id));
        }

        var dead = _nodes[^1];
        dead.Kill();
        await failOver();

        await AwaitLogAsync($"is incomplete\\. Events .*{Regex.Escape(dead.ContactPoint)}");
        Assert.Equal(["2"], await ReadResultsAsync(_nodes[..^1]));
        Assert.DoesNotContain("is repaired", Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_erasure_right_after_the_failover_finds_the_events_that_the_repair_brings_back()
    {
        var database = await StartAsync(DatabaseProvider.PostgreSql, ["--Webhook:Cluster:PassivateAfter=00:00:02"]);
        var failOver = await database.FallBehindAsync();
        var lesson = new
        {
            user = new { id = ErasedLearner, name = "" },
            lesson = new { id = 1, title = "T" },
            completed_at = "2026-03-01T09:30:00Z",
        };
        foreach (var id in Customers)
        {
            await Node.PutSubscriptionAsync(id, new { callback_url = _endpoint.UrlOf(id), pause = true });
            var events = new[] { new { subscription = id, event_id = id, payload = lesson } };
            await CallAsync(HttpMethod.Post, "events", new { events });
            await AwaitStatementAsync(id, $"{id} undelivered");
        }

        await Eventually.TrueAsync(async () => await CountActorsAsync() == 0, () => "passivation", Timeout);
        await failOver();

        Assert.Equal(Customers.Order(), (await ScanAsync("erasures")).Order());
        await AwaitLogAsync("is repaired");
        Assert.Empty(await ScanAsync("learners/search"));
    }

    private static string ReadLog(NodeProcess node)
    {
        using var log = new StreamReader(File.Open(node.Setup.LogFile!, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return log.ReadToEnd();
    }

    /// <summary>The distinct values of the gauge that the alerts use.</summary>
    private static async Task<List<string>> ReadResultsAsync(IEnumerable<NodeProcess> nodes)
    {
        var metrics = await Task.WhenAll(nodes.Select(node => node.Api.GetStringAsync(new Uri("/metrics", UriKind.Relative))));
        var series = Regex.Matches(string.Join('\n', metrics), @"(?m)^webhook_database_loss\{.*since=.*\} (\d)");
        return [.. series.Select(match => match.Groups[1].Value).Distinct()];
    }

    private static Task<int> ReadRevocationAsync(Servers servers)
    {
        var database = Database.Open(servers.Nodes.Provider, $"{servers.Nodes.ConnectionString};Pooling=false");
        return new LinkRevocations(database, TimeProvider.System, Changes.NeverRepeated()).ReadAsync("busy");
    }

    private async Task MakeEveryKindOfChangeAsync()
    {
        await Node.CreateSubscriptionAsync("created", _endpoint.UrlOf("created"));
        await Node.CommandAsync("paused", "pause");
        await Node.CommandAsync("emptied", "pause");
        await SendAsync("during", [.. Customers, "created"]);
        await SendAsync("erased-during", ["erasing"], ErasedLearner);
        await AwaitStatementAsync(
            "erasing", "before delivered", "during delivered", "erased-before delivered", "erased-during delivered");
        Assert.Equal(["erased-before", "erased-during"], (await ScanAsync("erasures")).Order());
        await Node.CreateSubscriptionAsync("moved", _endpoint.UrlOf("elsewhere"));
        await Node.CommandAsync("rotated", "secret");
        await CallAsync(HttpMethod.Delete, "subscriptions/cancelled");
        await CallAsync(HttpMethod.Delete, "subscriptions/dropping/events/before");
        await CallAsync(HttpMethod.Delete, "subscriptions/dropping/events/during");
        await CallAsync(HttpMethod.Delete, "subscriptions/busy/links");
        await CallAsync(HttpMethod.Post, "subscriptions/replaying/replay", new { events = (string[])["before"] });
        await CallAsync(HttpMethod.Delete, "subscriptions/emptied");
        await Node.PutSubscriptionAsync("emptied?discard=true", new { callback_url = _endpoint.UrlOf("emptied") });
    }

    private async Task<Servers> StartAsync(string provider, string[] settings)
    {
        var database = provider == DatabaseProvider.PostgreSql ? await StartPostgreSqlAsync() : await StartMySqlAsync();
        var setups = Enumerable.Range(0, 3).Select(i => new NodeSetup
        {
            Database = database.Nodes,
            OperatorKey = Key,
            Settings = settings,
            LogFile = Path.Combine(_folder.Path, $"node-{i}.log"),
        }).ToList();
        _nodes = setups.ConvertAll(setup => new NodeProcess(setup with { SeedNodes = setups.ConvertAll(s => s.ContactPoint) }));
        await Task.WhenAll(_nodes.Select(node => node.StartAsync()));
        await Eventually.TrueAsync(() => _nodes[0].HasMembersAsync(3), () => Log, Timeout);
        return database;
    }

    private async Task<Servers> StartPostgreSqlAsync()
    {
        var primary = await PostgresServer.StartNewAsync();
        _servers.Add(primary);
        return new Servers(primary.Database, async () =>
        {
            var standby = await primary.StartStandbyAsync();
            _servers.Add(standby);
            await standby.StopAsync();
            return () => primary.FailOverToAsync(standby, TimeSpan.Zero);
        });
    }

    private async Task<Servers> StartMySqlAsync()
    {
        var primary = await MySqlServer.StartPrimaryAsync();
        _servers.Add(primary);
        _links = new DatabaseLinks(primary.Database);
        return new Servers(_links.SingleHost, async () =>
        {
            var replica = await primary.StartReplicaAsync();
            _servers.Add(replica);
            await replica.RunAsync("STOP REPLICA");
            return async () =>
            {
                await primary.KillAsync();
                await replica.RunAsync("SET GLOBAL read_only = OFF");
                _links.First.TargetPort = (int)new MySqlConnectionStringBuilder(replica.Database.ConnectionString).Port;
            };
        });
    }

    private async Task SendAsync(string eventId, string[] subscriptions, string learner = "learner")
    {
        await _outbox.ExecuteAsync(string.Concat(subscriptions.Select(id => $$"""
            INSERT INTO lesson_outbox (subscription_id, event_id, payload) VALUES ('{{id}}', '{{eventId}}', CAST(
              '{"user": {"id": "{{learner}}", "name": ""}, "lesson": {"id": 1, "title": "T"},
                "completed_at": "2026-03-01T09:30:00Z"}' AS BLOB));
            """)));
        await _outbox.UntilHandedOverAsync();
    }

    private async Task<JsonElement> CallAsync(HttpMethod method, string route, object? body = null)
    {
        var text = "";
        await Eventually.TrueAsync(
            async () =>
            {
                using var request = new HttpRequestMessage(method, $"/v1/{route}");
                request.Content = body is null ? null : JsonContent.Create(body);
                request.Headers.Accept.ParseAdd("application/json");
                using var response = await Node.Api.SendAsync(request);
                text = await response.Content.ReadAsStringAsync();
                Assert.True(response.IsSuccessStatusCode || (int)response.StatusCode == 503, $"{route}: {text}");
                return response.IsSuccessStatusCode;
            },
            () => $"{route} succeeds: {text}",
            Timeout);
        return text.Length == 0 ? default : JsonElement.Parse(text);
    }

    /// <summary>Returns the erased learner's event ids. A scan that runs out of time returns a cursor, and must go on.</summary>
    private async Task<List<string>> ScanAsync(string route)
    {
        var eventIds = new List<string>();
        string? after = null;
        do
        {
            var page = await CallAsync(HttpMethod.Post, route, new { id = ErasedLearner, after });
            eventIds.AddRange(page.GetProperty("events").EnumerateArray().Select(e => e.GetProperty("event_id").GetString()!));
            after = page.GetProperty("next").GetString();
        }
        while (after is not null);

        return eventIds;
    }

    private async Task<List<string>> ReadSettingsAsync() =>
        [.. (await CallAsync(HttpMethod.Get, "export")).GetProperty("subscriptions").EnumerateArray().Select(s => $"{s}")];

    /// <summary>Waits for the last change's entry, because entries are written after the response.</summary>
    private async Task<List<string>> ReadAuditAsync()
    {
        List<string> entries = [];
        await Eventually.TrueAsync(
            async () =>
            {
                var changes = (await CallAsync(HttpMethod.Get, "audit")).GetProperty("changes").EnumerateArray();
                entries = [.. changes.Select(e => $"{e.GetProperty("subscription")} {e.GetProperty("change")}").Order()];
                return entries.Count(entry => entry.StartsWith("emptied ", StringComparison.Ordinal)) >= 4;
            },
            () => string.Join('\n', entries));
        return entries;
    }

    private async Task<List<string>> ReadStatementAsync(string id) =>
    [
        .. (await CallAsync(HttpMethod.Get, $"subscriptions/{id}/statement")).GetProperty("events").EnumerateArray()
            .Select(e => $"{e.GetProperty("event_id")} {e.GetProperty("state")}"),
    ];

    private async Task AwaitStatementAsync(string id, params string[] expected)
    {
        List<string> lines = [];
        await Eventually.TrueAsync(
            async () => (lines = await ReadStatementAsync(id))
                .Where(line => !line.EndsWith("unknown", StringComparison.Ordinal)).Order().SequenceEqual(expected),
            () => $"the statement of {id} is complete: {string.Join(", ", lines)}");
    }

    private async Task<int> CountActorsAsync() =>
        (await CallAsync(HttpMethod.Get, "cluster")).GetProperty("regions") is { ValueKind: JsonValueKind.Array } regions
            ? regions.EnumerateArray().Sum(region => region.GetProperty("entities").GetInt32())
            : int.MaxValue;

    private Task AwaitLogAsync(string pattern) =>
        Eventually.TrueAsync(() => Regex.IsMatch(Log, pattern), () => $"'{pattern}' in:\n{Log}", Timeout);

    /// <param name="Nodes">The nodes' database, before and after the failover.</param>
    /// <param name="FallBehindAsync">Leaves a standby at the current state, and returns the failover to it.</param>
    private sealed record Servers(NodeDatabase Nodes, Func<Task<Func<Task>>> FallBehindAsync);
}
