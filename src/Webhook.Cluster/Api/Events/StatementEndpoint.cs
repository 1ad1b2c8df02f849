using System.ComponentModel;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions.History;

namespace Webhook.Cluster.Api.Events;

/// <summary><c>/v1/subscriptions/{id}/statement</c>: the delivery statement, a CSV file with the outcome of each event.</summary>
internal static class StatementEndpoint
{
    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapGet("/{id}/statement", GetAsync)
            .WithName("GetStatement").WithSummary("Download a delivery statement")
            .WithDescription("Returns a CSV file with the sequence number and outcome of each event in a time range.")
            .Produces<Stream>(StatusCodes.Status200OK, "text/csv").ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity).RequireAuthorization(Policies.ViewAll);

    private static async Task<IResult> GetAsync(
        string id,
        StatementReader statements,
        CancellationToken cancellation,
        [Description("Only events accepted at or after this time (ISO 8601 with an offset). Default: a month before `until`.")]
            string? since = null,
        [Description("Only events accepted before this time. Default: now.")] string? until = null) =>
        TimeField.ReadRange(since, until, out var from, out var to)
        ?? await statements.OpenAsync(id, from, to, cancellation) switch
        {
            IAsyncEnumerable<StatementLine> lines => StatementCsv.ToFile(id, lines),
            var reply => ApiResults.From(reply),
        };
}
