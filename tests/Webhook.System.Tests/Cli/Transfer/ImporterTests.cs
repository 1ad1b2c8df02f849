using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cli;
using Webhook.Cli.Transfer;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security.Encryption;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Cli.Transfer;

/// <summary>Runs imports and exports in process. All tests share one node, which only they use.</summary>
[Trait("Category", "Gate")]
public sealed class ImporterTests : IClassFixture<KeyedNode>, IDisposable
{
    private const string Url = "https://example.com/hook";
    private const string First = "whsec_AfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
    private const string Second = "whsec_BfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
    private const string Third = "whsec_CfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

    private readonly ApiNode _node;
    private readonly ApiConnection _api;
    private readonly RequestThrottle _throttle = new(TextWriter.Null, TimeProvider.System);

    public ImporterTests(KeyedNode keyed)
    {
        _node = keyed.Node;
        _node.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", KeyedNode.OperatorKey);
        _api = new ApiConnection(_node.Http.BaseAddress!, KeyedNode.OperatorKey);
    }

    public void Dispose()
    {
        _api.Dispose();
        _throttle.Dispose();
    }

    [Fact]
    public async Task A_dry_run_shows_the_warnings_that_the_import_gets()
    {
        await PutAsync("warn-stored-url", new { callback_url = "https://10.0.0.1/hook" });
        await PutAsync(
            "warn-stored-oauth",
            new
            {
                callback_url = Url,
                oauth = new { token_url = "https://10.0.0.1/token", client_id = "a", client_secret = "b" }
            });
        var plans = await PlanAsync($$"""
            id;callback_url;authorization;transformation;max_in_flight
            warn-new-url;https://10.0.0.1/hook
            warn-value;{{Url}};Bearer <token>
            warn-nulls;{{Url}};;{score: score_percent}
            warn-stored-url;;;;2
            warn-stored-oauth;;;;2
            """);

        Assert.Contains("AllowedNetworks", plans[0].Warning, StringComparison.Ordinal);
        foreach (var plan in plans)
        {
            Assert.Equal((await PutAsync(plan.Id, plan.Settings)).GetProperty("warning").GetString(), plan.Warning);
        }
    }

    [Fact]
    public async Task Changing_a_filter_warns_of_events_to_replay_without_repeating_the_dry_runs_warning()
    {
        await PutAsync("warn-replay", new { callback_url = Url, filter = "lesson.id == 'none'" });
        await _node.SendAsync("warn-replay", "left-out");
        const string Csv = "id;authorization;filter\nwarn-replay;Bearer <token>;lesson.id != 'none'";
        var dryRun = Assert.Single(await PlanAsync(Csv)).Warning;

        var warning = Assert.Single(await ImportAsync(Csv)).Warning;

        Assert.NotNull(dryRun);
        Assert.Equal(2, warning!.Split(dryRun).Length);
        Assert.Contains("--only-filtered", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("reactivated", "true,false", "Paused")]
    [InlineData("created", "true,false", "Paused")]
    [InlineData("left", "false,true", "Cancelled")]
    public async Task A_subscription_that_ends_up_paused_or_cancelled_is_never_active_in_between(string id, string flags, string phase)
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        if (id == "reactivated")
        {
            await PutAsync(id, new { callback_url = endpoint.Url, pause = true });
            await _node.SendAsync(id, "event-1");
            await _node.OkAsync(HttpMethod.Delete, $"/v1/subscriptions/{id}");
        }

        var text = $"id,callback_url,paused,cancelled\n{id},{endpoint.Url},{flags}";
        var interrupted = Assert.Single(await PlanAsync(text));
        interrupted.Steps.RemoveRange(1, interrupted.Steps.Count - 1);
        await CreateImporter().ApplyAsync([interrupted]);
        Assert.Equal(Phase.Paused, (await ReadAsync(id)).Phase);

        await ImportAsync(text);
        Assert.Equal(phase, $"{(await ReadAsync(id)).Phase}");
        Assert.Empty(endpoint.All);
    }

