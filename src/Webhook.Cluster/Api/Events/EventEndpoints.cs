using System.ComponentModel;
using System.Text.Json;
using Microsoft.Net.Http.Headers;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Ingestion;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Api.Events;

/// <summary><c>/v1/subscriptions/{id}/events</c>: sends, lists, shows and drops events.</summary>
internal static class EventEndpoints
{
    /// <summary>The header that carries the event id.</summary>
    public const string IdHeader = "Idempotency-Key";

    /// <summary>The route parameter that holds the subscription id.</summary>
    public const string SubscriptionField = "id";

    public static void Map(IEndpointRouteBuilder routes)
    {
        MapSend(routes, "/{id}/events")
            .WithName("HandOverEvent").WithSummary("Send an event")
            .WithDescription(
                "Queues an event for at-least-once delivery. Put the event id in the `Idempotency-Key` header. The body can also "
                    + "be a `TypedEvent`, which generated clients send with `SendTypedEvent`.");
        // A body with two schemas would change the generated clients' method for lessons.
        MapSend(routes, "/{id}/typed-events")
            .WithName("SendTypedEvent").WithSummary("Send an event of another type than a lesson")
            .WithDescription(
                "The same as `POST /v1/subscriptions/{id}/events`, with the schema of a typed event. If the subscription has not "
                    + "selected the type, the response is 404 `subscription-not-found` with the field `type`. Do not retry it.");
        routes.MapGet("/{id}/events", ListAsync)
            .WithName("ListEvents").Requires(Operation.ViewEvents)
            .WithSummary("List events")
            .WithDescription("Returns a page of queued, parked or delivered events, optionally filtered by text and time.")
            .Produces<EventList>().ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity);
        routes.MapGet("/{id}/events/{eventId}", GetAsync)
            .WithName("GetEvent").Requires(Operation.ViewEvents).WithSummary("Get an event")
            .WithDescription(
                "Returns the payload, the attempts, and curl and PowerShell commands that reproduce the request. Pass the "
                    + "event id, or a sequence number such as `#17` (encoded as `%2317`), which is faster for old events. A 409 "
                    + "means that the search for an id reached its time limit. For a rejected event, the 404 has a member "
                    + "`rejection`, in the format of the list of rejections.")
            .Produces<EventDetail>().ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status409Conflict);
        routes.MapGet("/{id}/comparison", CompareAsync)
            .WithName("CompareEvents").Requires(Operation.ViewEvents)
            .WithSummary("Compare refused and delivered events")
            .WithDescription("Shows what refused events have in common that the most recently delivered events do not.")
            .Produces<EventsCompared>().ProducesProblem(StatusCodes.Status404NotFound);
        routes.MapDelete("/{id}/events/{eventId}", DropAsync)
            .WithName("DropEvent").Requires(Operation.Drop).WithSummary("Drop an event")
            .WithDescription("Permanently deletes a queued or parked event.").Produces<EventView>()
            .ProducesProblem(StatusCodes.Status404NotFound);
        routes.MapPost("/{id}/drop", DropManyAsync)
            .WithName("DropEvents").Requires(Operation.Drop).WithSummary("Drop several events")
            .WithDescription(
                "Permanently deletes queued or parked events. Select them by id or sequence number (`#17`) with `events`, or all "
                    + "parked events with `\"all\": true`. Add `only_parked` to keep listed events that are queued, as after "
                    + "a replay; `not_found` then lists them too.")
            .Accepts<DropBody>("application/json").Produces<EventsDropped>().ProducesProblem(StatusCodes.Status404NotFound);
    }

    private static RouteHandlerBuilder MapSend(IEndpointRouteBuilder routes, string pattern) =>
        routes.MapPost(pattern, AcceptAsync).Requires(Operation.SendEvent)
            .Accepts<object>("application/json").Produces<ReceiptBody>(StatusCodes.Status202Accepted)
            .ProducesProblem(StatusCodes.Status404NotFound).ProducesProblem(StatusCodes.Status409Conflict)
            .ProducesProblem(StatusCodes.Status413PayloadTooLarge).ProducesProblem(StatusCodes.Status422UnprocessableEntity)
            .ProducesProblem(StatusCodes.Status429TooManyRequests).ProducesProblem(StatusCodes.Status503ServiceUnavailable)
            .WithMetadata(new SuccessLogLevel(LogLevel.Debug));

    private static async Task<IResult> AcceptAsync(
        string id, HttpContext context, GatewayClient gateway, ReceiptRecorder recorder)
    {
        var keys = context.Request.Headers[IdHeader];
        if (keys.Count > 1)
        {
            return Problem.Invalid(IdHeader, "Duplicate header. Send the event id only once.");
        }

        // The header is a structured field (RFC 8941), so its value should be quoted, but most senders omit the quotes.
        var eventId = HeaderUtilities.RemoveQuotes(keys.ToString()).ToString();
        // Read one byte past the limit, so that event validation detects and reports an oversized body.
        var (bytes, problem) = await JsonBody.ReadPrefixAsync(context, LessonPayload.MaxJsonBytes + 1);
        if (problem is not null)
        {
            return problem;
        }

        var traceParent = Tracing.Checked(context.Request.Headers.TraceParent);
        var rendered = new RenderedEvent(id, eventId, bytes) { TraceParent = traceParent };
        if (EventCheck.CheckIds(rendered) is null)
        {
            var receipt = await gateway.SendAsync(rendered);
            if (EventType.IsUnselected(receipt))
            {
                context.Features.Set(new ExpectedRejection());
            }

            return ApiResults.From(receipt);
        }

        // The gateway would reject the event too, but under field names that this route doesn't have.
        var rejected = EventCheck.Check(rendered, SubscriptionField, IdHeader).Fault!;
        recorder.Record(rejected, rendered.Payload);
        return ApiResults.From(rejected);
    }

    private static async Task<IResult> ListAsync(
        string id,
        Caller caller,
        EventOperations events,
        CancellationToken cancellation,
        string state = EventFilter.Undelivered,
        [Description("Pagination cursor: the `next` value of the previous page.")] long? after = null,
        int limit = 100,
        [Description(
            "Only events in which each of these words occurs, in any order, in the event id, the learner's name, email address, "
                + "`id` or `ext_uid`, the lesson's `id` or `title`, or the event's type. Case, accents and punctuation are "
                + "ignored. `#17` finds the event with that sequence number.")]
            string? search = null,
        // Strings rather than DateTimeOffset: clients generated from a date-time format may omit the UTC offset.
        [Description("Only events at or after this time, in ISO 8601 with an offset, such as 2015-04-28T14:36:22Z.")]
            string? since = null,
        [Description("Only events before this time.")] string? until = null,
        [Description(
            "Which time `since` and `until` apply to: `delivered` (the default; the acceptance if the event is not delivered), "
                + "`accepted`, or `completed` (a lesson's `completed_at`, or another type's `timestamp`).")]
            string? by = null)
    {
        if (Problem.CheckLimit(limit) is { } invalidLimit)
        {
            return invalidLimit;
        }

        if (EventFilter.States.FirstOrDefault(name => name.Equals(state, StringComparison.OrdinalIgnoreCase)) is not { } wanted)
        {
            return Problem.Invalid("state", $"Unknown state. Use one of: {string.Join(", ", EventFilter.States)}.");
        }

        if (TimeField.ReadRange(since, until, out var from, out var to) is { } invalid)
        {
            return invalid;
        }

        if (EventFilter.ParseTime(by) is not { } time)
        {
            return Problem.Invalid("by", "Unknown time. Use one of: delivered, accepted, completed.");
        }

        var text = InvisibleCharacters.Trim(search ?? "");
        var filter = new EventFilter(wanted, text.Length == 0 ? null : text, from, to) { By = time };
        return ApiResults.From(await events.ListAsync(caller, id, filter, after, limit, cancellation));
    }

    private static async Task<IResult> GetAsync(
        string id, string eventId, Caller caller, EventOperations events, CancellationToken cancellation) =>
        ApiResults.From(await events.GetAsync(caller, id, eventId, cancellation));

    private static async Task<IResult> CompareAsync(
        string id, Caller caller, EventOperations events, CancellationToken cancellation) =>
        ApiResults.From(await events.CompareAsync(caller, id, cancellation));

    private static async Task<IResult> DropAsync(
        string id, string eventId, Caller caller, EventOperations events, CancellationToken cancellation) =>
        ApiResults.From(await events.DropAsync(caller, id, eventId, cancellation));

    private static async Task<IResult> DropManyAsync(string id, HttpContext context, Caller caller, EventOperations operations)
    {
        var (body, problem) = await EventSelection.ReadBodyAsync(context, "events", "all", "only_parked");
        if (problem is not null)
        {
            return problem;
        }

        if (!JsonBody.TryReadFlag(body, "only_parked", out var onlyParked))
        {
            return Problem.Invalid("only_parked", "Expected true or false.");
        }

        return (EventSelection.GetField(body, "events"), EventSelection.GetField(body, "all")) switch
        {
            ({ } events, null) => EventSelection.Read(events, out var references)
                ?? ApiResults.From(await operations.DropManyAsync(caller, id, references, onlyParked, context.RequestAborted)),
            (null, { ValueKind: JsonValueKind.True }) =>
                ApiResults.From(await operations.DropParkedAsync(caller, id, null, context.RequestAborted)),
            (null, not null) => Problem.Invalid("all", "Expected true. To drop specific events, list their ids in events."),
            _ => Problem.Invalid("events", "Expected exactly one of events and all."),
        };
    }

    /// <summary>Selects the events to drop. Give exactly one of <c>events</c> and <c>all</c>.</summary>
    private sealed record DropBody(IReadOnlyList<string>? Events = null, bool? All = null, bool? OnlyParked = null);
}
