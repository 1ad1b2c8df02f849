using Microsoft.AspNetCore.Http.HttpResults;
using Webhook.Cluster.Catalog;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;

namespace Webhook.Cluster.Dashboard.Docs;

/// <summary>Serves the receiver guide, the examples and the JSON Schema of a lesson at <c>/docs</c>, without sign-in.</summary>
internal static class DocsEndpoints
{
    public const string Path = "/docs";

    public static string ExamplePath(string type) => $"{Path}/event-types/{type}.json";

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet(Path, () => new RazorComponentResult<DocsPage>()).WithMetadata(PageMetadata.Instance)
            .ExcludeFromDescription();
        foreach (var file in new[] { LessonFiles.Sample, LessonFiles.Schema })
        {
            routes.MapGet($"{Path}/{file}", () => Results.Text(LessonFiles.Read(file), "application/json"))
                .ExcludeFromDescription();
        }

        routes.MapGet(ExamplePath("{type}"), GetExample).ExcludeFromDescription();
    }

    private static IResult GetExample(string type, EventCatalog catalog) =>
        catalog.Find(type) is { } entry ? Results.Bytes(entry.Example, "application/json") : Results.NotFound();
}