    [Fact]
    public async Task An_export_with_secrets_restores_every_secret_and_a_rotation_in_progress()
    {
        await PutAsync("restored", new { callback_url = Url, authorization = "Bearer hunter2", secret = Second, headers = new { A = "hunter3" } });
        await PutAsync("restored", new { secret = Third, transformation = "{name: 'Jürgen 😀'}" });
        await PutAsync("restored-oauth", new { callback_url = Url, oauth = new { token_url = Url, client_id = "new", client_secret = "hunter4" } });
        var json = await ExportAsync("restored", "restored-oauth");
        Assert.DoesNotMatch(@"hunter\d|whsec_|[^\n -~]", json);

        // The state of an older backup.
        await PutAsync(
            "restored",
            new
            {
                callback_url = $"{Url}/former",
                authorization = "Bearer former",
                secret = First,
                headers = new { A = "former", B = "former" },
                transformation = ""
            });
        await _node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/restored-oauth");
        var plans = await ImportAsync(json);

        Assert.All(plans, plan => Assert.Empty(plan.MissingSecrets));
        Assert.Superset(new HashSet<string> { "authorization", "secret", "headers.A" }, plans[0].ChangedFields.ToHashSet());
        var settings = (await ReadAsync("restored")).Settings;
        Assert.Equal(
            ("Bearer hunter2", "A", "hunter3", "{name: 'Jürgen 😀'}"),
            (settings.Authorization?.Value, $"{settings.Headers}", settings.Headers?["A"]?.Value, settings.Transformation));
        Assert.Equal([Third, Second], settings.SecretsAt(DateTimeOffset.UtcNow).Select(secret => secret.Value));
        Assert.Equal("hunter4", (await ReadAsync("restored-oauth")).Settings.OAuth?.ClientSecret.Value);

        await ImportAsync(json);
        Assert.Equal(settings, (await ReadAsync("restored")).Settings);
        await Eventually.TrueAsync(
            async () => $"{await _node.GetAsync("/v1/audit")}".Contains("\"by\":\"ops\",\"change\":\"export with secrets\"", StringComparison.Ordinal),
            "the export is audited");
    }

    [Fact]
    public async Task An_import_restores_the_secrets_that_it_can_decrypt_and_names_the_others()
    {
        await PutAsync(
            "partial",
            new
            {
                callback_url = Url,
                authorization = "Bearer a",
                secret = First,
                headers = new { A = "a", B = "b", C = "c", D = "d", E = "e" }
            });
        var row = JsonNode.Parse(await ExportAsync("partial"))![0]!;
        var secrets = row["encrypted_secrets"]!;
        secrets["authorization"] = Vaults.InMemory().Export(new Secret("Bearer a"), "partial", "authorization");
        secrets["headers.A"] = (string?)secrets["secret"];
        secrets["headers.B"] = "cut off";
        secrets["headers.C"] = null;
        row["headers"] = new JsonObject { ["d"] = "edited" };
        await PutAsync("partial", new { authorization = "Bearer former", secret = Second, headers = new { A = "former", E = "former" } });

        Assert.Equal(["authorization", "headers.A", "headers.B", "headers.C"], Assert.Single(await ImportAsync($"[{row}]")).MissingSecrets);
        var settings = (await ReadAsync("partial")).Settings;
        Assert.Equal(
            (First, "former", "edited", "e"),
            (settings.SigningSecret?.Value, settings.Headers!["A"]?.Value, settings.Headers["D"]?.Value, settings.Headers["E"]?.Value));
    }

