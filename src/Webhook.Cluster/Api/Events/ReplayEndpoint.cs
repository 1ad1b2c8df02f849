using System.Text.Json;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Api.Events;

/// <summary><c>POST /v1/subscriptions/{id}/replay</c>: replays events by id, by time range, or all parked events.</summary>
internal static class ReplayEndpoint
{
    private const int MaxIds = 1_000;

    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapPost("/{id}/replay", ReplayAsync)
            .WithName("ReplayEvents").Audited("replay")
            .WithSummary(
                "Queue events again: {\"events\":[…]}, {\"all\":true} (all parked) or {\"since\",\"until\"} (delivered ones too; "
                    + "with \"dry_run\":true they are only counted)")
            .Accepts<ReplayBody>("application/json").Produces<Replayed>().ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status409Conflict).ProducesProblem(StatusCodes.Status429TooManyRequests);

    private static async Task<IResult> ReplayAsync(string id, HttpContext context, Replayer replayer)
    {
        var (body, problem) = await JsonBody.ReadObjectAsync(context, "events", "all", "since", "until", "dry_run");
        if (problem is not null)
        {
            return problem;
        }

        if (!JsonBody.TryReadFlag(body, "dry_run", out var isDryRun))
        {
            return Problem.Invalid("dry_run", "It is neither true nor false; write one of them.");
        }

        var (since, until) = (GetField(body, "since"), GetField(body, "until"));
        if (isDryRun)
        {
            AuditLog.Skip(context);
            if (since is null)
            {
                return Problem.Invalid(
                    "dry_run", "Only a time range can be counted before; give since with it, or leave it out.");
            }
        }

        return (GetField(body, "events"), GetField(body, "all"), since, until) switch
        {
            ({ } events, null, null, null) => await ReplayIdsAsync(id, events, replayer, context.RequestAborted),
            (null, { ValueKind: JsonValueKind.True }, null, null) => ApiResults.From(
                await replayer.AllParkedAsync(id, context.RequestAborted)),
            (null, not null, null, null) => Problem.Invalid(
                "all", "It must be true; to replay single events give their ids in events."),
            (null, null, { } from, _) => await ReplayRangeAsync(
                id, from, until, isDryRun ? replayer.CountBetweenAsync : replayer.BetweenAsync, context.RequestAborted),
            (null, null, null, not null) => Problem.Invalid("since", "It is missing; a time range needs a start."),
            _ => Problem.Invalid("events", "Give exactly one of events, all, or since with until."),
        };
    }

    /// <summary>
    /// Returns a field's value. JSON null counts as missing, because generated clients send it for unset fields.
    /// </summary>
    private static JsonElement? GetField(JsonElement body, string field) =>
        body.TryGetProperty(field, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;

    private static async Task<IResult> ReplayIdsAsync(
        string id, JsonElement events, Replayer replayer, CancellationToken cancellation)
    {
        if (events.ValueKind != JsonValueKind.Array
            || events.GetArrayLength() is 0 or > MaxIds
            || events
                .EnumerateArray()
                .Any(e => e.ValueKind != JsonValueKind.String || e.GetRawText().Contains('\\', StringComparison.Ordinal)))
        {
            return Problem.Invalid("events", $"It must be an array of 1 to {MaxIds} event ids, written without escapes.");
        }

        return ApiResults.From(
            await replayer.ByIdAsync(id, events.EnumerateArray().Select(e => e.GetString()!).ToList(), cancellation));
    }

    private static async Task<IResult> ReplayRangeAsync(
        string id, JsonElement from, JsonElement? to,
        Func<string, DateTimeOffset, DateTimeOffset, CancellationToken, Task<object>> replay, CancellationToken cancellation)
    {
        if (ReadTime(from) is not { } since)
        {
            return TimeField.Invalid("since");
        }

        var until = to is { } end ? ReadTime(end) : DateTimeOffset.MaxValue;
        return until is null ? TimeField.Invalid("until")
            : until <= since ? Problem.Invalid("until", "It is not after since; swap them.")
            : ApiResults.From(await replay(id, since, until.Value, cancellation));
    }

    private static DateTimeOffset? ReadTime(JsonElement value) =>
        JsonBody.TryReadText(value, out var text) ? TimeField.Read(text) : null;

    /// <summary>Selects the events to replay. Give exactly one of <c>events</c>, <c>all</c> or a time range.</summary>
    private sealed record ReplayBody(
        IReadOnlyList<string>? Events = null, bool? All = null, DateTimeOffset? Since = null, DateTimeOffset? Until = null,
        bool? DryRun = null);
}
