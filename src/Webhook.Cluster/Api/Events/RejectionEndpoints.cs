using System.ComponentModel;
using System.Security.Claims;
using System.Text.Json;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Api.Events;

/// <summary>Lists rejected events, and marks them as resolved.</summary>
internal static class RejectionEndpoints
{
    public static void Map(IEndpointRouteBuilder subscriptions, IEndpointRouteBuilder api)
    {
        subscriptions.MapGet("/{id}/rejections", ListAsync)
            .WithName("ListRejections").Requires(Operation.ViewStatus).WithSummary("List rejected events")
            .WithDescription(
                "Returns the latest events that the cluster rejected, newest first and without learner data. A subscription "
                    + "stores up to 10,000 unresolved rejections. `Overloaded` rejections are only logged.")
            .Produces<RejectionList>().ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity);
        subscriptions.MapPost("/{id}/rejections/resolve", ResolveAsync)
            .WithName("ResolveRejections").Requires(Operation.ResolveRejections).WithSummary("Mark rejections as resolved")
            .WithDescription(
                "Ends the warning for rejected events without delivering them. Select them by id with `events`, or all of them "
                    + "with `\"all\": true`. With `until`, later rejections stay unresolved.")
            .Accepts<ResolveBody>("application/json").Produces<RejectionsResolved>()
            .ProducesProblem(StatusCodes.Status404NotFound);
        api.MapPost("/rejections/resolve", ResolveAllAsync)
            .WithName("ResolveAllRejections").Requires(Operation.ResolveRejections)
            .WithSummary("Mark the rejections of all subscriptions as resolved")
            .WithDescription(
                "Requires `\"all\": true`. Each request handles a page of subscriptions; repeat it with `next` as `after` until "
                    + "`next` is null. With `until`, later rejections stay unresolved.")
            .Accepts<ResolveAllBody>("application/json").Produces<AllRejectionsResolved>();
    }

    private static async Task<IResult> ListAsync(
        string id, SubscriptionDirectory directory, RejectionTable rejections, ClaimsPrincipal user,
        CancellationToken cancellation, int limit = 100,
        [Description("Only rejections that count toward the subscription's warning.")] bool unresolved = false)
    {
        if (Problem.CheckLimit(limit) is { } invalid)
        {
            return invalid;
        }

        if (!await directory.ExistsAsync(id, cancellation))
        {
            return Problem.From(new CommandRejected(CommandError.NotFound, "id", SubscriptionRules.NoSubscription));
        }

        var found = unresolved
            ? await rejections.LatestUnresolvedAsync(id, generation: null, limit, cancellation)
            : await rejections.LatestAsync(id, generation: null, limit, cancellation);
        return Results.Ok(new RejectionList([.. found.Select(rejected => ReaderView.Filter(rejected, user))]));
    }

    private static async Task<IResult> ResolveAsync(string id, HttpContext context, Caller caller, RejectionOperations operations)
    {
        var (body, problem) = await EventSelection.ReadBodyAsync(context, "events", "all", "until");
        if (problem is not null)
        {
            return problem;
        }

        if (ReadUntil(body, out var until) is { } invalidTime)
        {
            return invalidTime;
        }

        List<string>? eventIds = null;
        var invalidSelection = (EventSelection.GetField(body, "events"), EventSelection.GetField(body, "all")) switch
        {
            ({ } events, null) => ReadEventIds(events, out eventIds),
            (null, { ValueKind: JsonValueKind.True }) => null,
            (null, not null) => Problem.Invalid("all", "Expected true. To resolve specific events, list them in events."),
            _ => Problem.Invalid("events", "Expected exactly one of events and all."),
        };
        if (invalidSelection is not null)
        {
            return invalidSelection;
        }

        return ApiResults.From(await operations.ResolveAsync(caller, id, eventIds, until, context.RequestAborted));
    }

    private static async Task<IResult> ResolveAllAsync(HttpContext context, Caller caller, RejectionOperations operations)
    {
        var (body, problem) = await JsonBody.ReadObjectAsync(context, "all", "until", "after");
        if (problem is not null)
        {
            return problem;
        }

        if (EventSelection.GetField(body, "all") is not { ValueKind: JsonValueKind.True })
        {
            return Problem.Invalid("all", "Expected true, because this resolves the rejections of every subscription.");
        }

        var after = ReadText(body, "after");
        return after is not null && Ids.CheckAnySubscriptionId(after) is { } error
            ? Problem.Invalid("after", error)
            : ReadUntil(body, out var until)
                ?? ApiResults.From(await operations.ResolveAllAsync(caller, after, until, context.RequestAborted));
    }

    /// <summary>Rejected events have no sequence numbers.</summary>
    private static IResult? ReadEventIds(JsonElement events, out List<string> ids) =>
        EventSelection.Read(events, out ids) is null && ids.TrueForAll(id => Ids.CheckEventId(id) is null)
            ? null
            : Problem.Invalid("events", "Expected an array of 1 to 1,000 valid event ids. To include invalid ids, use all.");

    private static IResult? ReadUntil(JsonElement body, out DateTimeOffset? until) =>
        TimeField.ReadRange(null, ReadText(body, "until"), out _, out until);

    /// <summary>Returns null if the field is missing, and an empty string, which is never valid, if it is not text.</summary>
    private static string? ReadText(JsonElement body, string field)
    {
        try
        {
            return EventSelection.GetField(body, field)?.GetString();
        }
        catch (InvalidOperationException)
        {
            return "";
        }
    }

    /// <summary>The latest rejected events, newest first.</summary>
    private sealed record RejectionList(IReadOnlyList<RejectedEvent> Rejections);

    /// <summary>Selects the rejections to resolve. Give exactly one of <c>events</c> and <c>all</c>.</summary>
    private sealed record ResolveBody(IReadOnlyList<string>? Events = null, bool? All = null, string? Until = null);

    /// <summary>Selects the rejections of all subscriptions.</summary>
    private sealed record ResolveAllBody(bool All, string? Until = null, string? After = null);
}
