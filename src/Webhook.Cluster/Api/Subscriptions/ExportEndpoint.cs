using System.ComponentModel;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Cluster.Api.Subscriptions;

/// <summary><c>/v1/export</c>: the settings of all subscriptions.</summary>
internal static class ExportEndpoint
{
    public static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("", ExportAsync)
            .WithName("ExportSubscriptions").WithSummary("Export subscriptions")
            .WithDescription("Returns a page of subscriptions with their settings, but without secrets.")
            .Produces<ExportPage>().ProducesProblem(StatusCodes.Status409Conflict)
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity);
        // A POST is never cached, and appears in the node's log, which outlasts a restore of the audit log.
        routes.MapPost("/secrets", ExportWithSecretsAsync)
            .WithName("ExportSubscriptionsWithSecrets").Requires(Operation.ExportSecrets)
            .WithSummary("Export subscriptions with secrets")
            .WithDescription(
                "Returns a page of subscriptions with their settings and `encrypted_secrets`, which a `PUT` accepts for the same "
                    + "subscription. Only a cluster with the same encryption keys can decrypt them. Each request is audited.")
            .Produces<ExportPage>().ProducesProblem(StatusCodes.Status422UnprocessableEntity);
    }

    private static async Task<IResult> ExportAsync(
        HttpContext context, SubscriptionExporter exporter, string? after = null,
        [Description(
            "Only subscriptions that have selected one of these event types, separated by commas. Continue until `next` is null, "
            + "even after an empty page.")]
        string? types = null)
    {
        if (EventTypeList.Check(types) is { } invalid)
        {
            return Problem.Invalid("types", invalid.Detail);
        }

        if (CheckCursor(after) is { } invalidCursor)
        {
            return invalidCursor;
        }

        var page = await exporter.PageAsync(after ?? "", withSecrets: false, context.RequestAborted, EventTypeList.Parse(types));
        return CheckClient(context, page) ?? Results.Ok(page);
    }

    // compat: 0.22
    /// <summary>That CLI writes CSV without the newer columns, so an import would send whole payloads unfiltered.</summary>
    private static IResult? CheckClient(HttpContext context, ExportPage page) =>
        $"{context.Request.Headers.UserAgent}".StartsWith("Webhook.Cli/0.22.", StringComparison.Ordinal)
        && page.Subscriptions.Any(row => row.Expressions is not null || (row.Customer ?? row.Name) is not null)
            ? Problem.Create(
                StatusCodes.Status409Conflict, null,
                "This CLI would leave expressions, customers and names out of a CSV file. Export with version 0.23.0 or later.")
            : null;

    private static async Task<IResult> ExportWithSecretsAsync(
        Caller caller, SubscriptionOperations operations, CancellationToken cancellation, string? after = null) =>
        CheckCursor(after) ?? ApiResults.From(await operations.ExportWithSecretsAsync(caller, after ?? "", cancellation));

    private static IResult? CheckCursor(string? after) =>
        after is not null && Ids.CheckAnySubscriptionId(after) is { } error ? Problem.Invalid("after", error) : null;
}
