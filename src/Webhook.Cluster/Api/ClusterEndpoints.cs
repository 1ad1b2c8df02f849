using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Problems;

namespace Webhook.Cluster.Api;

/// <summary><c>/v1/cluster</c>: lists members, shard regions and database losses, and removes members.</summary>
internal static class ClusterEndpoints
{
    public static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("", GetAsync)
            .WithName("GetCluster").Requires(Operation.ViewStatus)
            .WithSummary("Get the cluster's status")
            .WithDescription(
                "Returns the members, and the shards and entities on each node. Pass `regions=false` to list only the members. "
                    + "`regions` is null if the shard regions did not respond.")
            .Produces<ClusterView>().ProducesProblem(StatusCodes.Status422UnprocessableEntity);
        routes.MapGet("/losses", ListLossesAsync)
            .WithName("ListDatabaseLosses").Requires(Operation.ViewStatus)
            .WithSummary("List the database's losses")
            .WithDescription(
                "Returns each period whose records the database has lost, as in a failover, and the result of its repair. A node "
                    + "reports a loss for 24 hours, or until it restarts.")
            .Produces<LossList>();
        MapRemoval("/leave", "LeaveCluster", Operation.Leave, "Remove a member gracefully");
        MapRemoval("/down", "DownMember", Operation.Down, "Mark a member as down");

        void MapRemoval(string path, string name, Operation operation, string summary) =>
            routes.MapPost(path, (HttpContext context, ClusterOperations cluster) => RemoveAsync(context, cluster, operation))
                .WithName(name).Requires(operation).WithSummary(summary).Accepts<AddressBody>("application/json")
                .Produces<AddressBody>(StatusCodes.Status202Accepted).ProducesProblem(StatusCodes.Status404NotFound)
                .ProducesProblem(StatusCodes.Status409Conflict).ProducesProblem(StatusCodes.Status422UnprocessableEntity);
    }

    private static async Task<IResult> GetAsync(ClusterInspector cluster, string? regions, CancellationToken cancellation)
    {
        if (!bool.TryParse(regions ?? bool.TrueString, out var withRegions))
        {
            return Problem.Invalid("regions", "Expected true or false. The default is true.");
        }

        return Results.Ok(await cluster.GetViewAsync(withRegions, cancellation));
    }

    private static async Task<IResult> ListLossesAsync(
        ClusterInspector cluster, ClusterReports reports, CancellationToken cancellation)
    {
        var view = await cluster.GetViewAsync(withRegions: false, cancellation);
        return Results.Ok(LossList.From(await reports.AskAsync(view, cancellation)));
    }

    private static async Task<IResult> RemoveAsync(HttpContext context, ClusterOperations cluster, Operation removal)
    {
        var (body, problem) = await JsonBody.ReadObjectAsync(context, "address");
        if (problem is not null)
        {
            return problem;
        }

        if (!body.TryGetProperty("address", out var value) || !JsonBody.TryReadText(value, out var address))
        {
            return Problem.Invalid(
                "address", "Expected a member's address as a string. Use host:port or an address from GET /v1/cluster.");
        }

        return ApiResults.From(
            await cluster.RemoveMemberAsync(Caller.From(context, Via.Api), removal, address),
            member => Results.Accepted(value: new AddressBody(member.ToString())));
    }

    /// <summary>Identifies a cluster member by its address.</summary>
    private sealed record AddressBody(string Address);
}
