using System.Net;
using System.Text;
using System.Text.Json;
using LinqToDB.Data;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cli;
using Webhook.Cli.Recovery;
using Webhook.Cli.Transfer;
using Webhook.Cluster.Security;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Cli.Recovery;

/// <summary>Recovers copies of one backup. Each subscription is named after what happened to it since.</summary>
public sealed class RecovererTests(RecovererTests.Incident incident) : IClassFixture<RecovererTests.Incident>, IDisposable
{
    private const string OldUrl = "https://example.com/old";
    private const string NewUrl = "https://example.com/new";
    private const string Key = "key-of-the-recovery-in-these-tests";

    private readonly TempFolder _folder = new();
    private readonly Interruption _interruption = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Every_change_is_repeated_and_only_doubtful_subscriptions_are_paused_wherever_earlier_runs_were_interrupted()
    {
        await using var node = await RestoreAsync();

        var (report, output) = await RecoverAfterInterruptionsAsync(node, incident.Export, incident.AuditLog, "ann@example.com");

        Assert.Equal(["changed-late", "dropped", "dropped-many", "returned", "transferred"], report.Paused);
        Assert.Equal(
            ["changed-late", "dropped", "dropped-many", "paused", "returned", "transferred"], await InPhaseAsync(node, "Paused"));
        Assert.Equal("Paused", await ReadAsync(node, "paused-late", "phase"));
        Assert.Equal("Idle", await ReadAsync(node, "resumed-late", "phase"));
        Assert.Equal(["cancelled", "removed"], await InPhaseAsync(node, "Cancelled"));
        Assert.False((await node.GetAsync("/v1/subscriptions/removed")).GetProperty("authorization_set").GetBoolean());
        Assert.DoesNotContain("removed", report.Reasons.Keys);
        Assert.Equal(["signed-up-late"], report.Missing);
        Assert.Equal(NewUrl, (await node.GetAsync("/v1/subscriptions/moved")).GetProperty("callback_url").GetString());
        Assert.Equal("course.completed", $"{(await node.GetAsync("/v1/subscriptions/moved")).GetProperty("event_types")[0]}");
        Assert.True((await node.GetAsync("/v1/subscriptions/signed-up")).GetProperty("authorization_set").GetBoolean());
        Assert.Equal(["kept"], await QueuedAsync(node, "dropped"));
        Assert.Empty(await QueuedAsync(node, "erased"));
        Assert.Contains("subscription_id = 'dropped' AND event_id IN ('after-backup')", output, StringComparison.Ordinal);
        Assert.DoesNotContain("ann@", output, StringComparison.Ordinal);
        Assert.Matches(@"(?s)new link[^\n]*\n  invited\s.*  unlinked\s", output);
        Assert.Empty(report.Unlinked.Intersect(["moved", "removed", "cancelled", "came-and-went"]));
        var revocations = node.Services.GetRequiredService<LinkRevocations>();
        foreach (var id in new[] { "unlinked", "invited", "transferred", "moved" })
        {
            Assert.Equal((id, id != "moved"), (id, await revocations.ReadAsync(id) > 0));
        }
    }

    [Fact]
    public async Task An_export_restores_customers_and_their_pauses_and_a_later_pause_is_repeated()
    {
        await using var node = await RestoreAsync();
        string[] ids = ["gets-customer", "later-pause", "keeps-customer", "new"];
        foreach (var id in ids[..3])
        {
            var settings = new { callback_url = OldUrl, customer = id == "gets-customer" ? null : "acme" };
            await node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", JsonSerializer.Serialize(settings));
        }

        var at = DateTimeOffset.UtcNow;
        var rows = ids.Select(id => new
        {
            id,
            callback_url = OldUrl,
            customer = id == "keeps-customer" ? null : "acme",
            name = "HR",
            paused = false,
            customer_paused = id is "gets-customer" or "new",
            cancelled = false,
            secret_set = false,
        });
        var export = JsonSerializer.SerializeToUtf8Bytes(new { exported_at = at, node_time = true, subscriptions = rows });
        AuditChange lost = new(at.AddMinutes(1), "portal link", "customer pause", "later-pause", null, null);

        var (report, _) = await RecoverAsync(node, export, [lost], learners: null);

        Assert.Empty(report.Paused.Intersect(ids));
        string[] pauses = ["""["customer"]""", """["customer"]""", "", """["customer"]"""];
        Assert.Equal(pauses, await Task.WhenAll(ids.Select(id => ReadAsync(node, id, "paused_by"))));
        Assert.All(await Task.WhenAll(ids.Select(id => ReadAsync(node, id, "customer"))), text => Assert.Equal("acme", text));
    }

