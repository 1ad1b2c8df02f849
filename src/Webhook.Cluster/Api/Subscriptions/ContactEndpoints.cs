using Webhook.Cluster.Actors;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Problems;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Api.Subscriptions;

/// <summary><c>/v1/subscriptions/{id}/contact</c>: verification of the contact address.</summary>
internal static class ContactEndpoints
{
    private const string Email = "email";
    private const string Force = "force";

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/{id}/contact", GetAsync)
            .WithName("GetContact").Requires(Operation.ViewStatus).WithSummary("Get the contact address")
            .WithDescription("Returns the address and its status: `none`, `unverified`, `verified` or `declined`.")
            .Produces<ContactView>().ProducesProblem(StatusCodes.Status404NotFound);
        routes.MapPost("/{id}/contact/verify", VerifyAsync)
            .WithName("VerifyContact").Requires(Operation.VerifyContact)
            .WithSummary("Verify the contact address")
            .WithDescription(
                "Marks the address as verified, so that links emailed to it open the customer portal. `email` must match "
                    + "`contact_email`. `force` overrides the recipient's opt-out.")
            .Accepts<VerifyContactBody>("application/json").Produces<ContactView>()
            .ProducesProblem(StatusCodes.Status404NotFound).ProducesProblem(StatusCodes.Status409Conflict)
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity);
    }

    private static async Task<IResult> GetAsync(
        string id, SubscriptionClient client, ContactTable contacts, CancellationToken cancellation)
    {
        var view = await client.AskAsync(new GetSubscription(id), cancellation);
        return view.IsRejected
            ? Problem.From(view.Rejection)
            : Results.Ok(ContactView.From(view.Value, await contacts.GetStatusAsync(view.Value, cancellation)));
    }

    private static async Task<IResult> VerifyAsync(string id, HttpContext context, Caller caller, CustomerOperations customers)
    {
        var (body, problem) = await JsonBody.ReadObjectAsync(context, Email, Force);
        if (problem is not null)
        {
            return problem;
        }

        if (!body.TryGetProperty(Email, out var value) || !JsonBody.TryReadText(value, out var email))
        {
            return Problem.Invalid(Email, "Expected the subscription's contact address, such as name@example.com.");
        }

        if (!JsonBody.TryReadFlag(body, Force, out var force))
        {
            return Problem.Invalid(Force, "Expected true or false.");
        }

        return ApiResults.From(
            await customers.VerifyContactAsync(caller, id, email, force),
            view => Results.Ok(ContactView.From(view, ContactStatus.Confirmed)));
    }

    private sealed record VerifyContactBody(string Email, bool? Force = null);

    private sealed record ContactView(string? Email, string Status)
    {
        public static ContactView From(SubscriptionView view, ContactStatus answer) => new(
            view.ContactEmail,
            answer switch
            {
                ContactStatus.Confirmed => "verified",
                ContactStatus.Declined => "declined",
                _ => view.ContactEmail is null ? "none" : "unverified",
            });
    }
}
