using System.Text.Json;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.AspNetCore.Http.Features;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Api.Subscriptions;

/// <summary>
/// <c>/v1/subscriptions/{id}/link</c> and <c>/links</c>: creates and revokes a subscription's customer portal links.
/// </summary>
internal static class LinkEndpoint
{
    private const string Field = "valid_for";

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost("/{id}/link", CreateAsync)
            .WithName("CreateLink").Audited("new link")
            .WithSummary("Create a customer portal link")
            .WithDescription(
                "Returns a link that gives the customer access to this subscription only. The link expires after 7 days unless "
                    + "you set `valid_for` (`[days.]hours:minutes:seconds`).")
            .Accepts<LinkBody>("application/json").Produces<LinkView>().ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity);
        routes.MapDelete("/{id}/links", RevokeAsync).WithName("RevokeLinks").Audited("revoke links")
            .WithSummary("Revoke customer portal links")
            .WithDescription("Revokes all existing links for the subscription and ends the sessions opened with them.")
            .Produces(StatusCodes.Status204NoContent).ProducesProblem(StatusCodes.Status404NotFound);
    }

    private static async Task<IResult> CreateAsync(string id, HttpContext context, LinkIssuer links)
    {
        var (validFor, problem) = await ReadAsync(context);
        return problem
            ?? await links.IssueAsync(
                id,
                validFor,
                context.User.Identity?.Name ?? "",
                UriHelper.BuildAbsolute(context.Request.Scheme, context.Request.Host, context.Request.PathBase),
                context.RequestAborted
            ) switch
            {
                IssuedLink issued => Results.Ok(new LinkView(issued.Link, issued.ValidUntil)),
                var reply => ApiResults.From(reply),
            };
    }

    private static async Task<IResult> RevokeAsync(string id, LinkIssuer links, CancellationToken cancellation) =>
        await links.RevokeAsync(id, cancellation) is var reply && reply is SubscriptionView
            ? Results.NoContent()
            : ApiResults.From(reply);

    private static async Task<(TimeSpan ValidFor, IResult? Problem)> ReadAsync(HttpContext context)
    {
        if (context.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: false })
        {
            return (CustomerLinks.DefaultLifetime, null);
        }

        var (body, problem) = await JsonBody.ReadObjectAsync(context, Field);
        return problem is not null ? (default, problem)
            : !body.TryGetProperty(Field, out var value) || value.ValueKind == JsonValueKind.Null
                ? (CustomerLinks.DefaultLifetime, null)
            : Parse(value);
    }

    private static (TimeSpan ValidFor, IResult? Problem) Parse(JsonElement value)
    {
        var (min, max) = CustomerLinks.LifetimeRange;
        return !JsonBody.TryReadText(value, out var text) || !TimeSpanText.TryParse(text, out var span, out var reading)
                ? (default, Problem.Invalid(Field, $"Invalid duration. Use the format {TimeSpanText.Form}."))
            : span < min || span > max
                ? (
                    default,
                    Problem.Invalid(
                        Field,
                        $"Out of range{(reading is null ? "" : $" (interpreted as {reading})")}. Must be from {min} to {max}."))
            : (span, null);
    }

    /// <summary>Options for a new customer portal link. The body is optional.</summary>
    /// <param name="ValidFor">How long the link is valid, as <c>[days.]hours:minutes:seconds</c>.</param>
    private sealed record LinkBody(string? ValidFor = null);

    /// <summary>A customer portal link.</summary>
    /// <param name="Link">Share it only with the customer: anyone who has the link gets the customer's access.</param>
    /// <param name="ValidUntil">When the link expires, in UTC.</param>
    private sealed record LinkView(string Link, DateTimeOffset ValidUntil);
}