    [Fact]
    public async Task An_exported_secret_is_valid_only_for_its_subscription()
    {
        await PutAsync("owner", new { callback_url = Url, secret = First, oauth = new { token_url = Url, client_id = "a", client_secret = "b" } });
        var row = JsonNode.Parse(await ExportAsync("owner"))![0]!;
        row["id"] = "stranger";
        Assert.Equal(["secret", "oauth"], Assert.Single(await ImportAsync($"[{row}]")).MissingSecrets);
        Assert.True((await ReadAsync("stranger")).Settings is { SigningSecret: null, OAuth: null });

        var stored = (await _node.Services.GetRequiredService<SubscriptionClient>().AskAsync(new GetSettings("owner"), default)).Value!;
        foreach (var (id, body) in new (string, object)[]
        {
            ("stranger", new { encrypted_secrets = row["encrypted_secrets"] }),
            ("owner", new { encrypted_secrets = row["encrypted_secrets"], secret = Second }),
            ("owner", new { encrypted_secrets = new { secret = stored.Settings.SigningSecret!.Value } }),
            ("owner", new { encrypted_secrets = new { secret = 1 } }),
            ("owner", new { encrypted_secrets = "text" }),
        })
        {
            var (status, problem) = await _node.CallAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", JsonSerializer.Serialize(body));
            Assert.Equal((HttpStatusCode.UnprocessableEntity, "encrypted_secrets"), (status, problem.GetProperty("field").GetString()));
        }
    }

