using System.Net.Http.Headers;
using System.Reflection;
using System.Security.Claims;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cli;
using Webhook.Cli.Transfer;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Api;
using Webhook.Cluster.Api.Subscriptions;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Messages.Serialization;

namespace Webhook.Tests.Api;

/// <summary>Finds the settings by reflection, so that a new setting fails here until every part of the product knows it.</summary>
public sealed class SettingsCompletenessTests : IClassFixture<KeyedNode>, IDisposable
{
    private const string Url = "https://example.com/hook";
    private const string Hidden = "hunter22";

    private static readonly TestCertificate Client = TestCertificate.Create("Client");
    private static readonly RecordTable Messages = new(SubscriptionMessages.Formats);

    /// <summary>The fields of a <c>PUT</c> that gives each setting a value. Other settings get arbitrary text.</summary>
    private static readonly Dictionary<string, object> Samples = new()
    {
        ["callback_url"] = new { callback_url = $"{Url}/new" },
        ["authorization"] = new { authorization = $"Bearer {Hidden}" },
        ["max_in_flight"] = new { max_in_flight = 7 },
        ["secret"] = new { secret = $"whsec_{Hidden}{Hidden}{Hidden}{Hidden}" },
        ["headers"] = new { headers = new { Tenant = Hidden } },
        ["transformation"] = new { transformation = "{id: user.id}" },
        ["filter"] = new { filter = "lesson.id == '7'" },
        ["contact_email"] = new { contact_email = "it@example.com" },
        ["oauth"] = new { oauth = new { token_url = Url, client_id = "client", client_secret = Hidden, scope = "read", audience = "api" } },
        ["client_certificate"] = new { client_certificate = Client.Pem, client_key = Client.Key },
        ["client_key"] = new { client_certificate = Client.Pem, client_key = Client.Key },
        ["trusted_ca"] = new { trusted_ca = Client.Pem },
    };

    private readonly ApiNode _node;
    private readonly ApiConnection _api;
    private readonly RequestThrottle _throttle = new(TextWriter.Null, TimeProvider.System);

    public SettingsCompletenessTests(KeyedNode keyed)
    {
        _node = keyed.Node;
        _node.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", KeyedNode.OperatorKey);
        _api = new ApiConnection(_node.Http.BaseAddress!, KeyedNode.OperatorKey);
    }

    public static TheoryData<string> Settings => [.. Names];

    private static IEnumerable<string> Names => SettingsTable.All.Select(setting => setting.Name);

    public void Dispose()
    {
        _api.Dispose();
        _throttle.Dispose();
    }

    [Fact]
    public void The_table_has_one_entry_for_each_field_of_a_request_and_of_a_change()
    {
        Assert.Equal(PutBody.Fields.Order(), typeof(PutBody).GetProperties().Select(JsonName).Order());

        var properties = typeof(SettingsChange).GetProperties().Where(property => property.PropertyType.Name == typeof(Optional<>).Name).ToList();
        var filled = Names.Select(name => Parse(new JsonObject { [name] = null })).Select(change =>
            Assert.Single(properties, property => !Equals(property.GetValue(change), property.GetValue(SettingsChange.None))).Name);
        Assert.Equal(properties.Select(property => property.Name).Order(), filled.Order());
    }

    [Fact]
    public async Task Some_setting_fills_each_stored_property()
    {
        var stored = new List<object?>();
        foreach (var name in Names)
        {
            var settings = await ReadAsync(await CreateAsync(name));
            stored.AddRange([settings, settings.Tls, settings.OAuth]);
        }

        var empty = stored.OfType<object>().GroupBy(value => value.GetType()).SelectMany(values =>
            values.Key.GetProperties().Where(property => values.All(value => property.GetValue(value) is null)));
        // Only a rotation fills these.
        Assert.Equal(["PreviousSecret", "PreviousSecretUntil"], empty.Select(property => property.Name));
    }

    [Theory]
    [MemberData(nameof(Settings))]
    public async Task A_setting_is_shown_and_audited_and_a_secret_is_shown_nowhere(string name)
    {
        var id = await CreateAsync(name);
        var setting = SettingsTable.Find(name)!;
        var view = (await AskAsync(new GetSubscription(id))).Value!;
        var expected = setting is SettingField<Secret> ? true : setting.Stored(await ReadAsync(id));
        Assert.NotNull(expected);
        Assert.Equal(expected, setting.Shown(view));
        Assert.Equal(expected, setting.Shown(ReaderView.Filter(view, new ClaimsPrincipal())));

        var shown = await _node.GetAsync($"/v1/subscriptions/{id}");
        if (setting is TextSettingField)
        {
            Assert.Equal((string?)SampleOf(name)[name], shown.GetProperty(name).GetString());
        }

        await Eventually.TrueAsync(
            async () => (await _node.GetAsync("/v1/audit")).GetProperty("changes").EnumerateArray().Any(entry =>
                $"{entry.GetProperty("subscription")}" == id && $"{entry.GetProperty("detail")}".Split(", ").Contains(name)),
            $"the audit log names {name}");
        JsonElement[] responses =
        [
            shown,
            await _node.GetAsync("/v1/audit"),
            await _node.GetAsync("/v1/export"),
            await _node.OkAsync(HttpMethod.Post, "/v1/export/secrets")
        ];
        Assert.All(responses, response => Assert.DoesNotMatch($"{Hidden}|PRIVATE KEY", $"{response}"));
    }

