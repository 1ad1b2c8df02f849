using System.ComponentModel;
using Microsoft.Net.Http.Headers;
using Microsoft.OpenApi;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Subscriptions.History;

namespace Webhook.Cluster.Api.Events;

/// <summary><c>/v1/subscriptions/{id}/statement</c>: the delivery statement, with the outcome of each event.</summary>
internal static class StatementEndpoint
{
    private const string Csv = "text/csv";
    private const string Json = "application/json";

    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapGet("/{id}/statement", GetAsync)
            .WithName("GetStatement").Requires(Operation.ViewEvents).WithSummary("Download a delivery statement")
            .WithDescription(
                "Returns the sequence number and outcome of each event in a time range: as JSON with "
                    + "`Accept: application/json`, and otherwise as a CSV file.")
            .Produces<DeliveryStatement>().ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity)
            // Route metadata allows only one schema for each status code.
            .AddOpenApiOperationTransformer((operation, _, _) =>
            {
                operation.Responses!["200"].Content![Csv] = new OpenApiMediaType
                {
                    Schema = new OpenApiSchema { Type = JsonSchemaType.String, Format = "binary" },
                };
                return Task.CompletedTask;
            });

    private static async Task<IResult> GetAsync(
        string id,
        HttpContext context,
        Caller caller,
        EventOperations events,
        [Description("Only events accepted at or after this time (ISO 8601 with an offset). Default: a month before `until`.")]
            string? since = null,
        [Description("Only events accepted before this time. Default: now.")] string? until = null)
    {
        context.Response.Headers.Append(HeaderNames.Vary, HeaderNames.Accept);
        return TimeField.ReadRange(since, until, out var from, out var to)
            ?? ApiResults.From(
                await events.OpenStatementAsync(caller, id, from, to, context.RequestAborted),
                lines => PrefersJson(context.Request)
                    ? Results.Ok(new DeliveryStatement(id, ToEventsAsync(lines)))
                    : StatementCsv.ToFile(id, from, to, lines));
    }

    /// <summary>A tie means CSV, because some HTTP libraries send <c>application/json, */*</c> by default.</summary>
    private static bool PrefersJson(HttpRequest request)
    {
        var accepted = request.GetTypedHeaders().Accept;
        return QualityOf(Json) > QualityOf(Csv);

        // The most specific range applies.
        double QualityOf(string type) =>
            accepted.Where(range => range.MatchesMediaType(type))
                .OrderBy(range => range.MatchesAllTypes).ThenBy(range => range.MatchesAllSubTypes)
                .Select(range => range.Quality ?? 1).FirstOrDefault();
    }

    private static async IAsyncEnumerable<StatementEvent> ToEventsAsync(IAsyncEnumerable<StatementLine> lines)
    {
        await foreach (var (e, state) in lines)
        {
            yield return new StatementEvent(
                e.Number, e.EventId.Length == 0 ? null : e.EventId, e.AcceptedAt, e.DeliveredAt, state);
        }
    }
}

/// <summary>The outcome of every event that a subscription accepted in a time range.</summary>
/// <param name="Subscription">The subscription id.</param>
/// <param name="Events">Delivered events in delivery order, followed by the other events.</param>
internal sealed record DeliveryStatement(string Subscription, IAsyncEnumerable<StatementEvent> Events);

/// <summary>One event in a delivery statement.</summary>
/// <param name="Number">The event's sequence number, sent as <c>webhook-sequence</c>.</param>
/// <param name="EventId">The event id; null if the event was removed or erased, or if its record was lost.</param>
/// <param name="AcceptedAt">When the event was accepted, in UTC; null if unknown.</param>
/// <param name="DeliveredAt">When the event was first delivered, in UTC; null if it was not.</param>
/// <param name="State">
/// <c>delivered</c>, <c>undelivered</c>, <c>parked</c>, <c>filtered</c>, <c>removed</c>, or <c>unknown</c> if a database failover
/// has lost the outcome.
/// </param>
internal sealed record StatementEvent(
    long Number, string? EventId, DateTimeOffset? AcceptedAt, DateTimeOffset? DeliveredAt, string State);
