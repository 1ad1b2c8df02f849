using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using MySqlConnector;
using Webhook.Cli.Recovery;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Messages;
using Webhook.Persistence;
using static Webhook.Tests.Documentation.OperatorShell;

namespace Webhook.Tests.Documentation;

/// <summary>Follows "Restore" in <c>docs/recovery.md</c> step by step, while lessons are being completed.</summary>
public sealed class RestorePageTests : IDisposable
{
    private const string Key = "operator-key-of-the-restore-test";

    private const string Unchanged = "customer-1";
    private const string Cancelled = "customer-2";
    private const string Moved = "customer-3";
    private const string Unfiltered = "customer-4";
    private const string Created = "customer-7";
    private const string ErasedFromBackup = "attempt-4710";
    private const string Erased = "attempt-4711";
    private const string Dropped = "attempt-4712";

    private const string FormerSecret = "whsec_AfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
    private const string CurrentSecret = "whsec_BfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

    private readonly OperatorShell _shell = new();

    public void Dispose() => _shell.Dispose();

    [Theory]
    [InlineData(DatabaseProvider.Sqlite, false)]
    [InlineData(DatabaseProvider.Sqlite, true)]
    [InlineData(DatabaseProvider.PostgreSql, false)]
    [InlineData(DatabaseProvider.MySql, false)]
    public async Task Every_lesson_arrives_and_none_reaches_a_former_URL_or_customer_or_has_former_secrets(string provider, bool isVolumeLost)
    {
        await using var postgres = provider == DatabaseProvider.PostgreSql ? await PostgresServer.StartNewAsync() : null;
        await using var mySql = provider == DatabaseProvider.MySql ? await MySqlServer.StartNewAsync() : null;
        var (database, backUp, restore) = await PrepareAsync(postgres, mySql);
        var setup = new NodeSetup { Database = database, OperatorKey = Key };
        (_shell.Variables["WEBHOOK_URL"], _shell.Variables["WEBHOOK_KEY"]) = (setup.Url.GetLeftPart(UriPartial.Authority), Key);
        (_shell.Variables["Webhook__Persistence__Provider"], _shell.Variables["Webhook__Persistence__ConnectionString"]) = database;
        (_shell.Variables["Webhook__Delivery__AllowHttp"], _shell.Variables["Webhook__Delivery__AllowedNetworks__0"]) = ("true", "127.0.0.0/8");
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        // A process, because pooled SQLite connections would keep a deleted file open.
        using var node = new NodeProcess(setup);
        await node.StartAsync();
        await using var service = await BusyService.StartAsync(node.ContactPoint);
        await node.CreateSubscriptionAsync(Unchanged, endpoint.UrlOf(Unchanged), authorization: "Bearer their-token");
        await node.CreateSubscriptionAsync(Cancelled, endpoint.UrlOf("former-customer"));
        await node.CreateSubscriptionAsync(Moved, endpoint.UrlOf("former-url"), authorization: "Bearer former-token", secret: FormerSecret);
        await node.CreateSubscriptionAsync(Unfiltered, endpoint.UrlOf(Unfiltered));
        await _shell.RunAsync($"webhook subscription set {Unfiltered} --filter \"user.id == 'nobody'\"\nwebhook subscription pause {Unchanged}");
        var clearlyLater = DateTimeOffset.UtcNow + ChangeHistory.NodeClockTolerance;
        await service.CompleteAsync(AnnsLesson(ErasedFromBackup));
        service.StartLessons(Unchanged, Cancelled, Moved);
        await UntilOutboxIsCurrentAsync();
        await _shell.RunAsync(backUp);

        await node.CreateSubscriptionAsync(Moved, endpoint.UrlOf(Moved), authorization: "Bearer current-token", secret: CurrentSecret);
        await node.CreateSubscriptionAsync(Created, endpoint.UrlOf(Created), authorization: "Bearer current-token", secret: CurrentSecret);
        await service.CompleteAsync(AnnsLesson(Erased));
        await service.CompleteAsync(Lessons.Sample(Unchanged, Dropped));
        await service.Database.UntilHandedOverAsync();
        await _shell.RunAsync(
            $"""
            webhook subscription cancel {Cancelled}
            webhook subscription set {Unfiltered} --filter ''
            webhook event drop {Unchanged} {Dropped}
            webhook learner erase ann@example.com
            webhook subscription resume {Unchanged}
            """);
        service.StartLessons(Created, Unfiltered);
        await Eventually.TrueAsync(() => endpoint.Has(Created, "lesson-1"), "events arrive after the backup");
        if (isVolumeLost)
        {
            await Eventually.TrueAsync(() => DateTimeOffset.UtcNow > clearlyLater, "an export is clearly newer than the backup");
            // The supervisor restarts the node on an empty volume, and its rejections empty the outbox.
            await _shell.RunAsync("webhook subscription export --output json --with-secrets > hourly.json");
            await StopAsync(node);
            await _shell.RunAsync("rm --recursive volume/*");
            await node.StartAsync();
            await service.MoreLessonsAsync();
            await service.Database.UntilHandedOverAsync();
        }

        await _shell.RunAsync($"{Block("recovery.md", "mkdir -p")}\necho ann@example.com >> learners.txt");
        await StopAsync(node);
        var before = endpoint.All.Count;
        await _shell.RunAsync(restore);
        var recover = Block("recovery.md", "env -C");
        if (isVolumeLost)
        {
            Assert.Contains("no subscriptions", (await _shell.TryAsync(recover)).Error, StringComparison.Ordinal);
            await _shell.RunAsync("cp hourly.json restore/subscriptions.json");
        }
        else
        {
            await KillRecoveryHalfwayAsync(setup);
        }

        var report = await _shell.RunAsync(recover);
        await service.Database.ExecuteAsync(Repository.Read("docs", "samples", "outbox", "erase-postgresql.sql"));
        Assert.Equal(isVolumeLost, report.Contains("missing changes", StringComparison.Ordinal));
        Assert.Equal(before, endpoint.All.Count);
        await node.StartAsync();
        // If the audit log was lost with the volume, nothing proves that the changes were the customers' own.
        var paused = Regex.Matches(report, @"^  (customer-\d): ", RegexOptions.Multiline).Select(match => match.Groups[1].Value).ToList();
        Assert.Equal(isVolumeLost ? [Unchanged, Moved] : [Unchanged], paused);
        await UntilOutboxIsCurrentAsync();
        await _shell.RunAsync(
            string.Join('\n', Regex.Matches(report, "(?m)^  webhook event drop .*").Select(line => line.Value)));
        foreach (var id in paused)
        {
            await _shell.RunAsync($"webhook subscription resume {id}");
        }

        await service.StopLessonsAsync();
        await Eventually.TrueAsync(
            () => Missing().Count == 0,
            () => $"every lesson arrives; missing: {string.Join(", ", Missing())}\n{node.Output}",
            seconds: 60);
        Assert.DoesNotContain(
            endpoint.All.Skip(before),
            post => post.Subscription is "former-url" or "former-customer" || post.WebhookId is ErasedFromBackup or Erased);
        Assert.True(isVolumeLost || !endpoint.Has(Unchanged, Dropped));
        Assert.All(endpoint.All.Where(post => post.Subscription == Unchanged), post => Assert.Equal("Bearer their-token", post.Headers["Authorization"]));
        Assert.All(endpoint.All.Where(post => post.Subscription is Moved or Created), post =>
        {
            var timestamp = long.Parse(post.Headers["webhook-timestamp"], CultureInfo.InvariantCulture);
            Assert.Contains(
                WebhookSignature.Sign([new Secret(CurrentSecret)], post.WebhookId, timestamp, post.Body),
                post.Headers["webhook-signature"].Split(' '));
            Assert.Equal("Bearer current-token", post.Headers["Authorization"]);
        });

        List<string> Missing() =>
        [
            .. new[] { Unchanged, Moved, Unfiltered, Created }.SelectMany(id => service.EventsOf(id)
                .Where(eventId => !endpoint.Has(id, eventId) && !(id == Moved && endpoint.Has("former-url", eventId)))
                .Select(eventId => $"{id}/{eventId}")),
        ];

        Task UntilOutboxIsCurrentAsync() => Eventually.TrueAsync(
            async () => JsonSerializer.Deserialize<JsonElement>(await node.Api.GetStringAsync(new Uri("/v1/outboxes", UriKind.Relative)))
                .GetProperty("outboxes").EnumerateArray().Any(outbox => outbox.GetProperty("status").GetString() == "current"),
            "the outbox is on the current epoch",
            seconds: 60);
    }

