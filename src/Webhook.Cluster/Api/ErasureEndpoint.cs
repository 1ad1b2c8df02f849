using System.Text.Json;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Domain;

namespace Webhook.Cluster.Api;

/// <summary><c>POST /v1/erasures</c>: erases all data about a learner (GDPR erasure request).</summary>
internal static class ErasureEndpoint
{
    private const string Email = "email";
    private const string Id = "id";
    private const string DryRun = "dry_run";
    private const string After = "after";

    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapPost("", EraseAsync)
            .WithName("EraseLearner").Requires(Operation.EraseLearner)
            .WithSummary("Erase a learner's data")
            .WithDescription(
                "Erases all of a learner's events, including queued events, by email address or id. With `dry_run`, only lists "
                    + "them. Repeat the request with `next` as `after` until `next` is null.")
            .Accepts<ErasureBody>("application/json").Produces<Erasure>()
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity).ProducesProblem(StatusCodes.Status503ServiceUnavailable);

    private static async Task<IResult> EraseAsync(HttpContext context, Caller caller, ClusterOperations cluster)
    {
        var (body, problem) = await JsonBody.ReadObjectAsync(context, Email, Id, DryRun, After);
        if (problem is not null)
        {
            return problem;
        }

        var (email, id) = (ReadText(body, Email), ReadText(body, Id));
        if ((email is null) == (id is null))
        {
            return Problem.Invalid(Email, "Expected exactly one of email and id (the events' user.id), as a string.");
        }

        if (!JsonBody.TryReadFlag(body, DryRun, out var isDryRun))
        {
            return Problem.Invalid(DryRun, "Expected true or false.");
        }

        var (after, position) = (ReadText(body, After), (ErasurePosition?)null);
        if (after is not null && (position = ErasurePosition.Parse(after)) is null)
        {
            return Problem.Invalid(After, "Invalid cursor. Use the previous response's next value, or omit it to start.");
        }

        return ApiResults.From(
            await cluster.EraseLearnerAsync(caller, new LearnerKey(email, id), position, isDryRun, context.RequestAborted));
    }

    /// <summary>
    /// Reads a string or number field as trimmed text. Returns null if the field is missing, blank or of another type.
    /// </summary>
    private static string? ReadText(JsonElement body, string field) =>
        !body.TryGetProperty(field, out var value) ? null
        : value.ValueKind == JsonValueKind.Number ? value.GetRawText()
        : JsonBody.TryReadText(value, out var text) && InvisibleCharacters.Trim(text) is { Length: > 0 } trimmed ? trimmed
        : null;

    /// <summary>Identifies the learner whose data is erased.</summary>
    /// <param name="Email">The learner's email address (case-insensitive). Give either <c>email</c> or <c>id</c>.</param>
    /// <param name="Id">The learner's id, as in the events' <c>user.id</c>.</param>
    /// <param name="DryRun">Lists the matching events without erasing them.</param>
    /// <param name="After">Pagination cursor: the <c>next</c> value of the previous response.</param>
    private sealed record ErasureBody(string? Email = null, string? Id = null, bool? DryRun = null, string? After = null);
}
