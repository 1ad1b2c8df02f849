using System.Text.Json;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Commands;
using static Webhook.Cluster.Api.Events.EventSelection;

namespace Webhook.Cluster.Api.Events;

/// <summary>Replays events by id, by time range, or all parked events, and manages the replays of time ranges.</summary>
internal static class ReplayEndpoint
{
    public static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost("/{id}/replay", ReplayAsync)
            .WithName("ReplayEvents").Requires(Operation.Replay)
            .WithSummary("Replay events")
            .WithDescription(
                "Queues events again. Select them by id or sequence number (`#17`) with `events`, all parked events with "
                    + "`\"all\": true`, or a time range with `since` and `until`. A time range includes delivered and "
                    + "filtered events, and applies the current filter. Add `only_filtered` to replay only the events that a "
                    + "filter left out, or `dry_run` to only count them. A time range leaves half of the queue free for new "
                    + "events. If it stops early, the subscription's list of replays says how far it got.")
            .Accepts<ReplayBody>("application/json").Produces<Replayed>().ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status409Conflict).ProducesProblem(StatusCodes.Status429TooManyRequests);
        routes.MapGet("/{id}/replays", ListAsync)
            .WithName("ListReplays").Requires(Operation.ViewEvents)
            .WithSummary("List time range replays")
            .WithDescription(
                "Returns the replays that are running or unfinished, and the latest that has finished. A stopped or interrupted "
                    + "replay stays until it is continued or dismissed, or the subscription is cancelled.")
            .Produces<ReplayList>().ProducesProblem(StatusCodes.Status404NotFound);
        routes.MapPost("/{id}/replays/{replayId}/continue", ContinueAsync)
            .WithName("ContinueReplay").Requires(Operation.ContinueReplay)
            .WithSummary("Continue a replay")
            .WithDescription("Queues the rest of a stopped or interrupted replay. The counts include its earlier runs.")
            .Produces<Replayed>().ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status409Conflict).ProducesProblem(StatusCodes.Status429TooManyRequests);
        routes.MapDelete("/{id}/replays/{replayId}", DismissAsync)
            .WithName("DismissReplay").Requires(Operation.DismissReplay)
            .WithSummary("Dismiss a replay")
            .WithDescription("Forgets a replay that is not running, and returns its last status. Queued events stay queued.")
            .Produces<ReplayStatus>().ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status409Conflict);
    }

    private static async Task<IResult> ListAsync(string id, HttpContext context, Caller caller, EventOperations operations) =>
        ApiResults.From(await operations.ListReplaysAsync(caller, id, context.RequestAborted));

    private static async Task<IResult> ContinueAsync(
        string id, string replayId, HttpContext context, Caller caller, EventOperations operations) =>
        ApiResults.From(await operations.ContinueReplayAsync(caller, id, replayId, context.RequestAborted));

    private static async Task<IResult> DismissAsync(
        string id, string replayId, HttpContext context, Caller caller, EventOperations operations) =>
        ApiResults.From(await operations.DismissReplayAsync(caller, id, replayId, context.RequestAborted));

    private static async Task<IResult> ReplayAsync(string id, HttpContext context, Caller caller, EventOperations operations)
    {
        var (body, problem) = await ReadBodyAsync(context, "events", "all", "since", "until", "only_filtered", "dry_run");
        if (problem is not null)
        {
            return problem;
        }

        if (!JsonBody.TryReadFlag(body, "dry_run", out var isDryRun))
        {
            return Problem.Invalid("dry_run", "Expected true or false.");
        }

        if (!JsonBody.TryReadFlag(body, "only_filtered", out var onlyFiltered))
        {
            return Problem.Invalid("only_filtered", "Expected true or false.");
        }

        var (since, until) = (GetField(body, "since"), GetField(body, "until"));
        if (onlyFiltered && since is null)
        {
            return Problem.Invalid("only_filtered", "This option requires a time range. Add since, or remove only_filtered.");
        }

        if (isDryRun && since is null)
        {
            return Problem.Invalid("dry_run", "A dry run requires a time range. Add since, or remove dry_run.");
        }

        return (GetField(body, "events"), GetField(body, "all"), since, until) switch
        {
            ({ } events, null, null, null) => Read(events, out var references)
                ?? ApiResults.From(await operations.ReplayAsync(caller, id, references, context.RequestAborted)),
            (null, { ValueKind: JsonValueKind.True }, null, null) => ApiResults.From(
                await operations.ReplayParkedAsync(caller, id, context.RequestAborted)),
            (null, not null, null, null) => Problem.Invalid(
                "all", "Expected true. To replay specific events, list their ids in events."),
            (null, null, { } from, _) => await ReplayRangeAsync(
                from, until, (start, end) => isDryRun
                    ? operations.CountBetweenAsync(caller, id, new ReplayRange(start, end, onlyFiltered), context.RequestAborted)
                    : operations.ReplayBetweenAsync(
                        caller, id, new ReplayRange(start, end, onlyFiltered), context.RequestAborted)),
            (null, null, null, not null) => Problem.Invalid("since", "Required when until is given."),
            _ => Problem.Invalid("events", "Expected exactly one of events, all, or a time range (since and until)."),
        };
    }

    private static async Task<IResult> ReplayRangeAsync(
        JsonElement from, JsonElement? to, Func<DateTimeOffset, DateTimeOffset, Task<Result<Replayed>>> replay)
    {
        if (ReadTime(from) is not { } since)
        {
            return TimeField.Invalid("since");
        }

        var until = to is { } end ? ReadTime(end) : DateTimeOffset.MaxValue;
        return until is null ? TimeField.Invalid("until")
            : until <= since ? Problem.Invalid("until", "Must be later than since.")
            : ApiResults.From(await replay(since, until.Value));
    }

    private static DateTimeOffset? ReadTime(JsonElement value) =>
        JsonBody.TryReadText(value, out var text) ? TimestampText.Parse(text) : null;

    /// <summary>Selects the events to replay. Give exactly one of <c>events</c>, <c>all</c> or a time range.</summary>
    private sealed record ReplayBody(
        IReadOnlyList<string>? Events = null, bool? All = null, DateTimeOffset? Since = null, DateTimeOffset? Until = null,
        bool? DryRun = null, bool? OnlyFiltered = null);
}
