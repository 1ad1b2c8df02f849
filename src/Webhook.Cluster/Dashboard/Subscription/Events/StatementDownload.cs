using Webhook.Cluster.Actors;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>Serves a month's delivery statement as CSV to dashboard and portal users.</summary>
internal static class StatementDownload
{
    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapGet("/subscriptions/{id}/statement/{year:int}/{month:int}", GetAsync)
            .WithMetadata(PageMetadata.Instance).RequireAuthorization().ExcludeFromDescription();

    /// <summary>The relative URL of a month's delivery statement.</summary>
    public static string UrlFor(SubscriptionView view, DateTimeOffset month) =>
        $"./subscriptions/{view.Id}/statement/{month.Year}/{month.Month}?generation={view.Generation}";

    private static async Task<IResult> GetAsync(
        string id, int year, int month, int? generation, HttpContext context, SubscriptionClient client, EventOperations events)
    {
        if (year is < 2000 or > 9000 || month is < 1 or > 12)
        {
            return Results.NotFound();
        }

        var view = await client.AskAsync(new GetSubscription(id), context.RequestAborted);
        // A link on a stale page must not download the statement of the id's next owner.
        view = view.Map(current => current with { Generation = generation ?? current.Generation });
        var since = new DateTimeOffset(year, month, 1, 0, 0, 0, TimeSpan.Zero);
        var until = since.AddMonths(1);
        var statement = view.IsRejected
            ? view.Rejection
            : await events.OpenStatementAsync(
                Caller.From(context, Via.Dashboard), view.Value, since, until, context.RequestAborted);
        return statement switch
        {
            { Value: { } lines } => StatementCsv.ToFile(id, since, until, lines),
            { Rejection: { Reason: CommandError.Unavailable } rejected } =>
                Results.Text(rejected.Detail, statusCode: StatusCodes.Status503ServiceUnavailable),
            { Rejection.Reason: CommandError.Invalid } => Results.Text(
                $"This month has more than {StatementReader.MaxEvents} events. Ask support for statements of shorter periods.",
                statusCode: StatusCodes.Status422UnprocessableEntity),
            _ => Results.NotFound(),
        };
    }
}
