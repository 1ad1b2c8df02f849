using System.Text.Json;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.AspNetCore.Http.Features;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security;
using Webhook.Domain;

namespace Webhook.Cluster.Api.Subscriptions;

/// <summary>
/// <c>/v1/subscriptions/{id}/link</c> and <c>/links</c>: creates and revokes customer portal links and invitations.
/// </summary>
internal static class LinkEndpoint
{
    private const string Field = "valid_for";
    private const string InviteField = "invite";

    private static readonly string[] InvitationFields = [CustomerRules.CustomerField, CustomerRules.NameField];
    private static readonly string[] TextFields = [PortalOptions.ReturnUrlField, PortalOptions.ActorField, .. InvitationFields];

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost("/{id}/link", CreateAsync)
            .WithName("CreateLink").Requires(Operation.CreateLink)
            .WithSummary("Create a customer portal link or an invitation")
            .WithDescription(
                "Returns a link that gives the customer access to this subscription only. The link expires after 7 days unless "
                    + "you set `valid_for` (`[days.]hours:minutes:seconds`). With `invite`, the link opens a form where the "
                    + "customer enters the callback URL, which creates the subscription. Inviting an id that has ever existed "
                    + "returns 409.")
            .Accepts<LinkBody>("application/json").Produces<LinkView>().ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status409Conflict).ProducesProblem(StatusCodes.Status422UnprocessableEntity);
        routes.MapDelete("/{id}/links", RevokeAsync).WithName("RevokeLinks").Requires(Operation.RevokeLinks)
            .WithSummary("Revoke customer portal links")
            .WithDescription(
                "Revokes all existing links and invitations for the id, and ends the sessions opened with them. An invitation "
                    + "can be revoked before the subscription exists.")
            .Produces(StatusCodes.Status204NoContent).ProducesProblem(StatusCodes.Status404NotFound);
    }

    private static async Task<IResult> CreateAsync(string id, HttpContext context, Caller caller, CustomerOperations customers)
    {
        var (request, problem) = await ReadAsync(context);
        if (request is not var (validFor, isInvitation, options, customer, name))
        {
            return problem!;
        }

        var origin = UriHelper.BuildAbsolute(context.Request.Scheme, context.Request.Host, context.Request.PathBase);
        var reply = isInvitation
            ? await customers.InviteAsync(caller, id, validFor, origin, options, customer, name, context.RequestAborted)
            : await customers.CreateLinkAsync(caller, id, validFor, origin, options, context.RequestAborted);
        return ApiResults.From(reply, issued => Results.Ok(new LinkView(issued.Link, issued.ValidUntil)));
    }

    private static async Task<IResult> RevokeAsync(
        string id, Caller caller, CustomerOperations customers, CancellationToken cancellation) =>
        ApiResults.From(await customers.RevokeLinksAsync(caller, id, cancellation), _ => Results.NoContent());

    private static async Task<(LinkRequest? Request, IResult? Problem)> ReadAsync(HttpContext context)
    {
        if (context.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: false })
        {
            return (new LinkRequest(CustomerLinks.DefaultLifetime), null);
        }

        var (body, problem) = await JsonBody.ReadObjectAsync(context, [Field, InviteField, .. TextFields]);
        if (problem is not null)
        {
            return (null, problem);
        }

        if (!JsonBody.TryReadFlag(body, InviteField, out var isInvitation))
        {
            return (null, Problem.Invalid(InviteField, "Expected true or false."));
        }

        Dictionary<string, string?> texts = [];
        foreach (var field in TextFields)
        {
            if (!JsonBody.TryReadOptionalText(body, field, out var text))
            {
                return (null, Problem.Invalid(field, "Expected a string."));
            }

            texts[field] = text;
        }

        if (!isInvitation && Array.Find(InvitationFields, field => !string.IsNullOrWhiteSpace(texts[field])) is { } misplaced)
        {
            return (null, Problem.Invalid(misplaced, "Only an invitation takes this field. Omit it, or set invite to true."));
        }

        var (options, rejection) = PortalOptions.Parse(texts[PortalOptions.ReturnUrlField], texts[PortalOptions.ActorField]);
        if (rejection is not null)
        {
            return (null, Problem.From(rejection));
        }

        var request = new LinkRequest(
            CustomerLinks.DefaultLifetime, isInvitation, options, texts[CustomerRules.CustomerField],
            texts[CustomerRules.NameField]);
        if (!body.TryGetProperty(Field, out var value) || value.ValueKind == JsonValueKind.Null)
        {
            return (request, null);
        }

        var (validFor, invalid) = Parse(value);
        return invalid is null ? (request with { ValidFor = validFor }, null) : (null, invalid);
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
    /// <param name="Invite">Whether to invite the customer to create a subscription that does not exist yet.</param>
    /// <param name="ReturnUrl">The `http` or `https` URL that the portal links back to, with up to 1,000 characters.</param>
    /// <param name="Actor">Who gets the link, in up to 100 characters. The audit log names this person.</param>
    /// <param name="Customer">With `invite`: the new subscription's customer. Required with an `application` key.</param>
    /// <param name="Name">With `invite`: the new subscription's name.</param>
    private sealed record LinkBody(
        string? ValidFor = null, bool? Invite = null, string? ReturnUrl = null, string? Actor = null, string? Customer = null,
        string? Name = null);

    private sealed record LinkRequest(
        TimeSpan ValidFor, bool IsInvitation = false, PortalOptions? Options = null, string? Customer = null,
        string? Name = null);

    /// <summary>A customer portal link.</summary>
    /// <param name="Link">Share it only with the customer: anyone who has the link gets the customer's access.</param>
    /// <param name="ValidUntil">When the link expires, in UTC.</param>
    private sealed record LinkView(string Link, DateTimeOffset ValidUntil);
}