    private static Task<int> StopAsync(NodeProcess node)
    {
        node.Terminate();
        return node.ExitedAsync();
    }

    private static LessonCompleted AnnsLesson(string eventId) =>
        new(Unchanged, eventId, new User("2", "Ann", "ann@example.com"), new Lesson("1", "A lesson"), DateTimeOffset.UtcNow);

    /// <summary>Returns a new database, with the manual's commands that back it up and restore it.</summary>
    private async Task<(NodeDatabase Database, string BackUp, string Restore)> PrepareAsync(PostgresServer? postgres, MySqlServer? mySql)
    {
        if (postgres is not null)
        {
            return (await _shell.PreparePostgresAsync(postgres), Block("recovery.md", "pg_dump"), Block("recovery.md", "pg_restore"));
        }

        if (mySql is null)
        {
            return (
                NodeDatabase.Sqlite(Path.Combine(_shell.DataFolder, "webhook.db")), Block("recovery.md", "mkdir \"$BACKUP"),
                Block("recovery.md", "test -s"));
        }

        var login = new MySqlConnectionStringBuilder((await mySql.NewDatabaseAsync()).ConnectionString) { Database = "webhook" };
        await File.WriteAllTextAsync(Path.Combine(_shell.Folder, ".my.cnf"), $"[client]\nhost={login.Server}\nport={login.Port}\npassword={login.Password}\n");
        var (client, dump) = MySqlServer.IsMariaDb ? ("mariadb", "mariadb-dump") : ("mysql", "mysqldump");
        return (
            NodeDatabase.MySql(login.ConnectionString), Block("recovery.md", dump),
            Block("recovery.md", "tail").Replace("mysql ", $"{client} ", StringComparison.Ordinal));
    }

    /// <summary>Kills a recovery as soon as it has verified the database, which leaves its heartbeat behind.</summary>
    private async Task KillRecoveryHalfwayAsync(NodeSetup setup)
    {
        var files = Path.Combine(_shell.Folder, "restore");
        using var recovery = new NodeProcess(setup with
        {
            Command = ["database", "recover", "--keep-running", "--import", $"{files}/subscriptions.json", "--audit", $"{files}/audit.json"],
        });
        await recovery.StartAsync(untilReady: false);
        await Eventually.TrueAsync(() => recovery.Output.Contains("is sound", StringComparison.Ordinal), () => recovery.Output, seconds: 120);
        recovery.Kill();
        await recovery.ExitedAsync();
    }
}
