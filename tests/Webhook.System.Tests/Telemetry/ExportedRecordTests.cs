using System.Text;
using System.Text.Json;
using Webhook.Harness.Nodes;
using Webhook.Tests.Security;

namespace Webhook.Tests.Telemetry;

/// <summary>The logs and spans that a collector gets from a node.</summary>
public sealed class ExportedRecordTests
{
    /// <summary>Has the secrets' marker, so that one search finds secrets and learners' data.</summary>
    private static readonly string Learner = PlantedSecrets.ApiKey("learner");

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Exported_logs_have_their_values_and_no_export_has_secrets_or_learner_data()
    {
        await using var collector = await OtlpReceiver.StartAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(post =>
            new Reply(post.WebhookId == "refused" ? 422 : 200, $"{Learner} {post.Headers["Authorization"]}"));
        using var node = await StartAsync(collector);
        using var created = await node.Api.PutAsJsonAsync("/v1/subscriptions/acme", new
        {
            callback_url = $"{endpoint.Url}?key={PlantedSecrets.ApiKey("url")}",
            authorization = PlantedSecrets.Authorization(1),
            secret = PlantedSecrets.SigningSecret(1),
        });
        created.EnsureSuccessStatusCode();

        await SendAsync(node, "acme", "taken", Payload());
        await SendAsync(node, "acme", "refused", Payload());
        await SendAsync(node, "acme", "invalid", Payload(completedAt: Learner));
        var delivered = await AwaitLogAsync(collector, "Subscription acme: event taken delivered (200");
        await AwaitLogAsync(collector, "event refused");
        await AwaitLogAsync(collector, "event invalid");
        await Eventually.TrueAsync(
            () => collector.Spans.Count(span => span.Name == "webhook post") >= 2 && collector.Exports.ContainsKey("metrics"),
            "spans and metrics are exported too");

        Assert.Equal(("acme", "taken"), (delivered.Attributes["Subscription"], delivered.Attributes["Event"]));
        Assert.All(endpoint.All, post => Assert.NotNull(PlantedSecrets.FindIn(post.Headers["Authorization"])));
        Assert.NotNull(PlantedSecrets.FindIn(Payload().GetRawText()));
        Assert.Empty(collector.Requests.Select(request => PlantedSecrets.FindIn(request)).OfType<string>());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_span_that_rejects_an_event_has_the_reason(bool isBatch)
    {
        await using var collector = await OtlpReceiver.StartAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        using var node = await StartAsync(collector);
        await node.CreateSubscriptionAsync("acme", endpoint.Url);

        await SendAsync(node, "acme", "taken", Payload(), isBatch);
        await AwaitSpanAsync("webhook gateway", "taken", reason: null);
        await AwaitSpanAsync("webhook accept", "taken", reason: null);
        await SendAsync(node, "acme", "taken", Payload(completedAt: "2026-03-02T09:30:00Z"), isBatch);
        await AwaitSpanAsync("webhook accept", "taken", "Conflict");
        await SendAsync(node, "nobody", "unknown", Payload(), isBatch);
        await AwaitSpanAsync("webhook gateway", "unknown", "NoSubscription");
        await SendAsync(node, "acme", "invalid", Payload(completedAt: "never"), isBatch);
        await AwaitSpanAsync("webhook gateway", "invalid", "Invalid");

        Task AwaitSpanAsync(string name, string eventId, string? reason) => Eventually.TrueAsync(
            () => collector.Spans.Any(span =>
                span.Name == name
                && span.Tags["webhook.event.id"] == eventId
                && span.Tags.GetValueOrDefault("webhook.rejection.reason") == reason),
            $"the span '{name}' of {eventId} has the reason '{reason}'");
    }

    private static async Task<NodeProcess> StartAsync(OtlpReceiver collector)
    {
        var node = new NodeProcess(new NodeSetup
        {
            OperatorKey = PlantedSecrets.ApiKey("operator"),
            Environment = new Dictionary<string, string>
            {
                ["OTEL_EXPORTER_OTLP_ENDPOINT"] = collector.Url,
                ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
                ["OTEL_BSP_SCHEDULE_DELAY"] = "100",
                ["OTEL_BLRP_SCHEDULE_DELAY"] = "100",
                ["OTEL_METRIC_EXPORT_INTERVAL"] = "500",
            },
        });
        await node.StartAsync();
        return node;
    }

    private static JsonElement Payload(string completedAt = "2026-03-01T09:30:00Z") => JsonSerializer.SerializeToElement(new
    {
        user = new { id = Learner, name = Learner, email = $"{Learner}@example.com" },
        lesson = new { id = "1000", title = "A Sample Lesson" },
        completed_at = completedAt,
    });

    private static async Task SendAsync(
        NodeProcess node, string subscription, string eventId, JsonElement payload, bool isBatch = false)
    {
        var path = isBatch ? "/v1/events" : $"/v1/subscriptions/{subscription}/events";
        var body = isBatch
            ? JsonSerializer.Serialize(new { events = new[] { new { subscription, event_id = eventId, payload } } })
            : payload.GetRawText();
        using var request = new HttpRequestMessage(HttpMethod.Post, path)
        {
            Content = new StringContent(body, Encoding.UTF8, "application/json"),
            Headers = { { "Idempotency-Key", eventId } },
        };
        using var response = await node.Api.SendAsync(request);
    }

    private static async Task<ReceivedLog> AwaitLogAsync(OtlpReceiver collector, string text)
    {
        await Eventually.TrueAsync(
            () => collector.Logs.Any(HasText),
            () => $"a record has '{text}'; there are:\n{string.Join('\n', collector.Logs.Select(log => log.Body))}");
        return collector.Logs.First(HasText);

        bool HasText(ReceivedLog log) => log.Body.Contains(text, StringComparison.OrdinalIgnoreCase);
    }
}
