using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Security;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Api;

public sealed class ReactivationTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Url = "http://127.0.0.1:9000/hook";
    private const string OtherUrl = "http://127.0.0.1:9000/other";
    private const string Header = "'authorization':'Bearer abc'";
    private const string Protected = $"{Header},'secret':'whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw','transformation':'user'";
    private const string Client = "'token_url':'http://127.0.0.1:9000/token','client_id':'a','client_secret':'b'";

    private readonly string _id = $"reactivated-{Guid.NewGuid():N}";

    private string Path => $"/v1/subscriptions/{_id}";

    [Theory]
    [InlineData(Protected, "")]
    [InlineData(Protected, "?discard=true")]
    [InlineData("'max_in_flight':2,'headers':{'X-A':'1'},'filter':'score > `0`','contact_email':'a@example.com'", "")]
    [InlineData("'oauth':{'scope':'s','audience':'a'," + Client + "}", "")]
    public async Task A_reactivation_keeps_the_omitted_settings(string settings, string query)
    {
        var before = await shared.Node.OkAsync(HttpMethod.Put, Path, Body(settings));
        await shared.Node.OkAsync(HttpMethod.Delete, Path);

        var after = await shared.Node.OkAsync(HttpMethod.Put, Path + query, Body(""));

        Assert.Equal(SettingsIn(before), SettingsIn(after));
    }

    [Theory]
    [InlineData("cancelled", Url, "--new")]
    [InlineData("new id", OtherUrl)]
    [InlineData("new id", OtherUrl, "--discard", "true")]
    public async Task The_CLI_does_not_give_a_cancelled_id_away(string word, string url, params string[] options)
    {
        await CreateCancelledAsync("");

        var (code, _, error) = await RunAsync(["set", _id, "--callback-url", url, .. options]);

        Assert.Equal(1, code);
        Assert.Contains(word, error, StringComparison.Ordinal);
        Assert.Equal("Cancelled", (await shared.Node.GetAsync(Path)).GetProperty("phase").GetString());
        Assert.Equal(0, (await RunAsync("set", _id, "--callback-url", url, "--discard", "false")).Code);
    }

    [Fact]
    public async Task The_operators_subscription_can_return_with_another_URL()
    {
        const string path = "/v1/subscriptions/_operations";
        await shared.Node.OkAsync(HttpMethod.Put, path, Body(""));
        await shared.Node.OkAsync(HttpMethod.Delete, path);

        var (status, _) = await shared.Node.CallAsync(HttpMethod.Put, path, $$"""{"callback_url":"{{OtherUrl}}"}""");

        Assert.Equal(HttpStatusCode.Created, status);
    }

    [Fact]
    public async Task An_import_compares_its_row_with_the_stored_settings_and_needs_the_confirmation_for_another_URL()
    {
        await CreateCancelledAsync(Protected);
        using var folder = new TempFolder();
        var file = System.IO.Path.Combine(folder.Path, "rows.json");
        await File.WriteAllTextAsync(
            file, $$"""[{"id":"{{_id}}","callback_url":"{{OtherUrl}}","cancelled":false,"transformation":null}]""");

        Assert.Contains("new id", (await RunAsync("import", file)).Error, StringComparison.Ordinal);
        Assert.Contains("new id", (await RunAsync("import", file, "--discard", "true")).Error, StringComparison.Ordinal);
        Assert.Equal(0, (await RunAsync("import", file, "--discard", "false")).Code);

        var view = await shared.Node.GetAsync(Path);
        Assert.True(view.GetProperty("authorization_set").GetBoolean());
        Assert.False(view.TryGetProperty("transformation", out var expression) && expression.GetString() is not null);
    }

    [Fact]
    public async Task An_export_has_the_secrets_that_a_reactivation_needs()
    {
        await CreateCancelledAsync(Protected);

        // Other tests' subscriptions can fill the first page.
        var export = await shared.Node.OkAsync(HttpMethod.Post, $"/v1/export/secrets?after={_id[..^1]}");

        var row = export.GetProperty("subscriptions").EnumerateArray().Single(s => s.GetProperty("id").GetString() == _id);
        Assert.Equal(["authorization", "secret"], row.GetProperty("encrypted_secrets").EnumerateObject().Select(s => s.Name));
    }

    [Theory]
    [InlineData(ContactStatus.Confirmed)]
    [InlineData(ContactStatus.Declined)]
    public async Task The_contacts_status_survives_a_reactivation(ContactStatus status)
    {
        var contacts = shared.Node.Services.GetRequiredService<ContactTable>();
        var isVerified = status == ContactStatus.Confirmed;
        await CreateCancelledAsync("'contact_email':'a@example.com'");
        await contacts.SaveStatusAsync(_id, CustomerLinks.HashContact(await ViewAsync())!, isVerified, force: false, default);

        await shared.Node.OkAsync(HttpMethod.Put, Path, Body(""));

        var view = await ViewAsync();
        Assert.Equal(status, await contacts.GetStatusAsync(view, default));
        Assert.False(await contacts.SaveStatusAsync(_id, CustomerLinks.HashContact(view)!, !isVerified, force: false, default));
        Assert.Equal(ContactStatus.None, await contacts.GetStatusAsync(view with { ContactEmail = "b@example.com" }, default));
    }

    private static string Body(string settings) =>
        "{" + $"'callback_url':'{Url}',{settings}".TrimEnd(',').Replace('\'', '"') + "}";

    private static string[] SettingsIn(JsonElement view) =>
        [.. SettingsTable.All.Select(setting => view.TryGetProperty(setting.ExportName, out var value) ? $"{value}" : "")];

    private async Task<SubscriptionView> ViewAsync() =>
        (await shared.Node.Services.GetRequiredService<SubscriptionClient>().AskAsync(new GetSubscription(_id), default)).Value!;

    private Task<(int Code, string Output, string Error)> RunAsync(params string[] arguments) =>
        CommandRunner.RunAsync(["subscription", .. arguments, "--url", $"{shared.Node.Http.BaseAddress}"]);

    private async Task CreateCancelledAsync(string settings)
    {
        await shared.Node.OkAsync(HttpMethod.Put, Path, Body(settings));
        await shared.Node.OkAsync(HttpMethod.Delete, Path);
    }
}
