using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

/// <summary>Serves <c>POST /v1/events</c> with scripted receipts. If any event gets none, the whole response is lost.</summary>
internal sealed class HttpGatewayNode : LoopbackServer, IScriptedNode
{
    public const string Key = "sender-key-of-these-tests";

    private HttpGatewayNode(Func<RenderedEvent, Receipt?> answer, int port, Func<EventBatch, bool>? takesBatch)
        : base(port) =>
        Routes.Map("/{**path}", async context =>
        {
            var body = await new StreamReader(context.Request.Body).ReadToEndAsync();
            if (await Intercept(context, body))
            {
                return;
            }

            Assert.Equal(("/v1/events", $"Bearer {Key}"), (context.Request.Path.Value, context.Request.Headers.Authorization.ToString()));
            var events = JsonSerializer.Deserialize<JsonElement>(body).GetProperty("events").EnumerateArray().Select(Read).ToList();
            var receipts = events.Count > 1 && takesBatch?.Invoke(new EventBatch(events)) == false ? [null] : events.ConvertAll(e => answer(e));
            if (receipts.Contains(null))
            {
                context.Abort();
                return;
            }

            await context.Response.WriteAsJsonAsync(new EventReceipts(receipts.ConvertAll(r => EventReceipt.From(r!))), HttpJson.Default.EventReceipts);
        });

    public int Port => new Uri(Address).Port;

    /// <summary>Acts as a proxy: gets each request with its body, and returns whether it has responded itself.</summary>
    public Func<HttpContext, string, Task<bool>> Intercept { get; set; } = (_, _) => Task.FromResult(false);

    public static Task<HttpGatewayNode> StartAsync(Func<RenderedEvent, Receipt?> answer, int port = 0, Func<EventBatch, bool>? takesBatch = null) =>
        StartAsync(new HttpGatewayNode(answer, port, takesBatch));

    private static RenderedEvent Read(JsonElement sent) =>
        new(
            sent.GetProperty("subscription").GetString()!,
            sent.GetProperty("event_id").GetString()!,
            Encoding.UTF8.GetBytes(sent.GetProperty("payload").GetRawText()))
        {
            TraceParent = sent.TryGetProperty("traceparent", out var parent) ? parent.GetString() : null,
        };
}