    [Fact]
    public async Task Without_an_audit_log_that_reaches_the_backup_a_changed_URL_stays_paused_wherever_earlier_runs_were_interrupted()
    {
        await using var node = await RestoreAsync();

        var (report, output) = await RecoverAfterInterruptionsAsync(node, incident.Export, incident.AuditLog[..1], learners: null);

        // The exported pause is listed only if an earlier run has imported it.
        Assert.Equal(["moved", "resumed", "returned", "transferred"], report.Paused.Where(id => id != "paused"));
        Assert.Equal(["moved", "paused", "resumed", "returned", "transferred"], await InPhaseAsync(node, "Paused"));
        Assert.Contains("may not reach back", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_an_export_every_subscription_that_the_audit_log_shows_as_changed_is_paused()
    {
        await using var node = await RestoreAsync();

        var (report, _) = await RecoverAsync(node, export: null, incident.AuditLog, learners: null);

        Assert.Equal(
            ["cancelled", "changed-late", "dropped", "dropped-many", "erased", "lessons-again", "moved", "paused", "resumed",
                "rotated", "transferred"],
            report.Paused);
        Assert.Equal(["returned", "signed-up", "signed-up-late"], report.Missing);
        Assert.True(report.HasOpenSteps);
    }

    [Fact]
    public async Task An_export_without_secrets_pauses_the_subscriptions_whose_secrets_are_new()
    {
        await using var node = await RestoreAsync();

        var (report, _) = await RecoverAsync(node, incident.ExportWithoutSecrets, incident.AuditLog, "ann@example.com");

        Assert.Equal(
            ["changed-late", "dropped", "dropped-many", "returned", "rotated", "signed-up", "transferred"], report.Paused);
        Assert.Contains("authorization", Assert.Single(report.Reasons["signed-up"]).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"event_types\":null,")]
    [InlineData("")]
    public async Task A_customer_who_went_back_to_lessons_loses_the_list_even_if_the_export_omits_it(string field)
    {
        await using var node = await RestoreAsync();
        Assert.True((await node.GetAsync("/v1/subscriptions/lessons-again")).TryGetProperty("event_types", out _));
        var export = Encoding.UTF8.GetString(incident.Export);
        Assert.Contains("\"event_types\":null,", export, StringComparison.Ordinal);
        export = export.Replace("\"event_types\":null,", field, StringComparison.Ordinal);

        var (report, _) = await RecoverAsync(node, Encoding.UTF8.GetBytes(export), incident.AuditLog, "ann@example.com");

        Assert.True(report.HasSucceeded);
        Assert.DoesNotContain("lessons-again", report.Paused);
        Assert.False((await node.GetAsync("/v1/subscriptions/lessons-again")).TryGetProperty("event_types", out _));
    }

    [Fact]
    public async Task A_CSV_export_cannot_remove_a_list_so_only_that_customer_is_paused_for_it()
    {
        await using var node = await RestoreAsync();

        var (report, output) = await RecoverAsync(node, incident.CsvExport, incident.AuditLog, "ann@example.com");

        Assert.True(report.HasSucceeded, output);
        Assert.Contains("lessons-again", report.Paused);
        Assert.Contains(report.Reasons["lessons-again"], reason => reason.DoubtsFilter);
        Assert.DoesNotContain("moved", report.Paused);
        Assert.Equal(NewUrl, (await node.GetAsync("/v1/subscriptions/moved")).GetProperty("callback_url").GetString());
    }

    [Fact]
    public async Task A_mistyped_learner_is_not_counted_and_the_subscription_that_holds_their_event_is_paused()
    {
        await using var node = await RestoreAsync();

        var (report, output) = await RecoverAsync(node, incident.Export, incident.AuditLog, "\nnan@example.com");

        Assert.Equal([2], report.UnmatchedLines);
        Assert.Contains("erased", await InPhaseAsync(node, "Paused"));
        Assert.Matches("(?s)Erased 0 of 1.*erased: #1.*outbox erase.*outbox resend", output);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Each_run_pauses_and_lists_only_for_the_discarded_events_that_the_backup_lacks()
    {
        await using var node = await RestoreAsync();
        for (var run = 1; run <= 2; run++)
        {
            var (report, output) = await RecoverAsync(node, incident.Export, incident.AuditLog, "ann@example.com");

            Assert.Contains("dropped", await InPhaseAsync(node, "Paused"));
            Assert.Empty(report.Paused.Intersect(["dropped-old", "erased"]));
            Assert.Equal(
                ["  webhook event drop dropped after-backup", "  webhook event drop dropped -- --all"],
                output.Split(Environment.NewLine).Where(line => line.Contains("event drop", StringComparison.Ordinal)));
            Assert.Matches(
                "(?s)outbox list.*resume.*event drop.*full queue.*lesson_outbox_kept WHERE.*lesson_outbox WHERE", output);
            Assert.Contains(
                RecoveryInput.ParseAuditLog($"{await node.GetAsync("/v1/audit")}"),
                change => change is { IsByRecovery: true, Subscription: "dropped-old" });
        }

        // The printed command must not take the id for an option.
        await node.SendAsync("dropped", "--all");
        var (code, _, error) = await CommandRunner.RunAsync(
            "event", "drop", "--url", $"{node.Http.BaseAddress}", "--key", Key, "dropped", "--", "--all");
        Assert.True(code == 0, error);
        Assert.Equal(["kept"], await QueuedAsync(node, "dropped"));
    }

    [Fact]
    public async Task Without_a_checkpoint_a_discard_pauses_nothing_and_its_SQL_comes_before_a_resend_by_hand()
    {
        await using var node = await RestoreAsync();
        await node.Services.GetRequiredService<Database>().ExecuteAsync("DELETE FROM webhook_checkpoints", []);

        var (report, output) = await RecoverAsync(node, incident.Export, incident.AuditLog, "ann@example.com");

        Assert.DoesNotContain("dropped", report.Paused);
        Assert.DoesNotContain("event drop", output, StringComparison.Ordinal);
        Assert.Matches(@"(?s)by hand.*IN \('after-backup'\).*outbox resend", output);
    }

    private static async Task<List<string>> InPhaseAsync(ApiNode node, string phase) =>
    [
        .. (await node.GetAsync("/v1/export")).GetProperty("subscriptions").EnumerateArray()
            .Where(s => s.GetProperty(phase == "Paused" ? "paused" : "cancelled").GetBoolean())
            .Select(s => s.GetProperty("id").GetString()!).Order(StringComparer.Ordinal),
    ];

    private static async Task<IEnumerable<string?>> QueuedAsync(ApiNode node, string id) =>
        (await node.GetAsync($"/v1/subscriptions/{id}/events")).GetProperty("events").EnumerateArray().Select(e => e.GetProperty("event_id").GetString());

    private async Task<(RecoveryReport Report, string Output)> RecoverAsync(
        ApiNode node, byte[]? export, List<AuditChange> auditLog, string? learners)
    {
        using var console = new CapturedConsole();
        using var api = new ApiConnection(node.Http.BaseAddress!, Key);
        using var throttle = new RequestThrottle(TextWriter.Null, TimeProvider.System);
        var input = new RecoveryInput(
            export is null ? null : ImportFile.Parse(export), auditLog, learners is null ? null : LearnerList.Parse(learners));
        var vault = node.Services.GetRequiredService<SecretVault>();
        var verified = await Verifier.RunAsync(
            NodeDatabase.Sqlite(_folder.File), _folder.Path, learners: input.Learners?.Select(learner => learner.Key));
        var candidates = verified.SelectMany(s => s.Learners, (s, learner) => (Learner: learner, s.Id))
            .ToLookup(candidate => candidate.Learner, candidate => candidate.Id);
        var rejections = node.Services.GetRequiredService<RejectionTable>();
        var erasure = new RecoveryErasure(api, throttle, candidates, keys => rejections.EraseEverywhereAsync(keys, default));
        var report = await new Recoverer(api, throttle, input, vault.TryImport, [], _ => { }, erasure, _ => Task.CompletedTask)
            .RunAsync();
        report.Print();
        return (report, console.Output);
    }

    /// <summary>Lets each run make one more change than the run before it, until a run finishes.</summary>
    private async Task<(RecoveryReport Report, string Output)> RecoverAfterInterruptionsAsync(
        ApiNode node, byte[] export, List<AuditChange> auditLog, string? learners)
    {
        for (var changes = 0; ; changes++)
        {
            _interruption.ChangesLeft = changes;
            try
            {
                if (await RecoverAsync(node, export, auditLog, learners) is { Report.HasSucceeded: true } result)
                {
                    Assert.InRange(changes, 5, 100);
                    return result;
                }
            }
            catch (ApiException e) when (e.Status == HttpStatusCode.InternalServerError)
            {
                // The next run continues.
            }
        }
    }

    private static async Task<string> ReadAsync(ApiNode node, string id, string field) =>
        (await node.GetAsync($"/v1/subscriptions/{id}")).TryGetProperty(field, out var value) ? $"{value}" : "";

    private async Task<ApiNode> RestoreAsync()
    {
        incident.CopyBackupTo(_folder);
        var node = await ApiNode.StartAsync(
            _folder, services => services.AddSingleton<IStartupFilter>(_interruption), "--Webhook:Delivery:Enabled=false",
            $"--Webhook:ApiKeys:0:Name={AuditChange.RecoveryName}", $"--Webhook:ApiKeys:0:Key={Key}",
            "--Webhook:ApiKeys:0:Role=operator");
        node.Http.DefaultRequestHeaders.Authorization = new("Bearer", Key);
        return node;
    }

    private sealed class Interruption : IStartupFilter
    {
        private int _changesLeft = int.MaxValue;

        public int ChangesLeft { set => _changesLeft = value; }

        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
        {
            app.Use((context, handle) =>
            {
                var isChange = !HttpMethods.IsGet(context.Request.Method) && !context.Request.Path.Value!.EndsWith("/dry-run", StringComparison.Ordinal);
                if (!isChange || Interlocked.Decrement(ref _changesLeft) >= 0)
                {
                    return handle(context);
                }

                context.Response.StatusCode = StatusCodes.Status500InternalServerError;
                return Task.CompletedTask;
            });
            next(app);
        };
    }

    /// <summary>A backup, and the files that an operator saved after further changes.</summary>
    public sealed class Incident : IAsyncLifetime, IDisposable
    {
        private readonly TempFolder _live = new();
        private readonly TempFolder _backup = new();
        private ApiNode _node = null!;
        private long _agedUntil;

        internal byte[] Export { get; private set; } = [];

        internal byte[] ExportWithoutSecrets { get; private set; } = [];

        internal byte[] CsvExport { get; private set; } = [];

        internal List<AuditChange> AuditLog { get; private set; } = [];

        public async Task InitializeAsync()
        {
            await using var node = _node = await ApiNode.StartAsync(_live, "--Webhook:Delivery:Enabled=false");
            string[] existing =
            [
                "unchanged", "moved", "rotated", "cancelled", "returned", "transferred", "paused", "resumed", "unlinked",
                "dropped", "dropped-many", "dropped-old", "erased", "changed-late", "removed"
            ];
            await Task.WhenAll(existing.Select(id => PutAsync(id, new { callback_url = OldUrl, authorization = "Bearer old" })));
            await PutAsync("paused-late", new { callback_url = OldUrl, customer = "acme" });
            await PutAsync("resumed-late", new { callback_url = OldUrl, customer = "acme" });
            await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/resumed-late/customer-pause");
            await PutAsync("lessons-again", new { callback_url = OldUrl, event_types = "lesson.completed,course.completed" });
            await Task.WhenAll(node.SendAsync("dropped", "before-backup"), node.SendAsync("dropped", "kept"), node.SendAsync("returned", "held"));
            await node.SendAsync("dropped-old", "before-backup");
            const string checkpoint = "/v1/outboxes/lessons/checkpoint";
            var epoch = (await node.GetAsync(checkpoint)).GetProperty("epoch");
            await node.OkAsync(HttpMethod.Put, checkpoint, $$"""{"time":"2026-01-01T00:00:00Z","epoch":"{{epoch}}"}""");
            await node.OkAsync(
                HttpMethod.Post, "/v1/subscriptions/erased/events",
                """{"user":{"id":"7","name":"Ann","email":"ann@example.com"},"lesson":{"id":"1","title":"A"},"completed_at":"2026-01-01T00:00:00Z"}""", "anns");
            await node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/returned");
            await node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/removed");
            await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/resumed/pause");
            await ReadAuditLogAsync(latest: "resumed");
            await AgeAuditLogAsync(TimeSpan.FromMinutes(2));
            await node.Services.GetRequiredService<Database>().ReadAsync(connection => connection.ExecuteAsync($"VACUUM INTO '{_backup.File}'"));

            await ChangeAsync();
            await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/unchanged/link");
            await ReadAuditLogAsync(latest: "unchanged");
            await AgeAuditLogAsync(TimeSpan.FromMinutes(1));
            CsvExport = await ExportAsync(withSecrets: false, isJson: false);
            (ExportWithoutSecrets, Export) = (await ExportAsync(withSecrets: false), await ExportAsync(withSecrets: true));
            await PutAsync("changed-late", new { callback_url = NewUrl });
            await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/paused-late/customer-pause");
            await node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/resumed-late/customer-pause");
            await PutAsync("came-and-went", new { callback_url = NewUrl });
            await _node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/came-and-went");
            await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/came-and-went/remove");
            await PutAsync("signed-up-late", new { callback_url = NewUrl });
            AuditLog = await ReadAuditLogAsync(latest: "signed-up-late");
        }

        public Task DisposeAsync() => Task.CompletedTask;

        public void Dispose()
        {
            _live.Dispose();
            _backup.Dispose();
        }

        internal void CopyBackupTo(TempFolder folder)
        {
            File.Copy(_backup.File, folder.File);
            var keys = Directory.CreateDirectory(Path.Combine(folder.Path, "keys"));
            foreach (var key in new DirectoryInfo(Path.Combine(_live.Path, "keys")).GetFiles())
            {
                key.CopyTo(Path.Combine(keys.FullName, key.Name));
            }
        }

        private async Task ChangeAsync()
        {
            await PutAsync("moved", new { callback_url = NewUrl });
            await PutAsync("moved", new { event_types = "course.completed", without_lessons = true });
            await PutAsync("lessons-again", new { event_types = "", filter = "score_percent >= lesson.retake_score" });
            await PutAsync("rotated", new { authorization = "Bearer new" });
            await PutAsync("signed-up", new { callback_url = NewUrl, authorization = "Bearer new" });
            await PutAsync("returned?discard=false", new { callback_url = NewUrl });
            await _node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/cancelled/links");
            await _node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/cancelled");
            await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/removed/remove");
            await _node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/transferred");
            await PutAsync("transferred?discard=false", new { callback_url = NewUrl });
            await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/paused/pause");
            await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/resumed/resume");
            await _node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/unlinked/links");
            await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/invited/link", """{"invite":true}""");
            await _node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/invited/links");
            await _node.SendAsync("dropped", "after-backup");
            await _node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/dropped/events/before-backup");
            await _node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/dropped/events/after-backup");
            await _node.SendAsync("dropped", "--all");
            await _node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/dropped/events/--all");
            await _node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/dropped-old/events/before-backup");
            var events = Enumerable.Range(0, 35).Select(i => $"{i}-{new string('x', 120)}").ToList();
            await Task.WhenAll(events.Select(eventId => _node.SendAsync("dropped-many", eventId)));
            await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/dropped-many/drop", JsonSerializer.Serialize(new { events }));
            Assert.Equal(0, (await CommandRunner.RunAsync("learner", "erase", "ann@example.com", "--yes", "--url", $"{_node.Http.BaseAddress}")).Code);
        }

        /// <summary>Moves the new entries back in time, so that they are clearly older than the export.</summary>
        private async Task AgeAuditLogAsync(TimeSpan age)
        {
            var shift = AuditEntry.FirstIdAt(DateTimeOffset.UnixEpoch + age);
            var sql = $"UPDATE webhook_audit SET id = id - {shift} WHERE id > {_agedUntil}";
            await _node.Services.GetRequiredService<Database>().WriteAsync(connection => connection.ExecuteAsync(sql), default);
            _agedUntil = AuditEntry.FirstIdAt(DateTimeOffset.UtcNow - age);
        }

        private Task<JsonElement> PutAsync(string id, object settings) =>
            _node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", JsonSerializer.Serialize(settings));

        private async Task<byte[]> ExportAsync(bool withSecrets, bool isJson = true)
        {
            using var api = new ApiConnection(_node.Http.BaseAddress!, key: null);
            using var throttle = new RequestThrottle(TextWriter.Null, TimeProvider.System);
            using var file = new MemoryStream();
            await ExportCommand.WriteAsync(api, throttle, file, isJson, withSecrets);
            return file.ToArray();
        }

        private async Task<List<AuditChange>> ReadAuditLogAsync(string latest)
        {
            List<AuditChange> log = [];
            await Eventually.TrueAsync(
                async () =>
                {
                    var (_, json, _) = await CommandRunner.RunAsync("audit", "list", "--all", "--output", "json", "--url", $"{_node.Http.BaseAddress}");
                    log = RecoveryInput.ParseAuditLog(json);
                    return log is [var newest, ..] && newest.Subscription == latest;
                },
                "the audit log is written");
            return log;
        }
    }
}
