using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Webhook.Harness.Nodes;
using Webhook.Messages;

namespace Webhook.Tests.Browser;

/// <summary>Sets up test data through a node's HTTP API.</summary>
internal sealed class Customers(INode node)
{
    /// <summary>Chooses the endpoint's response by the URL's path.</summary>
    public static Reply AnswerOf(Received post) => post.Subscription switch
    {
        "fails" => new Reply(500, "out of order"),
        "locked" => 401,
        "refuses" when post.WebhookId is "lesson-1" or "lesson-2" => new Reply(422, "no such lesson here"),
        "strict" when !Encoding.UTF8.GetString(post.Body).Contains("ext_uid", StringComparison.Ordinal) => new Reply(422, "unknown learner"),
        "hangs" => Reply.Never,
        _ => new Reply(200, "thank you"),
    };

    /// <summary>A subscription with <paramref name="events"/> accepted events.</summary>
    public async Task CreateAsync(string id, string url, int events = 0)
    {
        await node.CreateSubscriptionAsync(id, url);
        for (var i = 1; i <= events; i++)
        {
            await SendAsync(id, $"lesson-{i}");
        }
    }

    /// <summary>Sends an event for <paramref name="learner"/>, or for the sample learner.</summary>
    public async Task SendAsync(string id, string eventId, User? learner = null, string? title = null)
    {
        var lesson = Lessons.Sample(id, eventId);
        lesson = title is null ? lesson : lesson with { Lesson = lesson.Lesson with { Title = title } };
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/v1/subscriptions/{id}/events");
        request.Content = new ByteArrayContent(LessonPayload.Render(learner is null ? lesson : lesson with { User = learner }));
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        request.Headers.Add("Idempotency-Key", eventId);
        using var answer = await node.Api.SendAsync(request);
        answer.EnsureSuccessStatusCode();
    }

    public Task<JsonElement> ViewAsync(string id) => node.Api.GetFromJsonAsync<JsonElement>($"/v1/subscriptions/{id}");

    public Task UntilAsync(string id, Func<JsonElement, bool> condition, string what) =>
        Eventually.TrueAsync(async () => condition(await ViewAsync(id)), $"{id}: {what}", seconds: 60);

    /// <summary>Waits until the subscription reaches the phase and the open page shows its badge without a reload.</summary>
    public async Task WaitForPhaseAsync(BrowserWindow window, string id, string phase)
    {
        await UntilAsync(id, v => v.GetProperty("phase").GetString() == phase, $"it is {phase}");
        var badge = phase switch { "Idle" or "Delivering" => "Healthy", "Waiting" => "Failing", _ => phase };
        await window.Page.Locator(".subscription .phase", new() { HasText = badge }).WaitForAsync();
    }

    /// <summary>Creates a portal link and returns its path and token.</summary>
    public async Task<string> LinkAsync(string id, string? validFor = null)
    {
        using var answer = await node.Api.PostAsJsonAsync($"/v1/subscriptions/{id}/link", new { valid_for = validFor });
        answer.EnsureSuccessStatusCode();
        var link = (await answer.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("link").GetString()!;
        return new Uri(link).PathAndQuery + new Uri(link).Fragment;
    }

    /// <summary>Waits until the change appears in the audit log.</summary>
    public Task ChangedAsync(string id, string change, string by) => Eventually.TrueAsync(
        async () => (await node.Api.GetFromJsonAsync<JsonElement>($"/v1/audit?subscription={id}")).GetProperty("changes").EnumerateArray()
            .Any(c => c.GetProperty("change").GetString() == change && c.GetProperty("by").GetString() == by),
        $"{change} of {id} by {by} is in the audit log");

    public async Task RecreateAsync(string id, string url)
    {
        using var gone = await node.Api.DeleteAsync(new Uri($"/v1/subscriptions/{id}", UriKind.Relative));
        var path = $"/v1/subscriptions/{id}";
        var stored = (await gone.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("callback_url").GetString();
        using var emptied = await node.Api.PutAsJsonAsync($"{path}?discard=true", new { callback_url = stored });
        using var created = await node.Api.PutAsJsonAsync(path, new { callback_url = url });
        created.EnsureSuccessStatusCode();
    }
}
