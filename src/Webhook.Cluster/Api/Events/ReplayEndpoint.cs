using System.Text.Json;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Commands;
using static Webhook.Cluster.Api.Events.EventSelection;

namespace Webhook.Cluster.Api.Events;

/// <summary><c>POST /v1/subscriptions/{id}/replay</c>: replays events by id, by time range, or all parked events.</summary>
internal static class ReplayEndpoint
{
    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapPost("/{id}/replay", ReplayAsync)
            .WithName("ReplayEvents").Requires(Operation.Replay)
            .WithSummary("Replay events")
            .WithDescription(
                "Queues events again. Select them by id or sequence number (`#17`) with `events`, all parked events with "
                    + "`\"all\": true`, or a time range with `since` and `until`. A time range includes delivered and "
                    + "filtered events, and applies the current filter. Add `only_filtered` to replay only the events that a "
                    + "filter left out, or `dry_run` to only count them. A time range leaves half of the queue free for new "
                    + "events. If it stops early, the error or the audit log says how far it got.")
            .Accepts<ReplayBody>("application/json").Produces<Replayed>().ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status409Conflict).ProducesProblem(StatusCodes.Status429TooManyRequests);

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
