using System.Net;
using System.Text.Json;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Released;

public sealed class MixedVersionSettingsTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    private const string Url = "https://a.invalid/hook";
    private const string NewHost = "https://b.invalid/hook";

    [Fact]
    public async Task An_actor_of_the_previous_release_neither_drops_settings_nor_gives_credentials_away_for_a_newer_node()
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
        Assert.Equal(HttpStatusCode.Conflict, await StatusAsync("", new { callback_url = Url }));
        Assert.Equal(HttpStatusCode.Created, await StatusAsync("", new { callback_url = NewHost }));

        var view = await current.Api.GetFromJsonAsync<JsonElement>("/v1/subscriptions/a");
        Assert.Contains($":{first.ContactPoint.Split(':')[^1]}", view.GetProperty("node").GetString(), StringComparison.Ordinal);
        Assert.True(view.GetProperty("authorization_set").GetBoolean());

        async Task<HttpStatusCode> StatusAsync(string query, object body)
        {
            using var response = await PutAsync(current, query, body);
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task An_actor_of_the_previous_release_keeps_the_previous_secret_for_a_newer_node()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var database = await postgres.NewDatabaseAsync();
        var first = new NodeSetup { Database = database, Program = await ReleasedNode.GetProgramAsync() };
        using var old = new NodeProcess(first with { SeedNodes = [first.ContactPoint] });
        await old.StartAsync();
        (await PutAsync(old, "", new { callback_url = endpoint.Url })).EnsureSuccessStatusCode();
        var used = await RotateAsync(old, "secret");
        await RotateAsync(old, "secret");
        await using var current = new LocalNode(new NodeSetup { Database = database, SeedNodes = [first.ContactPoint] });
        await current.StartAsync();

        var next = await RotateAsync(current, "secret/keep-previous");

        var view = await old.Api.GetFromJsonAsync<JsonElement>("/v1/subscriptions/a");
        Assert.Contains($":{first.ContactPoint.Split(':')[^1]}", view.GetProperty("node").GetString(), StringComparison.Ordinal);
        (await old.Api.PostAsJsonAsync("/v1/subscriptions/a/test", new { })).EnsureSuccessStatusCode();
        var post = Assert.Single(endpoint.All);
        Assert.Equal(
            WebhookSignature.Sign([next, used], post.WebhookId, long.Parse(post.Headers["webhook-timestamp"], null), post.Body),
            post.Headers["webhook-signature"]);
    }

    [Fact]
    public async Task A_member_of_the_previous_release_does_not_hold_up_an_erasure()
    {
        var database = await postgres.NewDatabaseAsync();
        var first = new NodeSetup { Database = database, Program = await ReleasedNode.GetProgramAsync() };
        using var old = new NodeProcess(first with { SeedNodes = [first.ContactPoint] });
        await old.StartAsync();
        (await PutAsync(old, "", new { callback_url = Url, pause = true })).EnsureSuccessStatusCode();
        await old.HandOverUntilAcceptedAsync("a", "queued");
        await using var current = new LocalNode(new NodeSetup { Database = database, SeedNodes = [first.ContactPoint] });
        await current.StartAsync();

        using var response = await current.Api.PostAsJsonAsync("/v1/erasures", new { id = "1" });

        var erasure = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
        Assert.Equal("queued", Assert.Single(erasure.GetProperty("events").EnumerateArray()).GetProperty("event_id").GetString());
    }

    private static async Task<Secret> RotateAsync(INode node, string route)
    {
        using var response = await node.Api.PostAsJsonAsync($"/v1/subscriptions/a/{route}", new { });
        return new Secret((await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("secret").GetString()!);
    }

    private static Task<HttpResponseMessage> PutAsync(INode node, string query, object body) =>
        node.Api.PutAsJsonAsync($"/v1/subscriptions/a{query}", body);
}
