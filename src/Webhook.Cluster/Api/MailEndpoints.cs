using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Operations;

namespace Webhook.Cluster.Api;

/// <summary><c>POST /v1/mail/test</c>.</summary>
internal static class MailEndpoints
{
    private const string Field = "to";

    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapPost("/test", TestAsync).WithName("TestMail").Requires(Operation.TestMail)
            .WithSummary("Send a test email")
            .WithDescription("Sends an email through the configured SMTP server and returns the server's response.")
            .Accepts<TestMailBody>("application/json").Produces<MailOutcome>()
            .ProducesProblem(StatusCodes.Status409Conflict).ProducesProblem(StatusCodes.Status422UnprocessableEntity);

    private static async Task<IResult> TestAsync(HttpContext context, Caller caller, ClusterOperations cluster)
    {
        var (body, problem) = await JsonBody.ReadObjectAsync(context, Field);
        if (problem is not null)
        {
            return problem;
        }

        var to = body.TryGetProperty(Field, out var value) && JsonBody.TryReadText(value, out var text) ? text : "";
        return ApiResults.From(await cluster.TestMailAsync(caller, to, context.RequestAborted));
    }

    /// <summary>A request to send a test email.</summary>
    /// <param name="To">The recipient's email address.</param>
    private sealed record TestMailBody(string To);
}
