using System.Net;
using System.Text;
using System.Text.Json;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Released;

/// <summary>A node of this build gets the requests for a subscription that the previous release hosts.</summary>
public sealed class MixedVersionTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>, IAsyncLifetime
{
    private const string Subscription = "/v1/subscriptions/a";
    private const string Url = "https://a.invalid/hook";
    private const string NewHost = "https://b.invalid/hook";
    private const string Course = "course.completed";

    private MixedCluster _cluster = null!;

    private INode Previous => _cluster.Previous;

    private LocalNode Current => _cluster.Current;

    public async Task InitializeAsync() => _cluster = await MixedCluster.StartAsync(await postgres.NewDatabaseAsync());

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task An_actor_of_the_previous_release_neither_drops_settings_nor_gives_credentials_away_for_a_newer_node()
    {
        await Previous.PutSubscriptionAsync("a", new { callback_url = Url, authorization = "Bearer a" });
        await _cluster.StartUpgradeAsync();

        Assert.Equal(HttpStatusCode.UnprocessableEntity, await PutAsync(new { callback_url = NewHost }));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, await PutAsync(new { callback_url = "http://a.invalid/hook" }));
        Assert.Equal(HttpStatusCode.OK, await PutAsync(new { callback_url = NewHost, keep_credentials = true }));
        await CancelAsync();
        Assert.Equal(HttpStatusCode.Conflict, await PutAsync(new { callback_url = Url }));
        Assert.Equal(HttpStatusCode.Created, await PutAsync(new { callback_url = NewHost }));

        await _cluster.AssertPreviousHostsAsync("a");
        Assert.True((await Current.ReadSubscriptionAsync("a")).GetProperty("authorization_set").GetBoolean());
    }

    [Fact]
    public async Task An_actor_of_the_previous_release_keeps_the_previous_secret_for_a_newer_node()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await Previous.CreateSubscriptionAsync("a", endpoint.Url);
        var used = await RotateAsync(Previous, "secret");
        await RotateAsync(Previous, "secret");
        await _cluster.StartUpgradeAsync();

        var next = await RotateAsync(Current, "secret/keep-previous");

        await _cluster.AssertPreviousHostsAsync("a");
        await Previous.CommandAsync("a", "test");
        var post = Assert.Single(endpoint.All);
        Assert.Equal(
            WebhookSignature.Sign([next, used], post.WebhookId, long.Parse(post.Headers["webhook-timestamp"], null), post.Body),
            post.Headers["webhook-signature"]);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Event_types_can_be_selected_and_sent_during_an_upgrade()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await Previous.CreateSubscriptionAsync("a", endpoint.Url);
        await _cluster.StartUpgradeAsync();

        Assert.Equal(HttpStatusCode.NotFound, await SendCourseAsync("unselected"));
        await Current.PutSubscriptionAsync("a", new { event_types = (string[])[Course, "lesson.completed"] });
        Assert.Equal(HttpStatusCode.Accepted, await SendCourseAsync("during"));
        await _cluster.AssertPreviousHostsAsync("a");
        await _cluster.FinishUpgradeAsync();
        await Current.HandOverUntilAcceptedAsync("a", "lesson");
        Assert.Equal(HttpStatusCode.Accepted, await SendCourseAsync("after"));

        await Eventually.TrueAsync(() => endpoint.Distinct == 3, "the events arrive");
        Assert.Equal(
            [("during", Course), ("lesson", "lesson.completed"), ("after", Course)],
            endpoint.All.Select(post => (post.WebhookId, $"{JsonElement.Parse(post.Body).GetProperty("type")}")).Distinct());
    }

    [Fact]
    public async Task A_removal_during_an_upgrade_deletes_delivered_events()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await Previous.CreateSubscriptionAsync("a", endpoint.Url);
        await Previous.HandOverUntilAcceptedAsync("a", "delivered");
        await Eventually.TrueAsync(
            async () => (await Previous.ReadSubscriptionAsync("a")).GetProperty("delivered").GetInt32() == 1, "the delivery");
        await _cluster.StartUpgradeAsync();
        await CancelAsync();
        Assert.Equal(["delivered"], await ListEventsAsync("/v1/learners/search"));

        await Current.CommandAsync("a", "remove");

        await _cluster.AssertPreviousHostsAsync("a");
        Assert.Empty(await ListEventsAsync("/v1/learners/search"));
    }

    [Fact]
    public async Task A_member_of_the_previous_release_does_not_hold_up_an_erasure()
    {
        await Previous.PutSubscriptionAsync("a", new { callback_url = Url, pause = true });
        await Previous.HandOverUntilAcceptedAsync("a", "queued");
        await _cluster.StartUpgradeAsync();

        Assert.Equal(["queued"], await ListEventsAsync("/v1/erasures"));
        await _cluster.AssertPreviousHostsAsync("a");
    }

    private static async Task<Secret> RotateAsync(INode node, string route)
    {
        using var response = await node.Api.PostAsJsonAsync($"{Subscription}/{route}", new { });
        return new Secret((await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("secret").GetString()!);
    }

    private async Task<HttpStatusCode> PutAsync(object body)
    {
        using var response = await Current.Api.PutAsJsonAsync(Subscription, body);
        return response.StatusCode;
    }

    private async Task CancelAsync() =>
        (await Current.Api.DeleteAsync(new Uri(Subscription, UriKind.Relative))).EnsureSuccessStatusCode().Dispose();

    /// <summary>Searches for the sample learner, or erases that learner.</summary>
    private async Task<List<string>> ListEventsAsync(string route)
    {
        using var response = await Current.Api.PostAsJsonAsync(route, new { id = "1" });
        var result = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
        return [.. result.GetProperty("events").EnumerateArray().Select(e => e.GetProperty("event_id").GetString()!)];
    }

    private async Task<HttpStatusCode> SendCourseAsync(string eventId)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{Subscription}/events")
        {
            Headers = { { "Idempotency-Key", eventId } },
            Content = new StringContent(Encoding.UTF8.GetString(SampleEvent.Create(Course)), Encoding.UTF8, "application/json"),
        };
        using var response = await Current.Api.SendAsync(request);
        return response.StatusCode;
    }
}
