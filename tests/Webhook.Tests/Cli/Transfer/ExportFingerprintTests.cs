using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Webhook.Cli;
using Webhook.Cli.Recovery;
using Webhook.Cli.Transfer;
using Webhook.Domain;

namespace Webhook.Tests.Cli.Transfer;

/// <summary>Imports an export after its row, its subscription or both have changed.</summary>
public sealed class ExportFingerprintTests(SharedNode shared) : IClassFixture<SharedNode>, IDisposable
{
    private const string Url = "https://example.com/hook";
    private const string Option = "--apply-state";
    private const string Secret = "whsec_AfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

    private readonly string _id = $"fingerprint-{Guid.NewGuid():N}";
    private readonly TempFolder _folder = new();

    private string Route => $"/v1/subscriptions/{_id}";

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("csv")]
    [InlineData("json")]
    public async Task An_unedited_row_undoes_a_newer_URL_only_with_the_option(string format)
    {
        await CreateAsync();
        var export = await ExportAsync(format);
        await PutAsync(new { callback_url = $"{Url}/own" });

        var (code, output, _) = await ImportAsync(export);

        Assert.Equal((0, $"{Url}/own"), (code, await ReadAsync("callback_url")));
        Assert.Matches($"(?s){_id}.*Skipped.*{Option}.*0 unchanged, 1 skipped", output);
        var report = JsonNode.Parse((await ImportAsync(export, "--dry-run", "--output", "json")).Output)!;
        Assert.True((bool)report["subscriptions"]![0]!["outdated"]!);
        Assert.Equal((0, Url), ((await ImportAsync(export, Option)).Code, await ReadAsync("callback_url")));
    }

    [Theory]
    [InlineData("csv", """{"max_in_flight":2}""")]
    [InlineData("csv", """{"authorization":"Bearer newer"}""")]
    [InlineData("json", """{"headers":{"X-Key":"newer"}}""")]
    [InlineData("json", """{"pause":true}""")]
    public async Task An_edited_row_of_a_changed_subscription_stops_the_whole_import(string format, string change)
    {
        await CreateAsync();
        var export = EditContact(await ExportAsync(format));
        export = format == "csv"
            ? $"{export}{_id}-new,{Url}"
            : $$"""{{export[..^1]}},{"id":"{{_id}}-new","callback_url":"{{Url}}"}]""";
        await shared.Node.OkAsync(HttpMethod.Put, Route, change);

        var (code, _, error) = await ImportAsync(export);

        Assert.Equal((1, "old@example.com"), (code, await ReadAsync("contact_email")));
        Assert.Matches($@"(?s)Nothing was imported.*Line \d: {_id}.*edited.*{Option}", error);
        Assert.Equal(404, (int)(await shared.Node.CallAsync(HttpMethod.Get, $"{Route}-new")).Status);
        Assert.Equal((0, "new@example.com"), ((await ImportAsync(export, Option)).Code, await ReadAsync("contact_email")));
    }

    [Theory]
    [InlineData("csv")]
    [InlineData("json")]
    public async Task An_edited_row_is_imported_if_only_events_have_arrived_and_is_then_unchanged(string format)
    {
        await CreateAsync(pause: true);
        var export = EditContact(await ExportAsync(format));
        await shared.Node.SendAsync(_id, "event-1");
        await PutAsync(new { authorization = "Bearer first" });

        Assert.Contains("1 updated", (await ImportAsync(export)).Output, StringComparison.Ordinal);

        Assert.Equal(("new@example.com", "Paused"), (await ReadAsync("contact_email"), await ReadAsync("phase")));
        Assert.Contains("1 unchanged", (await ImportAsync(export)).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"authorization":"Bearer second","headers":{"X-Key":"second"}}""")]
    [InlineData("""{"authorization":null,"headers":{"X-Key":null},"filter":"","contact_email":" it@example.com"}""")]
    [InlineData("""{"oauth":{"token_url":"https://example.com/token","client_id":"a","client_secret":"b","scope":""}}""")]
    public async Task A_row_that_sets_or_removes_secrets_can_be_imported_twice(string edit)
    {
        await CreateAsync();
        var export = Edit(await ExportAsync("json"), edit);

        Assert.Contains("1 updated", (await ImportAsync(export)).Output, StringComparison.Ordinal);
        var (code, output, error) = await ImportAsync(export);

        Assert.True(code == 0, error);
        Assert.Contains("1 unchanged", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{}", 0)]
    [InlineData("""{"secret":null}""", 1)]
    [InlineData("""{"authorization":"Bearer typed"}""", 1)]
    public async Task An_export_with_secrets_does_not_undo_a_rotation(string edit, int exitCode)
    {
        await CreateAsync();
        var export = await ExportAsync("json");
        Assert.Contains("1 unchanged", (await ImportAsync(export)).Output, StringComparison.Ordinal);
        await shared.Node.OkAsync(HttpMethod.Post, $"{Route}/secret");
        var rotated = await ReadFingerprintAsync();

        var (code, output, error) = await ImportAsync(Edit(export, edit));

        Assert.Equal((exitCode, rotated), (code, await ReadFingerprintAsync()));
        Assert.Contains("changed since the export", output + error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("POST", "/pause", "Paused")]
    [InlineData("DELETE", "", "Cancelled")]
    public async Task A_CSV_export_ends_no_later_pause_or_cancellation_even_without_its_read_only_columns(
        string method, string path, string phase)
    {
        await CreateAsync();
        var export = await ExportAsync("csv");
        await shared.Node.OkAsync(new HttpMethod(method), Route + path);

        Assert.Equal((0, phase), ((await ImportAsync(export)).Code, await ReadAsync("phase")));

        // The read-only columns follow "cancelled", and no cell before it has a comma.
        var count = Array.IndexOf(export.Split(','), "cancelled") + 1;
        var trimmed = string.Join('\n', export.Split("\r\n").Select(line => string.Join(',', line.Split(',').Take(count))));
        Assert.Equal((0, phase), ((await ImportAsync(trimmed)).Code, await ReadAsync("phase")));
    }

    [Fact]
    public async Task An_export_neither_pauses_nor_cancels_a_subscription_that_is_active_again()
    {
        await CreateAsync(pause: true);
        var paused = await ExportAsync("csv");
        await shared.Node.OkAsync(HttpMethod.Delete, Route);
        var cancelled = await ExportAsync("csv");
        await CreateAsync();

        foreach (var export in new[] { paused, cancelled })
        {
            Assert.Contains("1 skipped", (await ImportAsync(export)).Output, StringComparison.Ordinal);
            Assert.Equal("Idle", await ReadAsync("phase"));
        }
    }

    [Fact]
    public async Task An_edited_state_needs_no_option()
    {
        await CreateAsync(pause: true);

        await ImportAsync(Edit(await ExportAsync("json"), """{"paused":false}"""));

        Assert.Equal("Idle", await ReadAsync("phase"));
    }

    [Fact]
    public void A_recovery_reads_an_empty_state_as_false_only_next_to_a_fingerprint()
    {
        var fingerprint = new ExportFingerprint(ExportFingerprint.NoHash, ExportFingerprint.NoHash);
        var file = SubscriptionCsv.Read($"id,paused,fingerprint\na,,{fingerprint}\nb,,");

        var rows = new RecoveryInput(file, null, null).Export!.Rows;

        Assert.Equal([false, null], rows.Select(row => (bool?)row.Fields["paused"]));
        Assert.All(rows, row => Assert.False(row.Fields.ContainsKey("cancelled") || row.Fields.ContainsKey("event_types")));
    }

    [Fact]
    public async Task A_row_that_a_spreadsheet_has_saved_is_unedited()
    {
        await CreateAsync(pause: true);
        await PutAsync(new { transformation = "{\n  id: user.id\n}" });
        var cells = SubscriptionCsv.Read(await ExportAsync("csv")).Rows[0].Fields;
        const string Flags = "paused;cancelled;authorization_set;secret_set;headers_set";
        var saved = $$"""
            Fingerprint;ID;Callback URL;max_in_flight;transformation;contact_email;{{Flags}}
            {{cells["fingerprint"]}};{{_id}};{{Url}} ;1,0;"{{cells["transformation"]}}";old@example.com;WAHR;;WAHR;WAHR;X-Key
            """.ReplaceLineEndings("\r\n");
        Assert.Contains("1 unchanged", (await ImportAsync(saved)).Output, StringComparison.Ordinal);

        await PutAsync(new { max_in_flight = 2 });

        Assert.Contains("1 skipped", (await ImportAsync(saved)).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_damaged_fingerprint_stops_the_import()
    {
        var (code, _, error) = await ImportAsync($"id,callback_url,fingerprint\n{_id},{Url},fp-0123");

        Assert.Equal(1, code);
        Assert.Contains("Line 2: fingerprint", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_secret_that_is_rotated_during_the_import_fails_the_row()
    {
        await CreateAsync();
        using var api = new ApiConnection(shared.Node.Http.BaseAddress!, key: null);
        using var throttle = new RequestThrottle(TextWriter.Null, TimeProvider.System);
        var importer = new Importer(api, throttle, discard: null, TextWriter.Null);
        var plans = await importer.PlanAsync(ImportFile.Parse(Encoding.UTF8.GetBytes(EditContact(await ExportAsync("json")))));
        await shared.Node.OkAsync(HttpMethod.Post, $"{Route}/secret");

        await importer.ApplyAsync(plans);

        Assert.Contains("during the import", plans[0].Error, StringComparison.Ordinal);
        Assert.Equal("old@example.com", await ReadAsync("contact_email"));
    }

    // compat: 0.22
    [Fact]
    public async Task An_import_does_not_skip_the_check_on_a_node_that_lacks_it()
    {
        await CreateAsync();
        await using var older = await OlderNode.StartAsync();
        await File.WriteAllTextAsync(_folder.File, await ExportAsync("csv"));

        var (code, _, error) = await CommandRunner.RunAsync("subscription", "import", _folder.File, "--url", older.BaseAddress);

        Assert.Equal(1, code);
        Assert.Contains("older than 0.23.0", error, StringComparison.Ordinal);
    }

    [Fact]
    public void The_hashes_keep_their_values_and_the_hash_of_secrets_depends_on_the_key_and_the_id()
    {
        const string Fields = "8cdbfe2003cafc83";
        const string Secrets = "a4f1824a50d8b0ca";
        var row = JsonNode.Parse("""{"id":"a","max_in_flight":1,"headers_set":["B","A"],"oauth":{"scope":null}}""")!.AsObject();
        Assert.Equal(Fields, ExportFingerprint.HashFields(row));
        row["later_setting"] = null;
        Assert.Equal(Fields, ExportFingerprint.HashFields(row));
        row["later_setting"] = new JsonObject { ["entry"] = new JsonObject() };
        Assert.NotEqual(Fields, ExportFingerprint.HashFields(row));

        Assert.Equal(Secrets, ExportFingerprint.HashSecrets([1], "a", ["token"]));
        Assert.NotEqual(Secrets, ExportFingerprint.HashSecrets([2], "a", ["token"]));
        Assert.NotEqual(Secrets, ExportFingerprint.HashSecrets([1], "b", ["token"]));
    }

    [Fact]
    public async Task A_row_that_fails_between_its_steps_names_the_option_that_completes_it()
    {
        await CreateAsync(pause: true);
        var export = Edit(EditContact(await ExportAsync("json")), """{"paused":false}""");
        await File.WriteAllTextAsync(_folder.File, export);
        await using var gateway = await NoResumeGateway.StartAsync(shared.Node);

        var (code, output, error) = await CommandRunner.RunAsync(
            ["subscription", "import", _folder.File, "--url", gateway.BaseAddress]);

        Assert.Equal((1, "new@example.com", "Paused"), (code, await ReadAsync("contact_email"), await ReadAsync("phase")));
        Assert.Matches($"(?s)partly.*{Option}", output + error);
        Assert.Equal((0, "Idle"), ((await ImportAsync(export, Option)).Code, await ReadAsync("phase")));
    }

    private static string EditContact(string export) => export.Replace("old@", "new@", StringComparison.Ordinal);

    private static string Edit(string export, string fields)
    {
        var rows = JsonNode.Parse(export)!;
        foreach (var (name, value) in JsonNode.Parse(fields)!.AsObject())
        {
            rows[0]![name] = value?.DeepClone();
        }

        return rows.ToJsonString();
    }

    private Task<JsonElement> CreateAsync(bool pause = false) => PutAsync(new
    {
        callback_url = Url,
        contact_email = "old@example.com",
        authorization = "Bearer first",
        secret = Secret,
        headers = new Dictionary<string, string> { ["X-Key"] = "first" },
        pause,
    });

    private Task<JsonElement> PutAsync(object settings) =>
        shared.Node.OkAsync(HttpMethod.Put, Route, JsonSerializer.Serialize(settings));

    private async Task<string> ReadAsync(string field) => $"{(await shared.Node.GetAsync(Route)).GetProperty(field)}";

    private async Task<string> ReadFingerprintAsync() => $"{JsonNode.Parse(await ExportAsync("json"))![0]!["fingerprint"]}";

    /// <summary>Exports only this test's subscription, because the node is shared. JSON includes the secrets.</summary>
    private async Task<string> ExportAsync(string format)
    {
        var after = $"?after={_id[..^1]}";
        var page = format == "csv"
            ? await shared.Node.GetAsync($"/v1/export{after}")
            : await shared.Node.OkAsync(HttpMethod.Post, $"/v1/export/secrets{after}");
        var row = page.GetProperty("subscriptions")[0];
        if (format == "json")
        {
            var fields = JsonObject.Create(row)!;
            ImportSecrets.AddRemovals(fields);
            return $"[{fields.ToJsonString()}]";
        }

        using var csv = new StringWriter();
        SubscriptionCsv.Write([row], csv);
        return csv.ToString();
    }

    private async Task<(int Code, string Output, string Error)> ImportAsync(string text, params string[] options)
    {
        await File.WriteAllTextAsync(_folder.File, text);
        return await CommandRunner.RunAsync(
            ["subscription", "import", _folder.File, "--url", $"{shared.Node.Http.BaseAddress}", .. options]);
    }

    /// <summary>Forwards every request to the node, except a resume.</summary>
    private sealed class NoResumeGateway : LoopbackServer
    {
        private NoResumeGateway(ApiNode node) => Routes.Map("/{**path}", async (string path, HttpRequest request) =>
        {
            if (path.EndsWith("/resume", StringComparison.Ordinal))
            {
                return Results.StatusCode(StatusCodes.Status403Forbidden);
            }

            using var reader = new StreamReader(request.Body);
            var body = await reader.ReadToEndAsync();
            var (status, response) = await node.CallAsync(
                new HttpMethod(request.Method), $"/{path}{request.QueryString}", body.Length == 0 ? null : body);
            return Results.Text($"{response}", "application/json", statusCode: (int)status);
        });

        public string BaseAddress => Address;

        public static Task<NoResumeGateway> StartAsync(ApiNode node) => StartAsync(new NoResumeGateway(node));
    }

    /// <summary>Shows every subscription with another URL, and has no route that checks a fingerprint.</summary>
    private sealed class OlderNode : LoopbackServer
    {
        private OlderNode() => Routes.MapPost("/v1/subscriptions/{id}/{action}", (string id, string action) => action == "confirm"
            ? Results.Json(new { id, phase = "Idle", callback_url = $"{Url}/own" })
            : Results.Problem("Not found.", statusCode: StatusCodes.Status404NotFound));

        public string BaseAddress => Address;

        public static Task<OlderNode> StartAsync() => StartAsync(new OlderNode());
    }
}
