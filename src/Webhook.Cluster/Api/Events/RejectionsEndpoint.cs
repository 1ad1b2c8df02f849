using Webhook.Cluster.Operations;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Api.Events;

/// <summary><c>GET /v1/subscriptions/{id}/rejections</c>.</summary>
internal static class RejectionsEndpoint
{
    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapGet("/{id}/rejections", ListAsync)
            .WithName("ListRejections").Requires(Operation.ViewStatus).WithSummary("List rejected events")
            .WithDescription(
                "Returns the latest events that the cluster rejected, newest first and without learner data. The last 100 are "
                    + "kept for each reason. `Overloaded` rejections are only logged.")
            .Produces<RejectionList>().ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity);

    private static async Task<IResult> ListAsync(
        string id, SubscriptionDirectory directory, RejectionTable rejections, CancellationToken cancellation, int limit = 100) =>
        Problem.CheckLimit(limit)
        ?? (await directory.ExistsAsync(id, cancellation)
            ? Results.Ok(new RejectionList(await rejections.LatestAsync(id, generation: null, limit, cancellation)))
            : Problem.From(new CommandRejected(CommandError.NotFound, "id", SubscriptionRules.NoSubscription)));

    /// <summary>The latest rejected events, newest first.</summary>
    private sealed record RejectionList(IReadOnlyList<RejectedEvent> Rejections);
}
