using System.IO.Compression;
using System.Net;
using System.Net.Http.Headers;
using System.Reflection;
using System.Security.Claims;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cli;
using Webhook.Cli.Recovery;
using Webhook.Cli.Transfer;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Api;
using Webhook.Cluster.Api.Subscriptions;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Messages.Serialization;
using Webhook.Tests.Operations;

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
        ["event_types"] = new { event_types = "lesson.completed" },
        ["expressions"] = new
        {
            expressions = new { course = new { filter = "user.id == '7'", transformation = "{id: user.id}" } },
        },
    };

    /// <summary>Who may set and remove each setting. It repeats the table, so that no permission changes by accident.</summary>
    private static readonly Dictionary<string, SettingAccess> Permissions = new()
    {
        ["callback_url"] = SettingAccess.CustomerToo,
        ["authorization"] = SettingAccess.CustomerToo,
        ["max_in_flight"] = SettingAccess.OperatorsOnly,
        ["secret"] = SettingAccess.OperatorsOnly,
        ["headers"] = SettingAccess.CustomerToo,
        ["transformation"] = SettingAccess.CustomerToo,
        ["filter"] = SettingAccess.CustomerToo,
        ["contact_email"] = SettingAccess.CustomerToo,
        ["oauth"] = SettingAccess.CustomerToo,
        ["client_certificate"] = SettingAccess.CustomerToo,
        ["client_key"] = SettingAccess.CustomerToo,
        ["trusted_ca"] = SettingAccess.CustomerToo,
        ["event_types"] = SettingAccess.CustomerToo,
        ["expressions"] = SettingAccess.CustomerToo,
        ["customer"] = SettingAccess.OperatorsOnly,
        ["name"] = SettingAccess.CustomerToo,
    };

    /// <summary>The settings that leave the request to the endpoint as it is, so that changing them ends no suspension.</summary>
    private static readonly string[] NotInRequest = ["max_in_flight", "filter", "contact_email", "customer", "name"];

    /// <summary>The settings that keep a value once they have one.</summary>
    private static readonly string[] NotRemovable = ["callback_url", "max_in_flight", "customer"];

    /// <summary>The settings that are written even if they are not set, because the first release wrote them.</summary>
    private static readonly string[] AlwaysInJson = ["callback_url", "authorization", "max_in_flight", "secret"];

    /// <summary>The options that take a part of a setting or a file, and not the value that the API takes.</summary>
    private static readonly Dictionary<string, string> SpecialOptions = new()
    {
        ["headers"] = "--header",
        ["oauth"] = "--oauth-token-url",
        ["client_certificate"] = "--client-certificate",
        ["client_key"] = "--client-key",
        ["trusted_ca"] = "--trusted-ca",
    };

    /// <summary>The dashboard only rotates the signing secret, so no form has a field for it.</summary>
    private static readonly string[] WithoutLabel = ["secret"];

    private static readonly string[] NotInCard =
    [
        // FilterFact and TransformationFact show each type's expressions.
        "filter", "transformation", "expressions",
        // The certificate stands for its key.
        "client_key",
    ];

    private static readonly string[] NotInBaseline =
    [
        // No form changes the signing secret.
        "secret",
        // The key is uploaded with its certificate, which is compared.
        "client_key",
    ];

    /// <summary>The settings that are not one text field of the settings form. Their values are in no draft of it.</summary>
    private static readonly string[] NotPlainText =
    [
        // A draft records only that a secret was entered. SettingsFormTests covers that, and OAuth's other fields.
        "authorization", "headers", "oauth",
        // A draft records only that a file was uploaded, because a file is too large and can contain a key.
        "client_certificate", "client_key", "trusted_ca",
        // The signing secret has a button that rotates it.
        "secret",
        // These have their own dialogs.
        "filter", "event_types", "expressions",
    ];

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

    public static TheoryData<string> Removable => [.. Names.Except(NotRemovable)];

    public static TheoryData<string> Numbers => [.. SettingsTable.All.OfType<SettingField<int?>>().Select(number => number.Name)];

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
        var filled = Names.Select(RemovalOf).Select(change =>
            Assert.Single(properties, property => !Equals(property.GetValue(change), property.GetValue(SettingsChange.None))).Name);
        Assert.Equal(properties.Select(property => property.Name).Order(), filled.Order());
    }

    [Theory]
    [MemberData(nameof(Settings))]
    public void A_setting_is_in_the_export_and_in_the_manuals_list_of_columns(string name)
    {
        var exported = typeof(ExportedSubscription).GetProperties().Select(JsonName);
        var isExported = exported.Any(field => field == name || field == $"{name}_set");
        Assert.True(isExported, $"{nameof(ExportedSubscription)} lacks {name}.");

        var columns = ReadSection("import.md", "File format");
        Assert.True(Regex.IsMatch(columns, $"`{name}[`.]"), $"The columns in docs/import.md lack {name}.");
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
    public async Task A_setting_is_kept_by_a_request_that_omits_it_and_removed_by_null(string name)
    {
        var id = await CreateAsync(name);
        var stored = await ReadAsync(id);
        await PutAsync(id, new JsonObject { ["callback_url"] = stored.CallbackUrl });
        Assert.True(stored == await ReadAsync(id), $"SettingsChangeRules.Merge loses {name} if a request omits it.");

        if (!NotRemovable.Contains(name))
        {
            await PutAsync(id, new JsonObject(SampleOf(name).Select(field => KeyValuePair.Create(field.Key, (JsonNode?)null))));
            Assert.True(await IsUnsetAsync(id, name), $"SettingsChangeRules.Merge does not remove {name} for null.");
        }
    }

    [Theory]
    [MemberData(nameof(Settings))]
    public async Task A_setting_is_shown_and_audited_and_a_secret_is_shown_nowhere(string name)
    {
        var id = await CreateAsync(name);
        var setting = SettingsTable.Find(name)!;
        var view = await ViewAsync(id);
        var expected = setting is SettingField<Secret> ? true : setting.Stored(await ReadAsync(id));
        Assert.NotNull(expected);
        Assert.True(setting.Shown(view) is not null, $"{nameof(SubscriptionViews)} lacks {name}.");
        Assert.Equal(expected, setting.Shown(view));
        var forReaders = setting.Shown(ReaderView.Filter(view, new ClaimsPrincipal()));
        Assert.True(forReaders is not null, $"{nameof(ReaderView)} lacks {name}.");
        // ReaderViewTests checks how much of a URL is left.
        if (name is not ("callback_url" or "oauth"))
        {
            Assert.Equal(expected, forReaders);
        }

        var shown = await _node.GetAsync($"/v1/subscriptions/{id}");
        if (setting is TextSettingField)
        {
            var value = shown.GetProperty(name);
            Assert.Equal((string?)SampleOf(name)[name], (value.ValueKind == JsonValueKind.Array ? value[0] : value).GetString());
        }

        await Eventually.TrueAsync(
            async () => (await _node.GetAsync($"/v1/audit?subscription={id}")).GetProperty("changes").EnumerateArray()
                .Any(entry => $"{entry.GetProperty("detail")}".Split(", ").Contains(name)),
            $"the audit log names {name}");
        JsonElement[] responses =
        [
            shown,
            await _node.GetAsync($"/v1/audit?subscription={id}"),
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
            var file = await ExportAsync(id, isJson, withSecrets);
            Assert.False(file.Rows[0].IsEdited, $"A file does not keep {name} as the node exports it.");
            var importer = new Importer(_api, _throttle, discard: false, TextWriter.Null) { AppliesExportedState = true };
            if (!withSecrets)
            {
                Assert.Empty((await importer.PlanAsync(file))[0].Steps);
            }

            var blank = new JsonObject(SettingsTable.All.Select(setting => KeyValuePair.Create(setting.Name, (JsonNode?)null)));
            blank["callback_url"] = Url;
            blank["customer"] = expected.Customer is null ? null : "another-customer";
            await PutAsync(id, blank);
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

    [Theory]
    [MemberData(nameof(Settings))]
    public async Task A_setting_changes_the_fingerprint_and_so_does_another_secret(string name)
    {
        var id = await CreateBlankAsync();
        var blank = await ReadFingerprintAsync();
        await PutAsync(id, SampleOf(name));
        var first = await ReadFingerprintAsync();
        Assert.NotEqual(blank, first);

        var sample = SampleOf(name).ToJsonString();
        await PutAsync(id, JsonNode.Parse(sample.Replace(Hidden, "hunter33", StringComparison.Ordinal))!.AsObject());
        Assert.Equal(sample.Contains(Hidden, StringComparison.Ordinal), first != await ReadFingerprintAsync());

        async Task<ExportFingerprint?> ReadFingerprintAsync() => (await ExportAsync(id, isJson: false)).Rows[0].Fingerprint;
    }

    [Theory]
    [MemberData(nameof(Removable))]
    public async Task A_recovery_removes_a_setting_only_if_a_JSON_export_shows_it_as_not_set(string name)
    {
        var id = await CreateBlankAsync();
        var csv = await ExportAsync(id, isJson: false);
        var page = (await _node.GetAsync($"/v1/export?after={id[..^1]}")).GetProperty("subscriptions")[0];
        // 0.22.0 omits this field if it is not set.
        var older = await ExportAsync(id, isJson: true, withSecrets: true);
        older.Rows[0].Fields.Remove("event_types");
        older.Rows[0].Fields.Remove("fingerprint");
        var fromApi = ImportFile.Parse(Encoding.UTF8.GetBytes($"[{page}]"));
        ImportFile[] exports = [await ExportAsync(id, isJson: true), older, fromApi];

        await PutAsync(id, SampleOf(name));
        var expected = await ReadAsync(id);
        await RecoverAsync(await ExportAsync(id, isJson: true));
        await RecoverAsync(csv);
        Assert.Equal(expected, await ReadAsync(id));

        foreach (var export in exports)
        {
            await PutAsync(id, SampleOf(name));
            await RecoverAsync(export);
            Assert.True(await IsUnsetAsync(id, name), $"A recovery keeps {name}, although the export shows it as not set.");
        }

        async Task RecoverAsync(ImportFile export)
        {
            var importer = new Importer(_api, _throttle, discard: false, TextWriter.Null) { IsRecovery = true };
            var plans = await importer.PlanAsync(new RecoveryInput(export, null, null).Export!);
            await importer.ApplyAsync(plans, checkForChanges: false);
            Assert.Null(plans[0].Error);
        }
    }

    [Fact]
    public async Task A_setting_survives_snapshots_and_messages()
    {
        var vault = _node.Services.GetRequiredService<SecretVault>();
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
        }

        static T Copy<T>(RecordTable table, T record)
            where T : notnull => (T)table.Read(table.Write(record), table.ManifestOf(record));
    }

    [Fact]
    public void A_setting_that_the_latest_release_lacks_is_in_the_upgrade_steps()
    {
        var releases = Repository.PathOf("tests", "Webhook.System.Tests", "Released");
        var latest = Directory.GetDirectories(releases).Max(folder => Version.Parse(Path.GetFileName(folder)))!;
        using var file = File.OpenRead(Path.Combine(releases, $"{latest}", "openapi.json.gz"));
        using var description = new GZipStream(file, CompressionMode.Decompress);
        var released = JsonNode.Parse(description)!["components"]!["schemas"]!["PutBody"]!["properties"]!.AsObject();

        foreach (var setting in SettingsTable.All.Where(setting => !released.ContainsKey(setting.Name)))
        {
            foreach (var title in new[] { "Roll back", "Steps for each version" })
            {
                Assert.True(
                    ReadSection("upgrading.md", title).Contains($"`{setting.Name}`", StringComparison.Ordinal),
                    $"\"{title}\" in docs/upgrading.md must say that `{setting.Name}` prevents a rollback.");
            }
        }
    }

    [Fact]
    public async Task A_setting_that_is_not_set_is_omitted_from_messages_records_and_responses()
    {
        var id = await CreateBlankAsync();
        var message = new PutSubscription(id, SettingsChange.None, null);
        var record = new SubscriptionCreated(1, await ReadAsync(id), default);
        var written = new Dictionary<string, string>
        {
            [nameof(SettingsChange)] = Encoding.UTF8.GetString(Messages.Write(message)),
            [nameof(SubscriptionSettings)] = Encoding.UTF8.GetString(JournalRecords.Table.Write(record)),
            [nameof(SubscriptionView)] = $"{await _node.GetAsync($"/v1/subscriptions/{id}")}",
        };

        foreach (var (type, json) in written)
        {
            Assert.Contains("\"max_in_flight\":", json, StringComparison.Ordinal);
            foreach (var name in Names.Except(AlwaysInJson))
            {
                Assert.False(Regex.IsMatch(json, $"\"{name}(_set)?\":"), $"{type} writes an unset {name}. Add JsonIgnore.");
            }
        }
    }

    [Theory]
    [MemberData(nameof(Settings))]
    public async Task A_setting_rejects_a_value_that_is_far_too_large(string name)
    {
        var id = await CreateBlankAsync();
        var body = new JsonObject { [name] = new string('a', 100_000) };
        if (SettingsTable.Find(name) is SettingField<int?>)
        {
            body[name] = int.MaxValue;
        }

        var (status, _) = await _node.CallAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", body.ToJsonString());

        Assert.True(status == HttpStatusCode.UnprocessableEntity, $"A huge {name} got {status}. Validate it in SettingsRules.");
    }

    [Theory]
    [MemberData(nameof(Numbers))]
    public async Task A_number_has_a_lower_limit_and_its_own_error_for_text(string name)
    {
        var id = await CreateBlankAsync();
        var (status, _) = await _node.CallAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", $"{{\"{name}\":{int.MinValue}}}");
        Assert.True(status == HttpStatusCode.UnprocessableEntity, $"A tiny {name} got {status}. Validate it in SettingsRules.");

        var (_, problem) = await _node.CallAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", $"{{\"{name}\":\"many\"}}");
        Assert.Equal(name, problem.GetProperty("field").GetString());
        Assert.True(
            name == "max_in_flight" || !$"{problem}".Contains("(in order)", StringComparison.Ordinal),
            $"PutBody.ReadNumber names the range of max_in_flight in the error for {name}.");

        var form = new SettingsForm(await ViewAsync(id));
        FindText<SettingsForm>(name)?.SetValue(form, "many");
        Assert.True(form.Problem?.Field == name, $"SettingsForm.Problem does not report text in {name}.");
    }

    [Theory]
    [MemberData(nameof(Settings))]
    public async Task A_setting_justifies_an_immediate_retry_exactly_if_it_changes_the_request(string name)
    {
        var blank = await ReadAsync(await CreateBlankAsync());
        var changed = await ReadAsync(await CreateAsync(name));

        Assert.True(
            blank.DiffersForEndpoint(changed) != NotInRequest.Contains(name),
            $"Compare {name} in DiffersForEndpoint if it changes the request. Otherwise list it in {nameof(NotInRequest)}.");
    }

    [Theory]
    [MemberData(nameof(Settings))]
    public async Task A_customer_may_set_and_remove_only_the_settings_that_are_open_to_customers(string name)
    {
        Assert.True(Permissions.TryGetValue(name, out var access), $"Add {name} to {nameof(Permissions)} in this test.");
        var view = await ViewAsync(await CreateAsync(name));
        var operations = _node.Services.GetRequiredService<SubscriptionOperations>();

        foreach (var change in new[] { Parse(SampleOf(name)), RemovalOf(name) })
        {
            var result = await operations.PutAsync(Callers.CustomerOf(view), view, change);

            var isAdmitted = result.Rejection != OperationRunner.NotAllowed;
            Assert.Equal(access, isAdmitted ? SettingAccess.CustomerToo : SettingAccess.OperatorsOnly);
        }
    }

    [Theory]
    [MemberData(nameof(Settings))]
    public async Task The_CLI_has_an_option_that_stores_a_setting_and_removes_it_if_empty(string name)
    {
        var option = SpecialOptions.GetValueOrDefault(name, $"--{name.Replace('_', '-')}");
        var options = SubscriptionSetCommand.Create().Options;
        Assert.True(options.Any(known => known.Name == option), $"{nameof(SubscriptionSetCommand)} lacks {option}.");
        if (SpecialOptions.ContainsKey(name))
        {
            return;
        }

        var id = await CreateBlankAsync();
        await SetAsync($"{SampleOf(name)[name]}");
        Assert.Equal(await ReadAsync(await CreateAsync(name)), await ReadAsync(id));

        if (!NotRemovable.Contains(name))
        {
            await SetAsync("");
            Assert.True(await IsUnsetAsync(id, name), $"An empty {option} does not remove {name}.");
        }

        async Task SetAsync(string value)
        {
            var (code, _, error) = await CommandRunner.RunAsync(
                "subscription", "set", id, option, value, "--url", $"{_node.Http.BaseAddress}", "--key", KeyedNode.OperatorKey);
            Assert.True(code == 0, $"{option} \"{value}\" failed: {error}");
        }
    }

    [Fact]
    public void The_subscriptions_page_shows_each_setting()
    {
        var card = Repository.Read("src/Webhook.Cluster/Dashboard/Subscription/Settings/EndpointCard.razor");
        var shown = typeof(SubscriptionView).GetProperties()
            .Where(property => Regex.IsMatch(card, $@"\bView\.{property.Name}\b")).Select(JsonName).ToList();
        foreach (var name in Names.Except(NotInCard))
        {
            Assert.True(shown.Contains(name) || shown.Contains($"{name}_set"), $"EndpointCard.razor does not show {name}.");
        }
    }

    [Fact]
    public void The_dashboard_names_a_setting_by_its_label_in_an_error()
    {
        foreach (var name in Names.Except(WithoutLabel))
        {
            var message = ChangeResult.From(new CommandRejected(CommandError.Invalid, name, "Invalid.")).Text;
            Assert.False(message.StartsWith($"{name}:", StringComparison.Ordinal), $"ChangeResult has no label for {name}.");
        }
    }

    [Theory]
    [MemberData(nameof(Settings))]
    public async Task The_form_saves_typed_text_also_from_a_draft_which_has_no_secret_or_upload(string name)
    {
        // Each event type has a field of its own. SettingsFormTests covers those.
        if (name == "transformation")
        {
            return;
        }

        if (NotPlainText.Contains(name))
        {
            Assert.True(FindText<SettingsDraft>(name) is null, $"SettingsDraft must not have the value of {name}.");
            return;
        }

        Assert.False(SettingsTable.Credentials.Contains(name), $"Keep {name} out of drafts, and list it in NotPlainText.");
        var input = FindText<SettingsForm>(name);
        Assert.True(input is not null, $"SettingsForm has no string property for {name}.");
        var dialog = Repository.Read("src/Webhook.Cluster/Dashboard/Subscription/Settings/SettingsDialog.razor");
        Assert.True(dialog.Contains($"\"_form.{input.Name}\"", StringComparison.Ordinal), $"SettingsDialog lacks {name}.");
        var isOnlyForOperators = Regex.Matches(dialog, @"(?ms)^( +)@if \(IsOperator\)$.*?^\1\}")
            .Any(block => block.Value.Contains($"\"_form.{input.Name}\"", StringComparison.Ordinal));
        Assert.True(
            isOnlyForOperators == (SettingsTable.Find(name)!.Access == SettingAccess.OperatorsOnly),
            $"SettingsDialog must have {name} inside @if (IsOperator) exactly if only operators may change it.");

        var view = await ViewAsync(await CreateBlankAsync());
        var form = new SettingsForm(view);
        input.SetValue(form, $"{SampleOf(name)[name]}");
        Assert.True(form.Change == Parse(SampleOf(name)), $"SettingsForm.Change lacks {name}.");

        var restored = new SettingsForm(view);
        restored.Restore(JsonSerializer.Deserialize<SettingsDraft>(JsonSerializer.Serialize(form.Draft))!);
        Assert.True(restored.Change == form.Change, $"SettingsForm.Draft or SettingsForm.Restore lacks {name}.");
    }

    [Theory]
    [MemberData(nameof(Settings))]
    public async Task The_form_warns_before_it_replaces_a_colleagues_value_and_keeps_that_value_unless_it_is_edited(string name)
    {
        var opened = await ViewAsync(await CreateBlankAsync());
        var changed = await ViewAsync(await CreateAsync(name));

        // A form removes headers only by name.
        var replacement = name == "headers" ? Parse(SampleOf(name)) : RemovalOf(name);
        var conflicts = SettingsBaseline.From(opened).FindConflicts(changed, replacement);
        Assert.True(conflicts.Count > 0 || NotInBaseline.Contains(name), $"SettingsBaseline lacks {name}.");

        Assert.True(new SettingsForm(changed).Change == SettingsChange.None, $"SettingsForm does not show the stored {name}.");
        var form = new SettingsForm(opened);
        form.Rebase(changed);
        Assert.True(form.Change == SettingsChange.None, $"SettingsForm.Rebase lacks {name}, so Save anyway would undo it.");
    }

    private static string ReadSection(string page, string title) =>
        Repository.Read("docs", page).Split("\n## ").Single(section => section.StartsWith(title, StringComparison.Ordinal));

    private static PropertyInfo? FindText<T>(string name) =>
        Array.Find(typeof(T).GetProperties(), property => property.PropertyType == typeof(string) && JsonName(property) == name);

    private static SettingsChange RemovalOf(string name) => Parse(new JsonObject { [name] = null });

    private static string JsonName(PropertyInfo property) =>
        property.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? JsonNamingPolicy.SnakeCaseLower.ConvertName(property.Name);

    private static JsonObject SampleOf(string name) =>
        Samples.TryGetValue(name, out var fields) ? JsonSerializer.SerializeToNode(fields)!.AsObject()
        : new JsonObject { [name] = SettingsTable.Find(name)!.IsSecret ? Hidden : $"sample-{name}" };

    private static SettingsChange Parse(JsonObject body) => PutBody.Read(JsonSerializer.SerializeToElement(body)).Change;

    private async Task<string> CreateBlankAsync()
    {
        var id = $"customer-{Guid.NewGuid():N}";
        await _node.CreateAsync(id, Url);
        return id;
    }

    /// <summary>Creates a subscription, then changes the setting.</summary>
    private async Task<string> CreateAsync(string name)
    {
        var id = await CreateBlankAsync();
        var before = await ReadAsync(id);
        await PutAsync(id, SampleOf(name));
        Assert.NotEqual(before, await ReadAsync(id));
        return id;
    }

    /// <summary>Exports all subscriptions, and returns the file with only this subscription's row.</summary>
    private async Task<ImportFile> ExportAsync(string id, bool isJson, bool withSecrets = false)
    {
        using var output = new MemoryStream();
        await ExportCommand.WriteAsync(_api, _throttle, output, isJson, withSecrets);
        var file = ImportFile.Parse(output.ToArray());
        return file with { Rows = [file.Rows.Single(row => ImportPlan.IdOf(row) == id)] };
    }

    private Task<JsonElement> PutAsync(string id, JsonObject body) => _node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", body.ToJsonString());

    private Task<Result<T>> AskAsync<T>(ISubscriptionMessage<T> query)
        where T : class => _node.Services.GetRequiredService<SubscriptionClient>().AskAsync(query, default);

    private async Task<SubscriptionView> ViewAsync(string id) => (await AskAsync(new GetSubscription(id))).Value!;

    private async Task<bool> IsUnsetAsync(string id, string name) =>
        SettingsTable.Find(name)!.Stored(await ReadAsync(id)) is null;

    /// <summary>The stored settings, with their secrets decrypted.</summary>
    private async Task<SubscriptionSettings> ReadAsync(string id) =>
        (await AskAsync(new GetSettings(id))).Value!.Settings.SelectSecrets(_node.Services.GetRequiredService<SecretVault>().Decrypt);
}
