using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Persistence;
using static Webhook.Tests.Documentation.OperatorShell;

namespace Webhook.Tests.Documentation;

/// <summary>Follows the manual's runbooks on an installation whose node has run on a few days of the past two years.</summary>
public sealed class AgedInstallationTests : IAsyncLifetime, IDisposable
{
    private const string SigningSecret = "whsec_AfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
    private const string NewToken = "Bearer new";
    private const int FirstDay = -770;

    /// <summary>The key from day -91 expires yesterday. On day -5, that is too far off for the node to create the next.</summary>
    private static readonly int[] Days = [FirstDay, -91, -5];

    private static readonly string[] Customers = ["busy", "quiet", "dead", "paused", "cancelled"];

    private readonly OperatorShell _shell = new();
    private ScriptedEndpoint _endpoint = null!;
    private NodeSetup _setup = null!;

    private bool IsSqlite => _setup.Database!.Provider == DatabaseProvider.Sqlite;

    public async Task InitializeAsync() =>
        _endpoint = await ScriptedEndpoint.StartAsync(post => post.Subscription == "dead" ? 500 : 200);

    public async Task DisposeAsync() => await _endpoint.DisposeAsync();

    public void Dispose() => _shell.Dispose();

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    public async Task The_runbooks_work_in_the_third_year(string provider)
    {
        await using var postgres = provider == DatabaseProvider.PostgreSql ? await PostgresServer.StartNewAsync() : null;
        await InstallAsync(postgres);
        foreach (var day in Days)
        {
            await RunOnDayAsync(day);
        }

        var report = await _shell.RunAsync("webhook database verify");
        Assert.Matches(@"Secrets decrypted +10\n(?s:.*)The database is sound\.", report);
        await _shell.RunAsync(Block("recovery.md", IsSqlite ? "mkdir \"$BACKUP" : "pg_dump"));
        await RenewCertificatesAsync();
        await ExportWithNewerKeyAsync();
        await RestoreAsync();
        if (IsSqlite)
        {
            await CopyAsync();
        }

        await using var node = new LocalNode(_setup);
        await node.StartAsync();
        await AssertDeliveriesAsync(node);
        Assert.Contains("Sample Sampleson", await ReadRecordsAsync(), StringComparison.Ordinal);
        await _shell.RunAsync("webhook learner erase --id 1");
        Assert.Equal(0, (await node.ReadSubscriptionAsync("dead")).GetProperty("undelivered").GetInt32());
        Assert.DoesNotContain("Sample Sampleson", await ReadRecordsAsync(), StringComparison.Ordinal);
        await RemoveFormerCustomerAsync(node);
        Assert.Contains("The database is sound.", await _shell.RunAsync("webhook database verify"), StringComparison.Ordinal);
    }

    private static async Task StopAsync(NodeProcess node)
    {
        node.Terminate();
        Assert.Equal(0, await node.ExitedAsync());
    }

    private static async Task PostAsync(INode node, string path) =>
        (await node.Api.PostAsync(new Uri($"/v1/{path}", UriKind.Relative), null)).EnsureSuccessStatusCode().Dispose();

    private static async Task PutAsync(INode node, string id, object settings) =>
        (await node.Api.PutAsJsonAsync($"/v1/subscriptions/{id}", settings)).EnsureSuccessStatusCode().Dispose();

    private static long TimestampOf(Received post) => long.Parse(post.Headers["webhook-timestamp"], CultureInfo.InvariantCulture);

    private string Certificate(string file) => Path.Combine(_shell.Folder, "certificates", file);

