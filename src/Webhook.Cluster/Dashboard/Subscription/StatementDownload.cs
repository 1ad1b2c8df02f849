using Microsoft.AspNetCore.Authorization;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;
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
    public static string UrlFor(string subscriptionId, DateTimeOffset month) =>
        $"./subscriptions/{subscriptionId}/statement/{month.Year}/{month.Month}";

    private static async Task<IResult> GetAsync(
        string id, int year, int month, HttpContext context, SubscriptionClient client, IAuthorizationService rights,
        StatementReader statements)
    {
        if (year is < 2000 or > 9000 || month is < 1 or > 12)
        {
            return Results.NotFound();
        }

        var view = await client.AskAsync(new GetSubscription(id), context.RequestAborted);
        if (!view.IsRejected && !(await rights.AuthorizeAsync(context.User, view.Value, Policies.ViewOwn)).Succeeded)
        {
            return Results.NotFound();
        }

        var since = new DateTimeOffset(year, month, 1, 0, 0, 0, TimeSpan.Zero);
        return (view.Rejection ?? await statements.OpenAsync(id, since, since.AddMonths(1), context.RequestAborted)) switch
        {
            { Value: { } lines } => StatementCsv.ToFile(id, lines),
            { Rejection: { Reason: CommandError.Unavailable } rejected } =>
                Results.Text(rejected.Detail, statusCode: StatusCodes.Status503ServiceUnavailable),
            { Rejection.Reason: CommandError.Invalid } => Results.Text(
                $"This month has more than {StatementReader.MaxEvents} events. Ask support for statements of shorter periods.",
                statusCode: StatusCodes.Status422UnprocessableEntity),
            _ => Results.NotFound(),
        };
    }
}