    [Fact]
    public async Task An_export_names_a_stored_secret_that_cannot_be_decrypted()
    {
        var lost = SettingsChange.None with { CallbackUrl = Url, Authorization = Vaults.InMemory().Encrypt(new Secret("Bearer a")) };
        await _node.Services.GetRequiredService<SubscriptionClient>().AskAsync(new PutSubscription("lost-key", lost, null), default);
        using var file = new MemoryStream();
        var error = await Assert.ThrowsAsync<ApiException>(() => ExportCommand.WriteAsync(_api, _throttle, file, isJson: true, withSecrets: true));
        await _node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/lost-key");

        Assert.Matches("lost-key.*authorization", Assert.Single(error.FieldErrors));
        Assert.Contains("\"encrypted_secrets\":{\"authorization\":null}", Encoding.ASCII.GetString(file.ToArray()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_exported_value_that_is_no_longer_valid_is_skipped_with_a_warning_and_a_PUT_still_rejects_it()
    {
        var expired = TestCertificate.Create("Expired", days: -1);
        var vault = _node.Services.GetRequiredService<SecretVault>();
        var valid = SettingsChange.None with { CallbackUrl = Url, MaxInFlight = 2 };
        await StoreUncheckedAsync("old-client", valid with { ClientCertificate = expired.Pem, ClientKey = vault.Encrypt(new Secret(expired.Key)) });
        await StoreUncheckedAsync("old-ca", valid with { TrustedCa = expired.Pem });
        await StoreUncheckedAsync(
            "old-value",
            valid with
            {
                Headers = HeaderCollection.None.With("A", vault.Encrypt(new Secret("a\u200bb")))
                    .With("B", vault.Encrypt(new Secret("b")))
            });
        await StoreUncheckedAsync("old-expression", valid with { Transformation = "abs(user)" });
        string[] ids = ["old-client", "old-ca", "old-value", "old-expression"];
        var json = await ExportAsync(ids);
        foreach (var id in ids)
        {
            await PutAsync(id, new { max_in_flight = 1, client_certificate = "", trusted_ca = "", headers = "", transformation = "" });
        }

        var plans = await ImportAsync(json);

        Assert.Equal(["client_certificate", "trusted_ca", "headers.A", "transformation"], plans.Select(plan => Assert.Single(plan.Skipped)));
        Assert.All(plans.Take(2), plan => Assert.Contains("expired", plan.Warning, StringComparison.Ordinal));
        var restored = await Task.WhenAll(ids.Select(ReadAsync));
        Assert.All(restored, stored => Assert.True(stored.Settings is { MaxInFlight: 2, Tls: null, Transformation: null }));
        Assert.Equal("B", $"{restored[2].Settings.Headers}");
        Assert.Equal([Phase.Idle, Phase.Idle, Phase.Idle, Phase.Paused], restored.Select(stored => stored.Phase));
        var put = await _node.CallAsync(HttpMethod.Put, "/v1/subscriptions/old-ca", JsonSerializer.Serialize(new { trusted_ca = expired.Pem }));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, put.Status);
    }

    [Fact]
    public async Task A_subscription_whose_exported_URL_is_no_longer_valid_is_paused_or_not_created()
    {
        await PutAsync("old-url", new { callback_url = Url });
        var plans = await ImportAsync($"id,callback_url,paused,secret_set\nold-url,{Url}#new,false,false\nold-url-new,{Url}#new,false,false");
        Assert.Equal([ImportStep.Pause], plans[0].Steps);
        Assert.Empty(plans[1].Steps);
        Assert.Contains("not created", plans[1].Omission, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("callback_url", "example.com")]
    [InlineData("max_in_flight", "many")]
    [InlineData("contact_email", "Ann")]
    [InlineData("trusted_ca", "ca.pem")]
    [InlineData("filter", "lesson.id = '1'")]
    [InlineData("transformation", "{id: user.id")]
    [InlineData("secret", "hunter2")]
    public async Task A_mistake_in_an_edited_export_still_stops_the_import(string column, string cell)
    {
        var error = await Assert.ThrowsAsync<ApiException>(() => PlanAsync($"id,secret_set,{column}\nedited,false,{cell}"));
        Assert.Contains($": {column}: ", Assert.Single(error.FieldErrors), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Settings_at_their_limits_fit_into_one_import()
    {
        var value = new string('x', 4_096);
        await PutAsync(
            "large",
            new
            {
                callback_url = Url,
                authorization = value,
                transformation = $"{{a: '{value[10..]}'}}",
                filter = $"user.id != '{value[20..]}'"
            });
        for (var i = 0; i < SettingsRules.MaxHeaders; i++)
        {
            await PutAsync("large", new { headers = new Dictionary<string, string> { [$"H{i}"] = value } });
        }

        var json = await ExportAsync("large");
        await _node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/large");
        await ImportAsync(json);
        Assert.Equal(SettingsRules.MaxHeaders, (await ReadAsync("large")).Settings.Headers?.Count);
    }

    [Fact]
    public async Task A_CSV_export_rejects_secrets()
    {
        var error = await Assert.ThrowsAsync<ApiException>(() => ExportCommand.WriteAsync(_api, _throttle, Stream.Null, isJson: false, withSecrets: true));
        Assert.Contains("--output json", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_import_finishes_through_a_gateway_that_limits_requests_and_requires_a_user_agent()
    {
        await using var gateway = await Gateway.StartAsync(_node);
        using var api = new ApiConnection(gateway.BaseAddress, key: null);
        using var progress = new StringWriter();
        var importer = new Importer(api, _throttle, discard: null, progress) { ConfirmsState = true };
        var plans = await importer.PlanAsync(SubscriptionCsv.Read($"id,callback_url,paused\ngateway-1,{Url},true"));
        await importer.ApplyAsync(plans);

        Assert.Null(plans[0].Error);
        Assert.Equal(Phase.Paused, (await ReadAsync(plans[0].Id)).Phase);
    }

    [Fact]
    public async Task An_import_that_is_not_allowed_to_confirm_asks_only_once()
    {
        await using var server = await UnconfirmingNode.StartAsync(StatusCodes.Status403Forbidden);
        using var api = new ApiConnection(server.BaseAddress, key: null);
        var importer = new Importer(api, _throttle, discard: null, TextWriter.Null) { ConfirmsState = true };

        var plans = await importer.PlanAsync(SubscriptionCsv.Read($"id,callback_url\na,{Url}\nb,{Url}\nc,{Url}"));

        Assert.Equal([0, 0, 0], plans.Select(plan => plan.Steps.Count));
        Assert.Equal(1, server.Confirmations);
    }

    [Fact]
    public async Task An_import_that_gets_no_commit_says_that_it_needs_a_writable_database()
    {
        await using var server = await UnconfirmingNode.StartAsync(StatusCodes.Status503ServiceUnavailable);
        using var api = new ApiConnection(server.BaseAddress, key: null);
        var importer = new Importer(api, _throttle, discard: null, TextWriter.Null) { ConfirmsState = true };

        var error = await Assert.ThrowsAsync<ApiException>(
            () => importer.PlanAsync(SubscriptionCsv.Read($"id,callback_url\na,{Url}")));

        Assert.Contains("writable", error.Message, StringComparison.Ordinal);
    }

    private Importer CreateImporter() => new(_api, _throttle, discard: null, TextWriter.Null) { AppliesExportedState = true };

    private Task<IReadOnlyList<ImportPlan>> PlanAsync(string text) => CreateImporter().PlanAsync(ImportFile.Parse(Encoding.UTF8.GetBytes(text)));

    private async Task<IReadOnlyList<ImportPlan>> ImportAsync(string text)
    {
        var plans = await PlanAsync(text);
        await CreateImporter().ApplyAsync(plans);
        Assert.All(plans, plan => Assert.Null(plan.Error));
        return plans;
    }

    /// <summary>The given subscriptions' lines of an export with secrets, as a JSON array.</summary>
    private async Task<string> ExportAsync(params string[] ids)
    {
        using var file = new MemoryStream();
        await ExportCommand.WriteAsync(_api, _throttle, file, isJson: true, withSecrets: true);
        var lines = Encoding.UTF8.GetString(file.ToArray()).Split('\n');
        return $"[{string.Join(",\n", ids.Select(id => lines.Single(line => line.StartsWith($"{{\"id\":\"{id}\"", StringComparison.Ordinal)).TrimEnd(',')))}]";
    }

    private Task<JsonElement> PutAsync(string id, object settings) =>
        _node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", JsonSerializer.Serialize(settings));

    /// <summary>Bypasses the node's checks, as if the settings had been saved while they were valid.</summary>
    private async Task StoreUncheckedAsync(string id, SettingsChange change) =>
        Assert.Null((await _node.Services.GetRequiredService<SubscriptionClient>().AskAsync(new PutSubscription(id, change, null), default)).Rejection);

    /// <summary>The stored settings, with their secrets decrypted.</summary>
    private async Task<StoredSettings> ReadAsync(string id)
    {
        var stored = (await _node.Services.GetRequiredService<SubscriptionClient>().AskAsync(new GetSettings(id), default)).Value!;
        return stored with { Settings = stored.Settings.SelectSecrets(_node.Services.GetRequiredService<SecretVault>().Decrypt) };
    }

    /// <summary>Shows every subscription as active, and fails each request to confirm it.</summary>
    private sealed class UnconfirmingNode : LoopbackServer
    {
        private int _confirmations;

        private UnconfirmingNode(int status)
        {
            Routes.MapGet("/v1/subscriptions/{id}", (string id) => new { id, phase = "Idle", callback_url = Url });
            Routes.MapPost("/v1/subscriptions/{id}/confirm", () =>
            {
                Interlocked.Increment(ref _confirmations);
                return Results.Problem("Not confirmed.", statusCode: status, type: ProblemType.For(status, field: null));
            });
        }

        public Uri BaseAddress => new(Address);

        public int Confirmations => _confirmations;

        public static Task<UnconfirmingNode> StartAsync(int status) => StartAsync(new UnconfirmingNode(status));
    }

    /// <summary>Rejects the first two requests with 429.</summary>
    private sealed class Gateway : LoopbackServer
    {
        private int _requests;

        private Gateway(ApiNode node) => Routes.Map("/{**path}", async (string path, HttpRequest request) =>
        {
            using var reader = new StreamReader(request.Body);
            var body = await reader.ReadToEndAsync();
            if (!$"{request.Headers.UserAgent}".StartsWith("Webhook.Cli/", StringComparison.Ordinal))
            {
                return Results.StatusCode(StatusCodes.Status403Forbidden);
            }

            if (Interlocked.Increment(ref _requests) <= 2)
            {
                return Results.Text("<h1>Too Many Requests</h1>", "text/html", statusCode: StatusCodes.Status429TooManyRequests);
            }

            var (status, response) = await node.CallAsync(new HttpMethod(request.Method), $"/{path}", body.Length == 0 ? null : body);
            return status == HttpStatusCode.NoContent ? Results.NoContent() : Results.Text($"{response}", "application/json", statusCode: (int)status);
        });

        public Uri BaseAddress => new(Address);

        public static Task<Gateway> StartAsync(ApiNode node) => StartAsync(new Gateway(node));
    }
}
