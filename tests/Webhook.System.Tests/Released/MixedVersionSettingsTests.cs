using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Released;

public sealed class MixedVersionSettingsTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    private const string Url = "https://a.invalid/hook";
    private const string NewHost = "https://b.invalid/hook";

    [Fact]
    public async Task An_actor_of_0_20_neither_drops_settings_nor_gives_credentials_away_for_a_newer_node()
    {
        var database = await postgres.NewDatabaseAsync();
        var first = new NodeSetup { Database = database, Program = await ReleasedNode.GetProgramAsync() };
        using var old = new NodeProcess(first with { SeedNodes = [first.ContactPoint] });
        await old.StartAsync();
        (await PutAsync(old, "", new { callback_url = Url, authorization = "Bearer a" })).EnsureSuccessStatusCode();
        await using var current = new LocalNode(new NodeSetup { Database = database, SeedNodes = [first.ContactPoint] });
        await current.StartAsync();

        Assert.Equal(HttpStatusCode.UnprocessableEntity, await StatusAsync("", new { callback_url = NewHost }));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, await StatusAsync("", new { callback_url = "http://a.invalid/hook" }));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync("", new { callback_url = NewHost, keep_credentials = true }));
        (await current.Api.DeleteAsync(new Uri("/v1/subscriptions/a", UriKind.Relative))).EnsureSuccessStatusCode();
        Assert.Equal(HttpStatusCode.Conflict, await StatusAsync("", new { callback_url = NewHost }));
        Assert.Equal(HttpStatusCode.Conflict, await StatusAsync("?discard=true", new { callback_url = Url }));

        old.Terminate();
        await old.ExitedAsync();
        await Eventually.TrueAsync(
            async () => await StatusAsync("", new { callback_url = NewHost }) == HttpStatusCode.Created, "the reactivation");
        var view = await current.Api.GetFromJsonAsync<JsonElement>("/v1/subscriptions/a");
        Assert.True(view.GetProperty("authorization_set").GetBoolean());

        async Task<HttpStatusCode> StatusAsync(string query, object body)
        {
            using var response = await PutAsync(current, query, body);
            return response.StatusCode;
        }
    }

    private static Task<HttpResponseMessage> PutAsync(INode node, string query, object body) =>
        node.Api.PutAsJsonAsync($"/v1/subscriptions/a{query}", body);
}