    private async Task InstallAsync(PostgresServer? postgres)
    {
        var database = postgres is null
            ? NodeDatabase.Sqlite(Path.Combine(_shell.DataFolder, "webhook.db"))
            : await _shell.PreparePostgresAsync(postgres);
        var clock = (await FakeTime.EnvironmentAsync(FirstDay)).Select(variable => $"export {variable.Key}='{variable.Value}'\n");
        await _shell.RunAsync($"{string.Concat(clock)}webhook certificates create certificates");
        _setup = new NodeSetup
        {
            Database = database,
            Settings = [$"--Webhook:Secrets:CertificatePath={Certificate("secrets.pfx")}", "--Webhook:Delivery:Retries=0"],
        };
        _shell.Variables["WEBHOOK_URL"] = _setup.Url.GetLeftPart(UriPartial.Authority);
        _shell.Variables["Webhook__Persistence__Provider"] = database.Provider;
        _shell.Variables["Webhook__Persistence__ConnectionString"] = database.ConnectionString;
        _shell.Variables["Webhook__Secrets__CertificatePath"] = Certificate("secrets.pfx");
        _shell.Variables["Webhook__Delivery__AllowHttp"] = "true";
        _shell.Variables["Webhook__Delivery__AllowedNetworks__0"] = "127.0.0.0/8";
    }

    private async Task RunOnDayAsync(int day)
    {
        using var node = new NodeProcess(_setup with { Environment = await FakeTime.EnvironmentAsync(day) });
        await node.StartAsync();
        if (day == FirstDay)
        {
            await SignUpAsync(node);
        }

        foreach (var id in new[] { "busy", "dead", "paused" })
        {
            await node.HandOverUntilAcceptedAsync(id, $"day{day}");
        }

        await Eventually.TrueAsync(() => _endpoint.Has("busy", $"day{day}"), () => node.Output);
        var sentAt = TimestampOf(_endpoint.All.Last(post => post.Subscription == "busy"));
        Assert.Equal(day, Math.Round((DateTimeOffset.FromUnixTimeSeconds(sentAt) - DateTimeOffset.UtcNow).TotalDays));
        // The hourly export. Its audit entry later proves that the saved audit log reaches back to the backup.
        await PostAsync(node, "export/secrets");
        await StopAsync(node);
    }

    private async Task SignUpAsync(NodeProcess node)
    {
        foreach (var id in Customers)
        {
            await node.CreateSubscriptionAsync(id, _endpoint.UrlOf(id), authorization: $"Bearer {id}", secret: SigningSecret);
        }

        await PutAsync(node, "cancelled", new { contact_email = "former@example.com" });
        await PostAsync(node, "subscriptions/paused/pause");
        await node.HandOverUntilAcceptedAsync("quiet", "first");
        await node.HandOverUntilAcceptedAsync("cancelled", "first");
        await _endpoint.CountAsync(2);
        using var cancel = await node.Api.DeleteAsync(new Uri("/v1/subscriptions/cancelled", UriKind.Relative));
        cancel.EnsureSuccessStatusCode();
    }

    /// <summary>All later nodes use the renewed certificate, and would not start with the expired one.</summary>
    private async Task RenewCertificatesAsync()
    {
        var output = await _shell.RunAsync(Block("security.md", "webhook certificates create certificates --name node sender\n"));
        Assert.DoesNotContain("Warning", output, StringComparison.Ordinal);
        _setup = _setup with
        {
            Settings =
            [
                .. _setup.Settings, $"--Webhook:Remoting:Tls:CertificatePath={Certificate("node.pfx")}",
                $"--Webhook:Remoting:Tls:AuthorityPath={Certificate("authority.pem")}",
            ],
        };
    }

    private async Task ExportWithNewerKeyAsync()
    {
        var keysInBackup = await CountKeysAsync();
        using var node = new NodeProcess(_setup);
        await node.StartAsync();
        Assert.Equal(keysInBackup + 1, await CountKeysAsync());
        await PutAsync(node, "busy", new { authorization = NewToken });
        await _shell.RunAsync(Block("recovery.md", "mkdir -p"));
        await StopAsync(node);
    }

    /// <summary>SQLite's restore leaves the newer key in its folder. A server loses it, and with it the changed secret.</summary>
    private async Task RestoreAsync()
    {
        await _shell.RunAsync(Block("recovery.md", IsSqlite ? "test -s" : "pg_restore"));
        var report = await _shell.RunAsync(
            Block("recovery.md", "env -C"));
        Assert.Contains("The database is sound.", report, StringComparison.Ordinal);
        var paused = Regex.Matches(report, $"(?m)^  ({string.Join('|', Customers)}): .*").Select(line => line.Value).ToList();
        Assert.True(paused.Count == (IsSqlite ? 0 : 1), report);
        Assert.All(paused, line => Assert.Matches("busy: .*secrets again.*authorization", line));
    }

