using System.Text.Json;
using System.Text.RegularExpressions;

namespace Webhook.Tests.Api;

public sealed class ReactivationTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Url = "http://127.0.0.1:9000/hook";
    private const string Header = "'authorization':'Bearer abc'";
    private const string Protected = $"{Header},'secret':'whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw','transformation':'user'";
    private const string Client = "'token_url':'http://127.0.0.1:9000/token','client_id':'a','client_secret':'b'";

    private readonly string _id = $"reactivated-{Guid.NewGuid():N}";

    private string Path => $"/v1/subscriptions/{_id}";

    [Theory]
    [InlineData("", "", "")]
    [InlineData(Protected, "", "authorization, secret, transformation")]
    [InlineData(Protected, Protected, "")]
    [InlineData(Protected, "'authorization':null,'transformation':''", "secret")]
    [InlineData("'max_in_flight':2,'headers':{'X-A':'1'}", "", "max_in_flight, headers")]
    [InlineData("'headers':{'X-A':'1','X-B':'2'}", "'headers':{'x-a':'1'}", "headers.X-B")]
    [InlineData("'oauth':{" + Client + "}", "", "oauth")]
    [InlineData("'oauth':{" + Client + "}", Header, "")]
    [InlineData(Header, "'oauth':{" + Client + "}", "")]
    [InlineData("'oauth':{'scope':'s','audience':'a'," + Client + "}", "'oauth':{" + Client + "}", "oauth.scope, oauth.audience")]
    public async Task A_reactivation_and_its_dry_run_name_the_omitted_settings(string before, string after, string dropped)
    {
        await CreateCancelledAsync(before);

        Assert.Equal(dropped, DroppedIn(await shared.Node.OkAsync(HttpMethod.Post, $"{Path}/dry-run", Body(after))));
        Assert.Equal(dropped, DroppedIn(await shared.Node.OkAsync(HttpMethod.Put, Path, Body(after))));
        Assert.Equal("", DroppedIn(await shared.Node.OkAsync(HttpMethod.Put, Path, Body(""))));
    }

    [Fact]
    public async Task The_CLI_reactivates_paused_and_prints_the_warning()
    {
        await CreateCancelledAsync(Protected);

        var (code, output, error) = await CommandRunner.RunAsync(
            "subscription", "set", _id, "--callback-url", Url, "--pause", "--url", $"{shared.Node.Http.BaseAddress}");

        Assert.True(code == 0, error);
        Assert.Matches("(?s)phase +Paused.*warning .*secret", output);
    }

    private static string Body(string settings) =>
        "{" + $"'callback_url':'{Url}',{settings}".TrimEnd(',').Replace('\'', '"') + "}";

    private static string DroppedIn(JsonElement response) =>
        response.TryGetProperty("warning", out var warning)
            ? Regex.Match(warning.GetString() ?? "", @"drops[^:]*: (.*?)\. ").Groups[1].Value
            : "";

    private async Task CreateCancelledAsync(string settings)
    {
        await shared.Node.OkAsync(HttpMethod.Put, Path, Body(settings));
        await shared.Node.OkAsync(HttpMethod.Delete, Path);
    }
}
