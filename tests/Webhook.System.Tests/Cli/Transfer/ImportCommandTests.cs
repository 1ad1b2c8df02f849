using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions.History;

namespace Webhook.Tests.Cli.Transfer;

public sealed class ImportCommandTests(SharedNode shared) : IClassFixture<SharedNode>, IDisposable
{
    private const string Url = "https://example.com/hook";
    private const string Secret = "whsec_dGhlaXItZXhpc3Rpbmctc2lnbmluZy1zZWNyZXQ=";

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Every_bad_row_is_named_and_neither_a_bad_file_nor_a_dry_run_changes_anything()
    {
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:AllowHttp=false");
        var (code, _, error) = await ImportAsync(node, $"""
            id;callback_url;secret;transformation;oauth.client_id;paused
            good;{Url}
            plain;http://example.com
            good;{Url}
            1,23E+11;{Url}
            short;{Url};hunter2
            syntax;{Url};;user.[
            no-url
            oauth;{Url};;;client
            flag;{Url};;;;maybe
            """);
        Assert.Equal(1, code);
        Assert.Matches(
            "(?s)Line 3: callback_url.*Line 4: id.*line 2.*Line 5: id.*spreadsheet.*Line 6: secret.*Line 7: transformation.*Line 8: callback_url.*Line 9: oauth.*Line 10: paused",
            error);
        Assert.DoesNotContain("hunter2", error, StringComparison.Ordinal);

        Assert.Matches("(?s)good\tcreate\tcallback_url.*1 to create", (await ImportAsync(node, $"id,callback_url\ngood,{Url}", "--dry-run")).Output);
        Assert.Equal(HttpStatusCode.NotFound, (await node.CallAsync(HttpMethod.Get, "/v1/subscriptions/good")).Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Gate")]
    public async Task A_row_is_reported_as_unchanged_only_after_a_commit_which_a_dry_run_does_not_make(bool isCancelled)
    {
        var id = $"repeated-{isCancelled}";
        var file = $"id,callback_url,cancelled\n{id},{Url},{isCancelled}";
        var journal = shared.Node.Services.GetRequiredService<JournalReader>();
        ValueTask<int> CountRecordsAsync() => journal.ReadAsync(new(id, 1, long.MaxValue)).CountAsync();
        Assert.Contains("1 created", (await ImportAsync(shared.Node, file)).Output, StringComparison.Ordinal);
        var records = await CountRecordsAsync();

        Assert.Contains("1 unchanged", (await ImportAsync(shared.Node, file, "--dry-run")).Output, StringComparison.Ordinal);
        Assert.Equal(records, await CountRecordsAsync());

        Assert.Contains("1 unchanged", (await ImportAsync(shared.Node, file)).Output, StringComparison.Ordinal);
        Assert.Equal(records + 1, await CountRecordsAsync());
    }

    [Fact]
    public async Task An_unchanged_import_and_a_dry_run_add_no_line_to_the_log_of_changes()
    {
        using var lines = new LogLines();
        await using var node = await ApiNode.StartAsync(
            folder: null, services => services.AddSingleton<ILoggerProvider>(lines),
            $"--Logging:LogLevel:{AuditLog.Category}=Information");
        await ImportAsync(node, $"id,callback_url\nnightly,{Url}");
        Assert.Contains(lines, line => line.Contains("PUT /v1/subscriptions/nightly", StringComparison.Ordinal));
        lines.Clear();

        var unchanged = await ImportAsync(node, $"id,callback_url\nnightly,{Url}");
        var dryRun = await ImportAsync(node, $"id,callback_url\nnightly,{Url}/new", "--dry-run");
        await node.CallAsync(HttpMethod.Post, "/v1/subscriptions/nightly/validate", "{}");

        Assert.Contains("1 unchanged", unchanged.Output, StringComparison.Ordinal);
        Assert.Contains("1 to update", dryRun.Output, StringComparison.Ordinal);
        Assert.DoesNotContain(lines, line => line.Contains("nightly", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Support_can_import_a_file_that_changes_nothing_and_is_told_that_nothing_was_confirmed()
    {
        const string Operator = "an-operator-key-of-at-least-32-characters";
        const string Support = "a-support-key-of-at-least-32-characters";
        await using var node = await ApiNode.StartAsync(
            "--Webhook:ApiKeys:0:Name=ops", $"--Webhook:ApiKeys:0:Key={Operator}", "--Webhook:ApiKeys:0:Role=operator",
            "--Webhook:ApiKeys:1:Name=audit", $"--Webhook:ApiKeys:1:Key={Support}", "--Webhook:ApiKeys:1:Role=support");
        const string Rows = $"id,callback_url\nsame,{Url}";
        var byOperator = await ImportAsync(node, Rows, "--key", Operator);
        Assert.DoesNotContain("cannot confirm", byOperator.Error, StringComparison.Ordinal);

        var (code, output, error) = await ImportAsync(node, Rows, "--key", Support);

        Assert.Equal(0, code);
        Assert.Contains("1 unchanged", output, StringComparison.Ordinal);
        Assert.Contains("cannot confirm", error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task An_empty_cell_leaves_a_setting_unchanged_and_a_cancelled_customer_stays_cancelled()
    {
        await using var node = await ApiNode.StartAsync();
        await PutAsync(node, "kept", new { callback_url = Url, authorization = "Bearer a", max_in_flight = 4 });
        await node.CreateAsync("left", Url);
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/left/pause");
        await node.SendAsync("left", "event-1");
        await node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/left");

        var (code, output, _) = await ImportAsync(
            node, $"id,callback_url,authorization,max_in_flight,secret,headers.X-Key\nkept,,,,{Secret},b\nleft,{Url},,,,");
        Assert.Equal(0, code);
        Assert.Matches("left .*cancelled", output);
        Assert.DoesNotContain(Secret, output, StringComparison.Ordinal);
        Assert.Matches("""authorization_set":true,"secret_set":true,"max_in_flight":4.*"X-Key""", $"{await node.GetAsync("/v1/subscriptions/kept")}");

        const string reactivate = $"id,callback_url,cancelled\nleft,{Url}/new,false";
        Assert.Contains("--discard", (await ImportAsync(node, reactivate)).Error, StringComparison.Ordinal);
        Assert.Equal(0, (await ImportAsync(node, reactivate, "--discard", "false")).Code);
        Assert.Equal(1, (await node.GetAsync("/v1/subscriptions/left")).GetProperty("undelivered").GetInt32());
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task The_JSON_report_keeps_its_released_fields()
    {
        var (_, output, _) = await ImportAsync(shared.Node, $"id,callback_url\nreported,{Url}", "--dry-run", "--output", "json");

        var report = JsonSerializer.Deserialize<JsonElement>(output);
        Assert.True(report.GetProperty("dry_run").GetBoolean());
        var row = Assert.Single(report.GetProperty("subscriptions").EnumerateArray());
        string[] released = ["id", "line", "actions", "settings", "missing_secrets", "warning", "error", "skipped"];
        Assert.Empty(released.Except(row.EnumerateObject().Select(field => field.Name)));
        Assert.Equal("create", row.GetProperty("actions")[0].GetString());
    }

    [Fact]
    public async Task Importing_an_export_restores_settings_and_states_and_names_the_missing_secrets()
    {
        await using var node = await ApiNode.StartAsync();
        await PutAsync(node, "0012", new { callback_url = Url, max_in_flight = 8, transformation = "@", contact_email = "it@example.com" });
        await PutAsync(node, "secrets", new { callback_url = Url, authorization = "Bearer hunter2", secret = Secret, headers = new { A = "hunter2" } });
        await PutAsync(node, "tokens", new { callback_url = Url, oauth = new { token_url = Url, client_id = "1E5", client_secret = "hunter2" } });
        await Parallel.ForAsync(0, 110, async (i, _) => await node.CreateAsync($"plain-{i}", Url));
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/plain-1/pause");
        await node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/plain-2");
        var (json, csv) = (await ExportAsync(node, "--output", "json"), await ExportAsync(node));
        Assert.DoesNotMatch("hunter2|whsec", json + csv);
        Assert.Contains("113 unchanged", (await ImportAsync(node, csv)).Output, StringComparison.Ordinal);

        // The state of an older backup.
        await PutAsync(node, "0012", new { callback_url = $"{Url}/former", transformation = "", authorization = "Bearer old", headers = new { Old = "x" } });
        await PutAsync(node, "secrets", new { contact_email = "old@example.com", headers = new { Old = "x" } });
        await PutAsync(node, "tokens", new { oauth = new { scope = "old" } });
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/plain-1/resume");
        await PutAsync(node, "plain-2?discard=false", new { callback_url = $"{Url}/former" });
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/plain-3/pause");
        await node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/plain-4");
        var (_, output, _) = await ImportAsync(node, json, "--apply-state");
        Assert.DoesNotContain("secrets again", output, StringComparison.Ordinal);
        Assert.Equal(json, await ExportAsync(node, "--output", "json"));

        await using var empty = await ApiNode.StartAsync();
        var report = JsonElement.Parse((await ImportAsync(empty, csv, "--output", "json")).Output).GetProperty("subscriptions").EnumerateArray();
        Assert.Equal(
            ["""secrets ["authorization","secret","headers.A"]""", """tokens ["oauth"]"""],
            report.Where(s => s.GetProperty("missing_secrets").GetArrayLength() > 0).Select(s => $"{s.GetProperty("id")} {s.GetProperty("missing_secrets")}"));
        Assert.Equal(2, (await ExportAsync(empty)).Split('\n').Except(csv.Split('\n')).Count());
    }

    [Theory]
    [InlineData("{\"subscriptions\":[\n]}")]
    [InlineData("id,callback_url\n")]
    [Trait("Category", "Gate")]
    public async Task A_file_without_subscriptions_is_an_error(string text)
    {
        var node = shared.Node;
        var (code, _, error) = await ImportAsync(node, text);
        Assert.Equal(1, code);
        Assert.Contains("no subscriptions", error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Another_OAuth_client_needs_its_secret_again()
    {
        await using var node = await ApiNode.StartAsync();
        await PutAsync(node, "tokens", new { callback_url = Url, oauth = new { token_url = Url, client_id = "new", client_secret = "hunter2" } });
        var json = await ExportAsync(node, "--output", "json");
        await PutAsync(node, "tokens", new { oauth = new { client_id = "former", client_secret = "hunter1" } });
        var (_, output, _) = await ImportAsync(node, json, "--apply-state");
        Assert.Matches("(?s)secrets again.*tokens.*oauth.client_secret", output);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_fingerprint_outlasts_a_restart_and_differs_in_a_cluster_with_another_key()
    {
        using var data = new TempFolder();
        var settings = new { callback_url = Url, authorization = "Bearer hunter2", contact_email = "old@example.com" };
        string csv;
        await using (var first = await ApiNode.StartAsync(data))
        {
            await PutAsync(first, "signed", settings);
            csv = await ExportAsync(first);
        }

        await using var node = await ApiNode.StartAsync(data);
        var (code, _, error) = await ImportAsync(node, csv.Replace("old@", "new@", StringComparison.Ordinal));
        Assert.True(code == 0, error);

        await using var other = await ApiNode.StartAsync();
        await PutAsync(other, "signed", settings);
        Assert.NotEqual(csv, await ExportAsync(other));
    }

    private static Task<JsonElement> PutAsync(ApiNode node, string id, object settings) =>
        node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", JsonSerializer.Serialize(settings));

    private static async Task<string> ExportAsync(ApiNode node, params string[] options)
    {
        var (code, output, error) = await CommandRunner.RunAsync(["subscription", "export", "--url", $"{node.Http.BaseAddress}", .. options]);
        Assert.True(code == 0, error);
        return output;
    }

    private async Task<(int Code, string Output, string Error)> ImportAsync(ApiNode node, string text, params string[] options)
    {
        var file = Path.Combine(_folder.Path, "subscriptions");
        await File.WriteAllTextAsync(file, text);
        return await CommandRunner.RunAsync(["subscription", "import", file, "--url", $"{node.Http.BaseAddress}", .. options]);
    }
}
