using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Webhook.Cli;
using Webhook.Cli.Recovery;
using Webhook.Cli.Transfer;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Api;

public sealed class HostChangeTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string OldUrl = "http://127.0.0.1:9000/hook";
    private const string NewUrl = "http://127.0.0.2:9000/hook";
    private const string Client = "'token_url':'http://127.0.0.1:9000/token','client_id':'a'";

    private readonly string _id = $"moved-{Guid.NewGuid():N}";

    private string Path => $"/v1/subscriptions/{_id}";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_operator_moves_credentials_to_a_new_host_only_by_saying_so_and_is_audited(bool isCancelled)
    {
        await CreateAsync();
        if (isCancelled)
        {
            await shared.Node.OkAsync(HttpMethod.Delete, Path);
        }

        var (status, problem) =
            await shared.Node.CallAsync(HttpMethod.Put, $"{Path}?discard=false", $$"""{"callback_url":"{{NewUrl}}"}""");
        Assert.Equal((HttpStatusCode.UnprocessableEntity, "callback_url"), (status, problem.GetProperty("field").GetString()));
        Assert.Contains("keep_credentials", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);

        Assert.Equal(0, (await RunAsync("set", _id, "--callback-url", NewUrl, "--discard", "false", "--keep-credentials")).Code);
        await AssertMovedWithCredentialsAsync();
    }

    [Theory]
    [InlineData("yes")]
    [InlineData("", "--keep-credentials")]
    public async Task An_import_moves_credentials_to_a_new_host_only_by_saying_so(string cell, params string[] options)
    {
        await CreateAsync();
        using var folder = new TempFolder();
        var file = System.IO.Path.Combine(folder.Path, "rows.csv");
        await File.WriteAllTextAsync(file, $"id,callback_url\n{_id},{NewUrl}\n");
        Assert.Matches("(?s)Nothing was imported.*Authorization", (await RunAsync("import", file)).Error);

        await File.WriteAllTextAsync(file, $"id,callback_url,keep_credentials\n{_id},{NewUrl},{cell}\n");
        Assert.Equal(0, (await RunAsync(["import", file, .. options])).Code);

        await AssertMovedWithCredentialsAsync();
    }

    [Theory]
    [InlineData("'authorization':'Bearer abc'", "'authorization_set':true", "authorization")]
    [InlineData("'authorization':'Bearer abc'", "'encrypted_secrets':{'authorization':'unreadable'}", "authorization")]
    [InlineData("'headers':{'X-Key':'abc'}", "'headers':null,'headers_set':['X-Key']", "headers.X-Key")]
    [InlineData("'oauth':{" + Client + ",'client_secret':'b'}", "'oauth':{" + Client + ",'client_secret_set':true}", "oauth")]
    public async Task A_recovery_pauses_a_new_host_and_gives_it_no_stored_credential(string stored, string exported, string name)
    {
        await shared.Node.OkAsync(HttpMethod.Put, Path, $"{{'callback_url':'{OldUrl}',{stored}}}".Replace('\'', '"'));
        var export = $"[{{'id':'{_id}','callback_url':'{NewUrl}','paused':false,{exported}}}]".Replace('\'', '"');
        using var api = new ApiConnection(shared.Node.Http.BaseAddress!, key: null);
        using var throttle = new RequestThrottle(TextWriter.Null, TimeProvider.System);
        var importer = new Importer(api, throttle, discard: false, TextWriter.Null) { IsRecovery = true };

        var plans = await importer.PlanAsync(ImportFile.Parse(Encoding.UTF8.GetBytes(export)));
        await importer.ApplyAsync(plans);

        var decision = new RestoreDecision(null, [], true, false, false, MayHaveNewSecrets: false);
        Assert.Contains(name, Assert.Single(decision.FindReasons(plans[0])).Text, StringComparison.Ordinal);
        var view = await shared.Node.GetAsync(Path);
        Assert.Equal(("Paused", NewUrl), (view.GetProperty("phase").GetString(), view.GetProperty("callback_url").GetString()));
        Assert.DoesNotMatch("\"authorization_set\":true|X-Key|token_url", $"{view}");
    }

    [Fact]
    public async Task The_secrets_in_an_export_follow_an_edited_host_only_if_the_operator_says_so()
    {
        using var folder = new TempFolder();
        var file = System.IO.Path.Combine(folder.Path, "export.json");
        var row = await ExportWithNewHostAsync();
        await File.WriteAllTextAsync(file, $"[{row}]");

        Assert.Matches("(?s)Nothing was imported.*Authorization", (await RunAsync("import", file)).Error);
        var body = $$"""{"callback_url":"{{NewUrl}}","encrypted_secrets":{{row["encrypted_secrets"]}}}""";
        Assert.Equal(HttpStatusCode.UnprocessableEntity, (await shared.Node.CallAsync(HttpMethod.Put, Path, body)).Status);

        Assert.Equal(0, (await RunAsync("import", file, "--keep-credentials")).Code);
        await AssertMovedWithCredentialsAsync();
    }

    [Fact]
    public async Task A_recovery_gives_a_new_host_the_secrets_in_its_export()
    {
        var row = await ExportWithNewHostAsync();
        using var api = new ApiConnection(shared.Node.Http.BaseAddress!, key: null);
        using var throttle = new RequestThrottle(TextWriter.Null, TimeProvider.System);
        var importer = new Importer(api, throttle, discard: false, TextWriter.Null) { IsRecovery = true };

        await importer.ApplyAsync(await importer.PlanAsync(ImportFile.Parse(Encoding.UTF8.GetBytes($"[{row}]"))));

        await AssertMovedWithCredentialsAsync();
        Assert.NotEqual("Paused", (await shared.Node.GetAsync(Path)).GetProperty("phase").GetString());
    }

    [Fact]
    public void Only_operators_may_keep_credentials() =>
        Assert.True(SettingsTable.NeedsOperator(SettingsChange.None with { KeepCredentials = true }));

    private async Task CreateAsync() =>
        await shared.Node.OkAsync(HttpMethod.Put, Path, $$"""{"callback_url":"{{OldUrl}}","authorization":"Bearer abc"}""");

    private async Task<JsonNode> ExportWithNewHostAsync()
    {
        await CreateAsync();
        JsonNode? row = null;
        await Eventually.TrueAsync(
            async () =>
            {
                var export = JsonNode.Parse((await RunAsync("export", "--output", "json", "--with-secrets")).Output)!;
                row = export["subscriptions"]!.AsArray().SingleOrDefault(listed => (string?)listed!["id"] == _id);
                return row is not null;
            },
            "the subscription is exported");
        row!["callback_url"] = NewUrl;
        return row;
    }

    private async Task AssertMovedWithCredentialsAsync()
    {
        var view = await shared.Node.AwaitAsync(_id, v => v.GetProperty("callback_url").GetString() == NewUrl, "the new URL");
        Assert.True(view.GetProperty("authorization_set").GetBoolean());
        await Eventually.TrueAsync(
            async () => $"{await shared.Node.GetAsync($"/v1/audit?subscription={_id}")}"
                .Contains("keep_credentials, host: 127.0.0.2\"", StringComparison.Ordinal),
            "the audit entry");
    }

    private Task<(int Code, string Output, string Error)> RunAsync(params string[] arguments) =>
        CommandRunner.RunAsync(["subscription", .. arguments, "--url", $"{shared.Node.Http.BaseAddress}"]);
}
