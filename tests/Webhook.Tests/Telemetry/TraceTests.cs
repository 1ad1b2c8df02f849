using System.Collections.Concurrent;
using System.Diagnostics;
using Webhook.Harness.Nodes;
using Webhook.Messages;

namespace Webhook.Tests.Telemetry;

[Collection(nameof(WholeProcess))]
public sealed class TraceTests
{
    [Fact]
    public async Task One_trace_leads_from_the_sender_to_the_first_POST_and_a_retry_is_linked_to_it()
    {
        await using var receiver = await OtlpReceiver.StartAsync();
        var answers = new ConcurrentQueue<int>([500, 200, 200]);
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => answers.TryDequeue(out var status) ? status : 200);
        using var node = new NodeProcess(new NodeSetup
        {
            Settings = ["--Webhook:Delivery:Interval=00:00:00.5"],
            Environment = new Dictionary<string, string>
            {
                ["OTEL_EXPORTER_OTLP_ENDPOINT"] = receiver.Url,
                ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
                ["OTEL_BSP_SCHEDULE_DELAY"] = "100",
                ["OTEL_BLRP_SCHEDULE_DELAY"] = "100",
                ["OTEL_METRIC_EXPORT_INTERVAL"] = "500",
            },
        });
        await node.StartAsync();
        await node.CreateSubscriptionAsync("traced", endpoint.Url);

        ActivityContext sent = default;
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == Tracing.SourceName,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllDataAndRecorded,
            // The listener also sees senders of other tests in this process.
            ActivityStopped = activity => sent = activity.GetTagItem(Tracing.SubscriptionTag) is "traced" ? activity.Context : sent,
        };
        ActivitySource.AddActivityListener(listener);
        await using var sender = LessonEventSender.Connect(new LessonEventSenderOptions { ContactPoints = [node.ContactPoint] });
        Assert.IsType<Accepted>(await sender.SendAsync(Lessons.Sample("traced", "event-1")));
        await endpoint.CountAsync(2);
        await Eventually.TrueAsync(
            () => receiver.Spans.Count(s => s.Name == "webhook post") == 2
                && new[] { "webhook gateway", "webhook accept", "webhook journal" }.All(name => receiver.Spans.Any(s => s.Name == name)),
            () => $"the spans of a hand-over and of two POSTs; there are {string.Join(", ", receiver.Spans)}",
            TimeSpan.FromSeconds(20));

        // A slow receipt causes a retry. Follow the send that was persisted.
        var spans = receiver.Spans;
        var journal = Assert.Single(spans, s => s.Name == "webhook journal");
        var accept = Assert.Single(spans, s => s.SpanId == journal.ParentId);
        var gateway = Assert.Single(spans, s => s.SpanId == accept.ParentId);
        var first = Assert.Single(spans, s => s.Name == "webhook post" && s.TraceId == journal.TraceId);
        var retry = Assert.Single(spans, s => s.Name == "webhook post" && s.TraceId != journal.TraceId);
        Assert.Equal(("webhook accept", "webhook gateway"), (accept.Name, gateway.Name));
        Assert.All(new[] { gateway, accept, journal, first }, span => Assert.Equal(sent.TraceId.ToHexString(), span.TraceId));
        Assert.Equal(
            (sent.SpanId.ToHexString(), gateway.SpanId, accept.SpanId, accept.SpanId),
            (gateway.ParentId, accept.ParentId, journal.ParentId, first.ParentId));
        Assert.NotEqual(accept.TraceId, retry.TraceId);
        Assert.Equal(("", $"{accept.TraceId}-{accept.SpanId}"), (retry.ParentId, Assert.Single(retry.Links)));
        // The two trailing flag digits differ between runtimes.
        Assert.Equal([first.TraceParent, retry.TraceParent], endpoint.All.Select(r => r.Headers["traceparent"][..^3]));
        Assert.Equal(("traced", "event-1", "failed"), (first.Tags[Tracing.SubscriptionTag], first.Tags[Tracing.EventTag], first.Tags["webhook.outcome"]));

        const string httpTrace = "0af7651916cd43dd8448eb211c80319c";
        await HandOverAsync(node, "event-2", $"00-{httpTrace}-b7ad6b7169203331-01");
        // The gateway's span lasts until the receipt, so it can end after the POST's.
        await Eventually.TrueAsync(
            () => receiver.Spans.Count(s => s.TraceId == httpTrace) == 4, "the gateway, accept, journal and post spans arrive");
        var byHttp = receiver.Spans.Where(s => s.TraceId == httpTrace).ToDictionary(s => s.Name);
        Assert.Equal("b7ad6b7169203331", byHttp["webhook gateway"].ParentId);
        Assert.Equal(byHttp["webhook accept"].SpanId, byHttp["webhook post"].ParentId);

        await using var overHttp = LessonEventSender.Connect(new LessonEventSenderOptions { Url = node.Setup.Url.AbsoluteUri });
        await overHttp.SendAsync(Lessons.Sample("traced", "event-3"));
        var trace = sent.TraceId.ToHexString();
        Assert.NotEqual(journal.TraceId, trace);
        await Eventually.TrueAsync(
            () => receiver.Spans.Any(s => s.TraceId == trace && s.Name == "webhook post")
                && receiver.Spans.Any(s => s.TraceId == trace && s.Name == "webhook gateway" && s.ParentId == sent.SpanId.ToHexString()),
            () => "the trace of the sender over HTTP reaches the POST",
            TimeSpan.FromSeconds(20));
        await Eventually.TrueAsync(
            () => receiver.Exports.Keys.Order().SequenceEqual(["logs", "metrics", "traces"]),
            () => $"logs and metrics too; there are {string.Join(", ", receiver.Exports.Keys)}",
            TimeSpan.FromSeconds(20));

        Assert.Contains("Subscription traced: event event-1 delivered (200", node.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("Microsoft.AspNetCore.Hosting", node.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_span_of_a_sender_has_the_reason_for_a_rejection()
    {
        await using var node = await ApiNode.StartAsync();
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == Tracing.SourceName,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using var sender = LessonEventSender.Connect(new LessonEventSenderOptions { Url = $"{node.Http.BaseAddress}" });

        await sender.SendAsync(Lessons.Sample("nobody", "event-1"));

        var send = Assert.Single(spans, span => span.OperationName == "webhook send");
        Assert.Equal("NoSubscription", send.GetTagItem("webhook.rejection.reason"));
    }

    private static async Task HandOverAsync(NodeProcess node, string eventId, string traceParent)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/subscriptions/traced/events")
        {
            Content = new ByteArrayContent(LessonPayload.Render(Lessons.Sample("traced", eventId))) { Headers = { { "Content-Type", "application/json" } } },
            Headers = { { "Idempotency-Key", eventId }, { "traceparent", traceParent } },
        };
        using var answer = await node.Api.SendAsync(request);
        answer.EnsureSuccessStatusCode();
    }
}