    [Theory]
    [MemberData(nameof(Settings))]
    public async Task An_import_restores_a_setting_from_each_kind_of_export(string name)
    {
        var id = await CreateAsync(name);
        var expected = await ReadAsync(id);
        var hasSecret = $"{SampleOf(name)}".Contains(Hidden, StringComparison.Ordinal) || SampleOf(name).ContainsKey("client_key");
        foreach (var (isJson, withSecrets) in new[] { (false, false), (true, false), (true, true) })
        {
            using var output = new MemoryStream();
            await ExportCommand.WriteAsync(_api, _throttle, output, isJson, withSecrets);
            var file = ImportFile.Parse(output.ToArray());
            file = file with { Rows = [file.Rows.Single(row => ImportPlan.IdOf(row) == id)] };
            var importer = new Importer(_api, _throttle, discard: null, TextWriter.Null);
            if (!withSecrets)
            {
                Assert.Empty((await importer.PlanAsync(file))[0].Steps);
            }

            // Reactivating a subscription keeps no setting.
            await _node.OkAsync(HttpMethod.Delete, $"/v1/subscriptions/{id}");
            var plans = await importer.PlanAsync(file);
            await importer.ApplyAsync(plans);
            Assert.Equal(hasSecret && !withSecrets, plans[0].MissingSecrets.Count > 0);
            if (plans[0].MissingSecrets.Count > 0)
            {
                await PutAsync(id, SampleOf(name));
            }

            Assert.Equal(expected, await ReadAsync(id));
        }
    }

    [Fact]
    public async Task A_setting_survives_snapshots_and_messages_under_a_manifest_that_older_nodes_do_not_know()
    {
        var vault = _node.Services.GetRequiredService<SecretVault>();
        var written = new List<(SettingField Setting, string Manifest)>();
        foreach (var setting in SettingsTable.All)
        {
            var settings = (await AskAsync(new GetSettings(await CreateAsync(setting.Name)))).Value!.Settings;
            var change = vault.Encrypt(Parse(SampleOf(setting.Name))).Change;
            var created = new SubscriptionCreated(1, settings, default);
            Assert.Equal(settings, Copy(JournalRecords.Table, created).Settings);
            Assert.Equal(
                settings,
                Copy(
                    JournalRecords.Table,
                    new SubscriptionSnapshot(SubscriptionRules.Apply(SubscriptionState.Initial, created), [])).State.Settings);
            Assert.Equal(settings, Copy(JournalRecords.Table, new SubscriptionRecreated(settings, default)).Settings);
            Assert.Equal(settings, Copy(JournalRecords.Table, new SettingsChanged(settings, default, false)).Settings);
            Assert.Equal(change, Copy(Messages, new PutSubscription("a", change, null)).Change);
            Assert.Equal(change, Copy(Messages, new CreateSubscription("a", change, null)).Change);

            T Copy<T>(RecordTable table, T record)
                where T : notnull
            {
                written.Add((setting, table.ManifestOf(record)));
                return (T)table.Read(table.Write(record), table.ManifestOf(record));
            }
        }

        // 0.3.0 has no record for a reactivation, so the settings of 0.4.0 share that record's first manifest.
        Assert.Empty(
            from newer in written
            where newer.Setting.Since > SettingsTable.V040
            where written.Exists(older => older.Manifest == newer.Manifest && older.Setting.Since < newer.Setting.Since)
            select $"{newer.Setting.Name} needs another manifest than {newer.Manifest}");
    }

    private static string JsonName(PropertyInfo property) =>
        property.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? JsonNamingPolicy.SnakeCaseLower.ConvertName(property.Name);

    private static JsonObject SampleOf(string name) =>
        Samples.TryGetValue(name, out var fields) ? JsonSerializer.SerializeToNode(fields)!.AsObject()
        : new JsonObject { [name] = SettingsTable.Find(name)!.IsSecret ? Hidden : $"sample-{name}" };

    private static SettingsChange Parse(JsonObject body) => PutBody.Read(JsonSerializer.SerializeToElement(body)).Change;

    /// <summary>Creates a subscription, then changes the setting.</summary>
    private async Task<string> CreateAsync(string name)
    {
        var id = $"{name}-{Guid.NewGuid():N}";
        await _node.CreateAsync(id, Url);
        var before = await ReadAsync(id);
        await PutAsync(id, SampleOf(name));
        Assert.NotEqual(before, await ReadAsync(id));
        return id;
    }

    private Task<JsonElement> PutAsync(string id, JsonObject body) => _node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", body.ToJsonString());

    private Task<Result<T>> AskAsync<T>(ISubscriptionMessage<T> query)
        where T : class => _node.Services.GetRequiredService<SubscriptionClient>().AskAsync(query, default);

    /// <summary>The stored settings, with their secrets decrypted.</summary>
    private async Task<SubscriptionSettings> ReadAsync(string id) =>
        (await AskAsync(new GetSettings(id))).Value!.Settings.SelectSecrets(_node.Services.GetRequiredService<SecretVault>().Decrypt);
}
