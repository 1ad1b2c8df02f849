using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security;

namespace Webhook.Cluster.Api;

/// <summary><c>POST /v1/mail/test</c>.</summary>
internal static class MailEndpoints
{
    private const string Field = "to";

    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapPost("/test", TestAsync).WithName("TestMail").Audited("test mail")
            .WithSummary("Send a test email")
            .WithDescription("Sends an email through the configured SMTP server and returns the server's response.")
            .Accepts<TestMailBody>("application/json").Produces<MailOutcome>()
            .ProducesProblem(StatusCodes.Status409Conflict).ProducesProblem(StatusCodes.Status422UnprocessableEntity);

    private static async Task<IResult> TestAsync(HttpContext context, TestMail mail)
    {
        var (body, problem) = await JsonBody.ReadObjectAsync(context, Field);
        if (problem is not null)
        {
            return problem;
        }

        if (!mail.IsConfigured)
        {
            return Problem.Create(StatusCodes.Status409Conflict, null, "Email is not configured. Set Webhook:Mail:Host.");
        }

        return
            body.TryGetProperty(Field, out var value)
            && JsonBody.TryReadText(value, out var to)
            && await mail.SendAsync(to, context.RequestAborted) is { } outcome
            ? Results.Ok(outcome)
            : Problem.Invalid(Field, "Expected a single email address, such as name@example.com.");
    }

    /// <summary>A request to send a test email.</summary>
    /// <param name="To">The recipient's email address.</param>
    private sealed record TestMailBody(string To);
}
