using Akka.Actor;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Api;

/// <summary><c>/v1/cluster</c>: lists members and shard regions, and removes members (leave and down).</summary>
internal static class ClusterEndpoints
{
    public static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("", GetAsync)
            .WithName("GetCluster")
            .WithSummary("Get the cluster's status")
            .WithDescription(
                "Returns the members, and the shards and entities on each node. Pass `regions=false` to list only the members. "
                    + "`regions` is null if the shard regions did not respond.")
            .Produces<ClusterView>().ProducesProblem(StatusCodes.Status422UnprocessableEntity);
        MapRemoval("/leave", "LeaveCluster", "leave", "Remove a member gracefully", (cluster, address) => cluster.Leave(address));
        MapRemoval("/down", "DownMember", "down", "Mark a member as down", (cluster, address) => cluster.Down(address));

        void MapRemoval(
            string path, string name, string change, string summary, Func<ClusterInspector, string, Result<Address>> remove) =>
            routes.MapPost(path, (HttpContext context, ClusterInspector cluster) => RemoveAsync(context, cluster, remove))
                .WithName(name).Audited(change).WithSummary(summary).Accepts<AddressBody>("application/json")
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

    private static async Task<IResult> RemoveAsync(
        HttpContext context, ClusterInspector cluster, Func<ClusterInspector, string, Result<Address>> remove)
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

        var reply = remove(cluster, address);
        if (reply.Value is not { } member)
        {
            return Problem.From(reply.Rejection!);
        }

        AuditLog.Describe(context, member.ToString());
        return Results.Accepted(value: new AddressBody(member.ToString()));
    }

    /// <summary>Identifies a cluster member by its address.</summary>
    private sealed record AddressBody(string Address);
}
