using Akka.Actor;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security;

namespace Webhook.Cluster.Api;

/// <summary><c>/v1/cluster</c>: lists members and shard regions, and removes members (leave and down).</summary>
internal static class ClusterEndpoints
{
    public static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("", GetAsync)
            .WithName("GetCluster")
            .WithSummary(
                "Members, and shards and entities per node; regions=false leaves the latter out, regions is null where they did "
                    + "not answer")
            .Produces<ClusterView>().ProducesProblem(StatusCodes.Status422UnprocessableEntity);
        MapRemoval(
            "/leave", "LeaveCluster", "leave", "Have a member leave gracefully", (cluster, address) => cluster.Leave(address));
        MapRemoval("/down", "DownMember", "down", "Declare a member dead", (cluster, address) => cluster.Down(address));

        void MapRemoval(string path, string name, string change, string summary, Func<ClusterInspector, string, object> remove) =>
            routes.MapPost(path, (HttpContext context, ClusterInspector cluster) => RemoveAsync(context, cluster, remove))
                .WithName(name).Audited(change).WithSummary(summary).Accepts<AddressBody>("application/json")
                .Produces<AddressBody>(StatusCodes.Status202Accepted).ProducesProblem(StatusCodes.Status404NotFound)
                .ProducesProblem(StatusCodes.Status409Conflict).ProducesProblem(StatusCodes.Status422UnprocessableEntity);
    }

    private static async Task<IResult> GetAsync(ClusterInspector cluster, string? regions, CancellationToken cancellation)
    {
        if (!bool.TryParse(regions ?? bool.TrueString, out var withRegions))
        {
            return Problem.Invalid("regions", "It is neither true nor false; leave it out to see the regions.");
        }

        return Results.Ok(await cluster.LookAsync(withRegions, cancellation));
    }

    private static async Task<IResult> RemoveAsync(
        HttpContext context, ClusterInspector cluster, Func<ClusterInspector, string, object> remove)
    {
        var (body, problem) = await JsonBody.ReadObjectAsync(context, "address");
        if (problem is not null)
        {
            return problem;
        }

        if (!body.TryGetProperty("address", out var value) || !JsonBody.TryReadText(value, out var address))
        {
            return Problem.Invalid(
                "address", "It is missing or not text; give a member's address as GET /v1/cluster shows it, or host:port.");
        }

        var reply = remove(cluster, address);
        if (reply is not Address member)
        {
            return ApiResults.From(reply);
        }

        AuditLog.Describe(context, member.ToString());
        return Results.Accepted(value: new AddressBody(member.ToString()));
    }

    /// <summary>Identifies a cluster member by its address.</summary>
    private sealed record AddressBody(string Address);
}
