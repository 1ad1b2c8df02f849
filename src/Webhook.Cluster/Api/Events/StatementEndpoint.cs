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
            .WithName("GetStatement").WithSummary("Each event of a time range by its number, with what became of it, as CSV")
            .Produces<Stream>(StatusCodes.Status200OK, "text/csv").ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity).RequireAuthorization(Policies.Seeing);

    private static async Task<IResult> GetAsync(
        string id,
        StatementReader statements,
        CancellationToken cancellation,
        [Description("Only events accepted from this time on: ISO 8601 with an offset. By default a month before until.")]
            string? since = null,
        [Description("Only events accepted before this time; by default now.")] string? until = null) =>
        TimeField.ReadRange(since, until, out var from, out var to)
        ?? await statements.OpenAsync(id, from, to, cancellation) switch
        {
            IAsyncEnumerable<StatementLine> lines => StatementCsv.Of(id, lines),
            var reply => ApiResults.From(reply),
        };
}
