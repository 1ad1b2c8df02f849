using System.Globalization;
using System.Text.Json;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Messages;
using static Webhook.Tests.Documentation.OperatorShell;

namespace Webhook.Tests.Documentation;

/// <summary>Follows <c>docs/restore.md</c> step by step, while lessons are being completed.</summary>
public sealed class RestorePageTests : IDisposable
{
    private const string Key = "operator-key-of-the-restore-test";

    // The page's examples name these subscriptions.
    private const string Unchanged = "customer-1";
    private const string Cancelled = "customer-2";
    private const string Moved = "customer-3";
    private const string Created = "customer-7";
    private const string Erased = "attempt-4711";

    private const string FormerSecret = "whsec_AfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
    private const string CurrentSecret = "whsec_BfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

    private readonly OperatorShell _shell = new();

    public void Dispose() => _shell.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_lesson_arrives_and_none_reaches_a_former_URL_or_customer_or_has_former_secrets(bool isVolumeLost)
    {
        await using var server = isVolumeLost ? null : await PostgresServer.StartNewAsync();
        var database = server is null ? NodeDatabase.Sqlite(Path.Combine(_shell.DataFolder, "webhook.db")) : await _shell.PreparePostgresAsync(server);
        var setup = new NodeSetup { Database = database, OperatorKey = Key };
        (_shell.Variables["WEBHOOK_URL"], _shell.Variables["WEBHOOK_KEY"]) = (setup.Url.GetLeftPart(UriPartial.Authority), Key);
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        // Processes, because pooled SQLite connections would keep a deleted file open.
        using var node = new NodeProcess(setup);
        using var silent = new NodeProcess(setup with { Settings = ["--Webhook:Delivery:Enabled=false"] });
        await node.StartAsync();
        await using var service = await BusyService.StartAsync(node.ContactPoint);
        await node.CreateSubscriptionAsync(Unchanged, endpoint.UrlOf(Unchanged), authorization: "Bearer their-token");
        await node.CreateSubscriptionAsync(Cancelled, endpoint.UrlOf("former-customer"));
        await node.CreateSubscriptionAsync(Moved, endpoint.UrlOf("former-url"), authorization: "Bearer former-token", secret: FormerSecret);
        service.StartLessons(Unchanged, Cancelled, Moved);
        await UntilOutboxIsCurrentAsync();
        var since = DateTimeOffset.UtcNow.AddMinutes(-10);
        await _shell.RunAsync(Block("backup.md", isVolumeLost ? "mkdir" : "pg_dump"));

        await node.CreateSubscriptionAsync(Moved, endpoint.UrlOf(Moved), authorization: "Bearer current-token", secret: CurrentSecret);
        await node.CreateSubscriptionAsync(Created, endpoint.UrlOf(Created), authorization: "Bearer current-token", secret: CurrentSecret);
        await _shell.RunAsync($"webhook subscription cancel {Cancelled}");
        service.StartLessons(Created);
        await service.CompleteAsync(
            new LessonCompleted(Unchanged, Erased, new User("2", "Ann", "ann@example.com"), new Lesson("1", "A lesson"), DateTimeOffset.UtcNow));
        await Eventually.TrueAsync(() => endpoint.Has(Unchanged, Erased) && endpoint.Has(Created, "lesson-1"), "events arrive after the backup");
        if (isVolumeLost)
        {
            // The supervisor restarts the node on an empty volume, and its rejections empty the outbox.
            await StopAsync(node);
            await _shell.RunAsync("rm --recursive volume/*");
            await node.StartAsync();
            await service.MoreLessonsAsync();
            await service.Database.UntilHandedOverAsync();
        }

        await StepAsync("set -o noclobber");
        await StopAsync(node);
        var before = endpoint.All.Count;
        await StepAsync(isVolumeLost ? "test -s" : "pg_restore");
        await _shell.RunAsync(
            $"webhook database verify --Webhook:Persistence:Provider={database.Provider} '--Webhook:Persistence:ConnectionString={database.ConnectionString}'");
        await silent.StartAsync();
        Assert.Contains("delivery is off", await StepAsync("curl"), StringComparison.OrdinalIgnoreCase);
        // The worst case: the outbox resends before the operator has repaired any subscription.
        await UntilOutboxIsCurrentAsync();
        await service.Database.UntilHandedOverAsync();
        Assert.NotEqual(0, (await _shell.TryAsync(Block("restore.md", "set -o noclobber"))).Code);
        if (isVolumeLost)
        {
            await StepAsync("webhook subscription cancel");
            await silent.CreateSubscriptionAsync(Created, endpoint.UrlOf(Created));
        }
        else
        {
            var report = await StepAsync("webhook subscription import");
            Assert.Contains(Created, report, StringComparison.Ordinal);
            Assert.DoesNotContain("secrets again", report, StringComparison.Ordinal);
        }

        await service.Database.ExecuteAsync(Block("restore.md", "INSERT").Replace(
            "2026-03-01 01:50:00", since.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture), StringComparison.Ordinal));
        await StepAsync("webhook outbox list");
        await Eventually.TrueAsync(async () => await service.Database.ReadAsync(Block("restore.md", "SELECT")) is ["0"], "the backlog is gone");
        await service.Database.ExecuteAsync(Block("restore.md", "CREATE OR REPLACE FUNCTION"));
        await StepAsync("webhook learner erase");
        Assert.Equal(before, endpoint.All.Count);
        await StopAsync(silent);
        await node.StartAsync();
        Assert.DoesNotContain("delivery is off", await StepAsync("curl"), StringComparison.OrdinalIgnoreCase);
        if (isVolumeLost)
        {
            await _shell.RunAsync($"webhook subscription set {Moved} --callback-url {endpoint.UrlOf(Moved)}\nwebhook subscription resume {Moved}");
        }

        await UntilOutboxIsCurrentAsync();
        await service.StopLessonsAsync();
        await Eventually.TrueAsync(() => Missing().Count == 0, () => $"every lesson arrives; missing: {string.Join(", ", Missing())}\n{node.Output}", seconds: 60);
        Assert.DoesNotContain(endpoint.All.Skip(before), post => post.Subscription is "former-url" or "former-customer" || post.WebhookId == Erased);
        Assert.All(endpoint.All.Where(post => post.Subscription == Unchanged), post => Assert.Equal("Bearer their-token", post.Headers["Authorization"]));
        // After a lost volume, the export is empty and has no secrets to restore.
        Assert.All(endpoint.All.Where(post => !isVolumeLost && post.Subscription is Moved or Created), post =>
        {
            var timestamp = long.Parse(post.Headers["webhook-timestamp"], CultureInfo.InvariantCulture);
            Assert.Contains(WebhookSignature.Sign([new Secret(CurrentSecret)], post.WebhookId, timestamp, post.Body), post.Headers["webhook-signature"].Split(' '));
            Assert.Equal("Bearer current-token", post.Headers["Authorization"]);
        });

        List<string> Missing() =>
        [
            .. new[] { Unchanged, Moved, Created }.SelectMany(id => service.EventsOf(id)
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

    private Task<string> StepAsync(string start) => _shell.RunAsync(Block("restore.md", start));
}