    private async Task CopyAsync()
    {
        var target = await new SharedPostgres().NewDatabaseAsync();
        var output = await _shell.RunAsync(
            $"""
            export Webhook__Persistence__Provider={target.Provider}
            export Webhook__Persistence__ConnectionString='{target.ConnectionString}'
            {Block("databases.md", "env -C /etc/webhook /opt/webhook/webhook database copy")}
            """);
        Assert.Matches(@"Secrets decrypted +10\n(?s:.*)The copy is complete", output);
    }

    private async Task AssertDeliveriesAsync(LocalNode node)
    {
        if (!IsSqlite)
        {
            await PutAsync(node, "busy", new { authorization = NewToken });
            await PostAsync(node, "subscriptions/busy/resume");
        }

        await PostAsync(node, "subscriptions/paused/resume");
        foreach (var id in Customers.Except(["cancelled"]))
        {
            await node.HandOverUntilAcceptedAsync(id, "today");
            await Eventually.TrueAsync(() => FindToday(id) is not null, () => $"{id} gets today's event; {node.Output}");
            var post = FindToday(id)!;
            Assert.Equal(id == "busy" ? NewToken : $"Bearer {id}", post.Headers["Authorization"]);
            Assert.Equal(
                WebhookSignature.Sign([new Secret(SigningSecret)], "today", TimestampOf(post), post.Body),
                post.Headers["webhook-signature"]);
        }

        Assert.Equal([.. Days.Select(day => $"day{day}"), "today"], _endpoint.OrderOf("paused"));
        Assert.Equal(Days.Length + 1, (await node.ReadSubscriptionAsync("dead")).GetProperty("undelivered").GetInt32());

        Received? FindToday(string id) =>
            _endpoint.All.LastOrDefault(post => post.Subscription == id && post.WebhookId == "today");
    }

    private async Task RemoveFormerCustomerAsync(LocalNode node)
    {
        string[] traces = ["former@example.com", _endpoint.UrlOf("cancelled"), "sealed"];
        await SweepAsync(node, days: 0);
        var records = await ReadRecordsAsync("subscription-cancelled");
        Assert.All(traces, trace => Assert.Contains(trace, records, StringComparison.Ordinal));

        await _shell.RunAsync(Block("personal-data.md", "webhook subscription remove")
            .Replace("customer-2", "cancelled", StringComparison.Ordinal));
        await SweepAsync(node, days: 4);
        records = await ReadRecordsAsync("subscription-cancelled");
        Assert.All(traces, trace => Assert.DoesNotContain(trace, records, StringComparison.Ordinal));
    }

    private static async Task SweepAsync(LocalNode node, int days)
    {
        var clock = new LaterClock(TimeSpan.FromDays(days));
        using var sweep = ActivatorUtilities.CreateInstance<RetentionSweep>(node.Services, clock);
        await sweep.RunOnceAsync(CancellationToken.None);
    }

    private async Task<int> CountKeysAsync() => IsSqlite
        ? Directory.GetFiles(Path.Combine(_shell.DataFolder, "keys")).Length
        : await OpenDatabase().ReadAsync(connection => connection.ExecuteAsync<int>("SELECT COUNT(*) FROM webhook_keys"));

    private async Task<string> ReadRecordsAsync(string persistenceId = "%")
    {
        var rows = await OpenDatabase().ReadAsync(connection => connection.QueryToListAsync<byte[]>(
            $"SELECT message FROM journal WHERE persistence_id LIKE '{persistenceId}' "
                + $"UNION ALL SELECT snapshot FROM snapshot WHERE persistence_id LIKE '{persistenceId}'"));
        return string.Concat(rows.Select(Encoding.UTF8.GetString));
    }

    private Database OpenDatabase() => Database.Open(_setup.Database!.Provider, _setup.Database.ConnectionString);
}
