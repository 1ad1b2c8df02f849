using System.Text.Json;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Ingestion;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Cluster.Telemetry;
using Webhook.Messages;

namespace Webhook.Cluster.Api.Events;

/// <summary><c>/v1/events</c>: sends many events, for any subscriptions, in one request.</summary>
internal static class EventBatchEndpoint
{
    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapPost("/events", SendAsync)
            .WithName("SendEvents").Requires(Operation.SendEvent).WithSummary("Send several events")
            .WithDescription(
                $"Queues up to {HttpBatch.MaxEvents} events, in a body of up to 1 MiB. Returns one receipt for each event, in "
                    + "order: `accepted`, `duplicate` or `rejected`. **Check every receipt**: the status is 200 even if all "
                    + "events are rejected. Retry a rejected event if it has `retry_after`, which is in seconds. A `payload` can "
                    + "also be a `TypedEvent`, and a batch can mix types. An unselected type is rejected as `NoSubscription`, "
                    + "with the field `type`. Generated clients send typed events one at a time, with `SendTypedEvent`.")
            .Accepts<SendEventsBody>("application/json").Produces<EventReceipts>()
            .ProducesProblem(StatusCodes.Status400BadRequest).ProducesProblem(StatusCodes.Status413PayloadTooLarge)
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity).WithMetadata(new SuccessLogLevel(LogLevel.Debug));

    private static async Task<IResult> SendAsync(
        HttpContext context, GatewayClient gateway, ReceiptRecorder recorder, NodeShutdown shutdown)
    {
        if (shutdown.Begun.IsCancellationRequested && HttpProtocol.IsHttp11(context.Request.Protocol))
        {
            // The status is still 200. With a new connection, the retry reaches another node.
            context.Response.Headers.Connection = "close";
        }

        var (bytes, problem) = await JsonBody.ReadAsync(context, ApiLimits.MaxBodyBytes);
        if (problem is not null)
        {
            return problem;
        }

        if (EventBatchBody.Read(bytes, Tracing.Checked(context.Request.Headers.TraceParent), out var body) is { } invalid)
        {
            return invalid;
        }

        body.Reports.ForEach(gateway.Report);
        var receipts = await gateway.SendAsync([.. body.Events.Where(static e => e.Fault is null).Select(static e => e.Event)]);
        var next = 0;
        return Results.Ok(new EventReceipts(body.Events.ConvertAll(entry =>
        {
            if (entry.Fault is null)
            {
                return EventReceipt.From(receipts[next++]);
            }

            recorder.Record(entry.Fault, entry.Event.Payload);
            return EventReceipt.From(entry.Fault);
        })));
    }

    /// <summary>The body's shape for the OpenAPI document. <see cref="EventBatchBody"/> reads it.</summary>
    private sealed record SendEventsBody(IReadOnlyList<EventToSend> Events);

    internal sealed record EventToSend(string Subscription, string EventId, JsonElement Payload, string? Traceparent = null);
}
