using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Webhook.Harness.Nodes;
using Webhook.Messages;

namespace Webhook.Tests.Crash;

[Collection(nameof(Crashes))]
public sealed class SmallHeapTests
{
    private const int Subscriptions = 8;
    private const int EventsEach = 50;

    [Fact]
    public async Task A_node_with_little_memory_applies_its_budget_and_delivers_every_accepted_event_after_a_restart()
    {
        // On a busy machine, sending can outlast 20 retries. Delay the later retries, so that no subscription is suspended.
        var sending = new Stopwatch();
        await using var endpoint = await ScriptedEndpoint.StartAsync(
            _ => new Reply(503, RetryAfter: sending.Elapsed > TimeSpan.FromMinutes(1) ? "20" : null));
        using var node = new NodeProcess(new NodeSetup
        {
            Settings = ["--Webhook:Delivery:Interval=00:00:05", "--Webhook:Delivery:Retries=20"],
            // 128 MiB, of which queued events may use 32, and large backlogs 16. The events of this test total 24.
            Environment = new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "0x8000000" },
        });
        await node.StartAsync();
        await node.CreateSubscriptionAsync("first", endpoint.Url);
        Assert.Equal(HttpStatusCode.Accepted, await SendAsync(node, "first", "first"));
        var metrics = await node.Api.GetStringAsync(new Uri("/metrics", UriKind.Relative));
        var used = Regex.Match(metrics, @"(?m)^webhook_memory_used\S* (\S+)").Groups[1].Value;
        Assert.InRange(double.Parse(used, CultureInfo.InvariantCulture) * 32 * 1024 * 1024, 60_000, 70_000);

        var accepted = new ConcurrentBag<string> { "first" };
        var answers = new ConcurrentDictionary<HttpStatusCode, int>();
        sending.Start();
        await Parallel.ForAsync(0, Subscriptions, async (subscription, _) =>
        {
            await node.CreateSubscriptionAsync($"customer-{subscription}", endpoint.Url);
            for (var i = 0; i < EventsEach; i++)
            {
                var eventId = $"event-{subscription}-{i}";
                var status = await SendAsync(node, $"customer-{subscription}", eventId);
                answers.AddOrUpdate(status, 1, static (_, count) => count + 1);
                if (status == HttpStatusCode.Accepted)
                {
                    accepted.Add(eventId);
                }
            }
        });
        // How many it turns away depends on how soon subscriptions leave memory.
        Assert.Empty(answers.Keys.Except([HttpStatusCode.Accepted, HttpStatusCode.ServiceUnavailable]));
        // About 270 events fit before large backlogs are rejected.
        Assert.True(accepted.Count > 200, $"Only {accepted.Count} events were accepted.");

        node.Kill();
        await node.ExitedAsync();
        var arrived = new ConcurrentDictionary<string, bool>();
        endpoint.Answer = post =>
        {
            arrived[post.WebhookId] = true;
            return 200;
        };
        await node.StartAsync();
        await Eventually.TrueAsync(
            () => accepted.All(arrived.ContainsKey),
            () => $"all {accepted.Count} events arrive; {arrived.Count} did; the node printed:\n{node.Output}",
            seconds: 60);
    }

    private static async Task<HttpStatusCode> SendAsync(NodeProcess node, string subscriptionId, string eventId)
    {
        var lesson = Lessons.Sample(subscriptionId, eventId);
        var large = new CustomFields().Add("Notes", new string('x', 60_000));
        using var content = new ByteArrayContent(LessonPayload.Render(lesson with { User = lesson.User with { CustomFields = large } }));
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/v1/subscriptions/{subscriptionId}/events") { Content = content };
        content.Headers.ContentType = new("application/json");
        request.Headers.Add("Idempotency-Key", eventId);
        using var answer = await node.Api.SendAsync(request);
        return answer.StatusCode;
    }
}
