using Webhook.Cluster.Problems;
using Webhook.Cluster.Subscriptions;
using Webhook.Messages;

namespace Webhook.Cluster.Api.Subscriptions;

/// <summary><c>GET /v1/export</c>: the settings of all subscriptions.</summary>
internal static class ExportEndpoint
{
    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapGet("", ExportAsync)
            .WithName("ExportSubscriptions").WithSummary("Export subscriptions")
            .WithDescription("Returns a page of subscriptions with their settings, but without secrets.")
            .Produces<ExportPage>().ProducesProblem(StatusCodes.Status422UnprocessableEntity);

    private static async Task<IResult> ExportAsync(
        SubscriptionExporter exporter, CancellationToken cancellation, string? after = null) =>
        after is not null && Ids.CheckAnySubscriptionId(after) is { } error
            ? Problem.Invalid("after", error)
            : Results.Ok(await exporter.PageAsync(after ?? "", cancellation));
}
