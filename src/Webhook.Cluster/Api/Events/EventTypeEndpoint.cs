using System.Text.Json;
using Webhook.Cluster.Catalog;
using Webhook.Cluster.Operations;

namespace Webhook.Cluster.Api.Events;

/// <summary><c>/v1/event-types</c>: lists the catalog.</summary>
internal static class EventTypeEndpoint
{
    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapGet("/event-types", List)
            .WithName("ListEventTypes").Requires(Operation.ViewEventTypes).WithSummary("List the event types")
            .WithDescription(
                "Returns lessons, and the types in this node's folder `EventTypesPath`. Senders and subscriptions can also use "
                    + "types that are not listed.")
            .Produces<EventTypeCatalog>();

    private static IResult List(EventCatalog catalog) => Results.Ok(new EventTypeCatalog(
        [.. catalog.Types.Select(type => new DocumentedType(type.Name, type.Description, JsonElement.Parse(type.Example)))]));

    /// <summary>The event types that customers are offered.</summary>
    private sealed record EventTypeCatalog(IReadOnlyList<DocumentedType> EventTypes);

    /// <param name="Type">The name, as in a subscription's <c>event_types</c>.</param>
    /// <param name="Description">Plain text for customers, or null.</param>
    /// <param name="Example">An event as an endpoint receives it.</param>
    private sealed record DocumentedType(string Type, string? Description, JsonElement Example);
}
