using System.Globalization;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security;
using Webhook.Messages;

namespace Webhook.Cluster.Api;

/// <summary><c>GET /v1/audit</c>.</summary>
internal static class AuditEndpoint
{
    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapGet("", ListAsync)
            .WithName("ListChanges").Requires(Operation.ViewStatus).WithSummary("List audit log entries")
            .WithDescription("Returns who changed what and when, newest first. Pass `next` as `before` to get the next page.")
            .Produces<AuditList>().ProducesProblem(StatusCodes.Status422UnprocessableEntity);

    private static async Task<IResult> ListAsync(
        AuditTable audit, AuditWriter writer, CancellationToken cancellation, string? subscription = null, string? since = null,
        string? until = null, string? before = null, int limit = 100)
    {
        if (Problem.CheckLimit(limit) is { } invalidLimit)
        {
            return invalidLimit;
        }

        if (subscription is not null && Ids.CheckAnySubscriptionId(subscription) is { } error)
        {
            return Problem.Invalid("subscription", error);
        }

        if (TimeField.ReadRange(since, until, out var from, out var to) is { } invalid)
        {
            return invalid;
        }

        long? cursor = null;
        if (before is not null)
        {
            if (!long.TryParse(before, NumberStyles.None, CultureInfo.InvariantCulture, out var id))
            {
                return Problem.Invalid("before", "Invalid cursor. Use the previous page's next value, or omit it to start.");
            }

            cursor = id;
        }

        await writer.FlushAsync(cancellation);
        return Results.Ok(await audit.PageAsync(subscription, from, to, cursor, limit, cancellation));
    }
}
