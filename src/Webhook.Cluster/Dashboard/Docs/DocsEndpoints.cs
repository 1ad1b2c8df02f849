using Microsoft.AspNetCore.Http.HttpResults;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;

namespace Webhook.Cluster.Dashboard.Docs;

/// <summary>Serves the receiver guide, the sample payload and its JSON Schema at <c>/docs</c>, without sign-in.</summary>
internal static class DocsEndpoints
{
    public const string Path = "/docs";

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet(Path, () => new RazorComponentResult<DocsPage>()).WithMetadata(PageMetadata.Instance)
            .ExcludeFromDescription();
        foreach (var file in new[] { LessonFiles.Sample, LessonFiles.Schema })
        {
            routes.MapGet($"{Path}/{file}", () => Results.Text(LessonFiles.Read(file), "application/json"))
                .ExcludeFromDescription();
        }
    }
}
