using System.Text;
using System.Text.Json;
using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Delivery.Transformations;

namespace Webhook.Tests.Delivery.Transformations;

/// <summary>A node whose thread for costly evaluations is busy with another customer.</summary>
[Trait("Category", "Gate")]
public sealed class WaitingEvaluationTests : IAsyncLifetime
{
    private ApiNode _node = null!;
    private ScriptedEndpoint _endpoint = null!;

    private TransformationScheduler Scheduler => _node.Services.GetRequiredService<TransformationScheduler>();

    public async Task InitializeAsync()
    {
        _node = await ApiNode.StartAsync();
        _endpoint = await ScriptedEndpoint.StartAsync();
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        await _endpoint.DisposeAsync();
    }

    [Fact]
    public async Task Erasure_pause_new_URL_and_hand_off_withdraw_a_POST_that_waits_for_its_evaluation()
    {
        string[] ids = ["erased", "paused", "moved", "handed-off"];
        await Task.WhenAll(ids.Select(id => SaveAsync(id, CostlyEvaluation.Expression)));
        await using var other = await CostlyEvaluation.StartAsync(Scheduler);
        await Task.WhenAll(ids.Select(id => _node.SendAsync(id, "event-1")));

        await _node.OkAsync(HttpMethod.Post, "/v1/erasures", """{"id":"1","subscription":"erased"}""");
        await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/paused/pause");
        await _node.CreateAsync("moved", _endpoint.UrlOf("new-url"));
        await HandOffAsync("handed-off");
        Assert.Empty(_endpoint.All);
        other.Finish();

        await _node.SendAsync("erased", "event-2");
        foreach (var id in ids.Except(["paused"]))
        {
            var view = await _node.AwaitAsync(id, view => view.GetProperty("undelivered").GetInt32() == 0, $"{id} is done");
            Assert.Equal(0, view.GetProperty("parked").GetInt32());
            var attempts = await _node.GetAsync($"/v1/subscriptions/{id}/attempts");
            Assert.Single(attempts.GetProperty("attempts").EnumerateArray());
        }

        Assert.Equal(
            ["erased event-2", "handed-off event-1", "new-url event-1"],
            _endpoint.All.Select(post => $"{post.Subscription} {post.WebhookId}").Order(StringComparer.Ordinal));
        Assert.All(_endpoint.All, post => Assert.Equal("""{"n":2}""", Encoding.UTF8.GetString(post.Body)));
        Assert.Equal(1, (await _node.GetAsync("/v1/subscriptions/paused")).GetProperty("undelivered").GetInt32());
    }

    [Fact]
    public async Task Tests_previews_saves_and_curl_commands_wait_only_if_they_are_costly()
    {
        await SaveAsync("costly", CostlyEvaluation.Expression);
        await SaveAsync("cheap", "user");
        await using var other = await CostlyEvaluation.StartAsync(Scheduler);
        await _node.SendAsync("costly", "event-1");
        await _node.SendAsync("cheap", "event-1");

        var costly = EvaluateEverywhere("costly", CostlyEvaluation.Expression);
        await Task.WhenAll(EvaluateEverywhere("cheap", "user"));
        await _node.AwaitAsync("cheap", view => view.GetProperty("delivered").GetInt32() == 1, "the cheap event is delivered");
        await Task.WhenAll(EvaluateEverywhere("cheap", "user"));

        Assert.All(costly, request => Assert.False(request.IsCompleted));
        other.Finish();
        await Task.WhenAll(costly);
    }

    private Task[] EvaluateEverywhere(string id, string transformation) =>
    [
        SaveAsync(id, transformation),
        _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/test"),
        _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/preview", JsonSerializer.Serialize(new { transformation })),
        _node.GetAsync($"/v1/subscriptions/{id}/events/event-1"),
    ];

    private Task<JsonElement> SaveAsync(string id, string transformation) => _node.OkAsync(
        HttpMethod.Put, $"/v1/subscriptions/{id}",
        JsonSerializer.Serialize(new { callback_url = _endpoint.UrlOf(id), transformation }));

    private async Task HandOffAsync(string id)
    {
        var timeout = TimeSpan.FromSeconds(30);
        var shard = new SubscriptionMessageExtractor().ShardId(id, messageHint: null);
        var actor = await _node.System.ActorSelection($"/system/sharding/subscription/{shard}/{id}").ResolveOne(timeout);
        Assert.True(await actor.GracefulStop(timeout, HandOff.Instance));
    }
}
