using System.Globalization;
using System.Text.Json;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Api;

/// <summary>Finds and erases a learner's events. Both routes take the learner in the body, because URLs are logged.</summary>
internal static class LearnerEndpoints
{
    private const string Email = "email";
    private const string Id = "id";
    private const string Subscription = "subscription";
    private const string Customer = CustomerRules.CustomerField;
    private const string DryRun = "dry_run";
    private const string WithMentions = "with_mentions";
    private const string After = "after";
    private const string Since = "since";
    private const string Until = "until";
    private const string Limit = "limit";

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost("/learners/search", FindAsync)
            .WithName("FindLearner").Requires(Operation.FindLearner)
            .WithSummary("Find a learner's events")
            .WithDescription(
                "Lists a learner's events by email address or id, including rejected and dropped events. With `subscription`, "
                    + "searches only that subscription, which is much faster. With `customer`, searches that customer's "
                    + "subscriptions, and names them in `covered`. A search by email address also lists `related` "
                    + "events, which an erasure would leave. "
                    + "Repeat the request with `next` as `after` until `next` is null. A page can repeat an event.")
            .Accepts<LearnerSearchBody>("application/json").Produces<LearnerEvents>()
            .ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity).ProducesProblem(StatusCodes.Status503ServiceUnavailable);
        routes.MapPost("/erasures", EraseAsync)
            .WithName("EraseLearner").Requires(Operation.EraseLearner)
            .WithSummary("Erase a learner's data")
            .WithDescription(
                "Erases all of a learner's events, including queued events, by email address or id. With `dry_run`, only lists "
                    + "them. With `subscription`, the learner's events in other subscriptions are neither searched nor erased. "
                    + "An erasure by email address leaves the `related` events, and says how to erase each. "
                    + "Repeat the request with `next` as `after` until `next` is null. A page can repeat an event.")
            .Accepts<ErasureBody>("application/json").Produces<Erasure>().ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status409Conflict)
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity).ProducesProblem(StatusCodes.Status503ServiceUnavailable);
    }

    private static async Task<IResult> FindAsync(HttpContext context, Caller caller, ClusterOperations cluster)
    {
        var (body, problem) =
            await JsonBody.ReadObjectAsync(context, Email, Id, Subscription, Customer, Since, Until, Limit, After);
        if (problem is not null)
        {
            return problem;
        }

        if (ReadScan(body, out var learner, out var subscription, out var position) is { } invalid)
        {
            return invalid;
        }

        if (TimeField.ReadRange(ReadAny(body, Since), ReadAny(body, Until), out var since, out var until) is { } invalidTime)
        {
            return invalidTime;
        }

        var limit = LearnerEvents.DefaultLimit;
        if (ReadAny(body, Limit) is { } text && !int.TryParse(text, CultureInfo.InvariantCulture, out limit))
        {
            return Problem.Invalid(Limit, "Expected an integer.");
        }

        var customer = ReadText(body, Customer);
        if (customer is null && ReadAny(body, Customer) is not null)
        {
            return Problem.Invalid(Customer, "Expected a customer id. To search all subscriptions, leave it out.");
        }

        var query = new LearnerQuery(learner, since, until, limit) { Subscription = subscription, Customer = customer };
        return Problem.CheckLimit(limit)
            ?? ApiResults.From(await cluster.FindLearnerAsync(caller, query, position, context.RequestAborted));
    }

    private static async Task<IResult> EraseAsync(HttpContext context, Caller caller, ClusterOperations cluster)
    {
        var (body, problem) = await JsonBody.ReadObjectAsync(context, Email, Id, Subscription, DryRun, WithMentions, After);
        if (problem is not null)
        {
            return problem;
        }

        if (ReadScan(body, out var learner, out var subscription, out var position) is { } invalid)
        {
            return invalid;
        }

        if (!JsonBody.TryReadFlag(body, WithMentions, out var withMentions))
        {
            return Problem.Invalid(WithMentions, "Expected true or false.");
        }

        if (withMentions && learner.Email is null)
        {
            return Problem.Invalid(WithMentions, "Only an email address is searched for in data. Pass email, or omit this.");
        }

        learner = learner with { WithMentions = withMentions };
        return JsonBody.TryReadFlag(body, DryRun, out var isDryRun)
            ? ApiResults.From(
                await cluster.EraseLearnerAsync(caller, learner, subscription, position, isDryRun, context.RequestAborted))
            : Problem.Invalid(DryRun, "Expected true or false.");
    }

    /// <summary>
    /// Reads the learner, the subscription and the cursor, and returns an error response if any is invalid. Both routes use it,
    /// so that an erasure deletes what a search finds for the same text.
    /// </summary>
    private static IResult? ReadScan(
        JsonElement body, out LearnerKey learner, out string? subscription, out ScanPosition? position)
    {
        var (email, id, after) = (ReadText(body, Email), ReadText(body, Id), ReadText(body, After));
        learner = new LearnerKey(email is not null && LearnerKey.FindAddresses(email) is [var address] ? address : null, id);
        position = after is null ? null : ScanPosition.Parse(after);
        subscription = ReadText(body, Subscription);
        if (subscription is null && ReadAny(body, Subscription) is not null)
        {
            // A script's unset variable must not widen an erasure.
            return Problem.Invalid(Subscription, "Expected a subscription id. To search all subscriptions, leave it out.");
        }

        return (email is null) == (id is null)
                ? Problem.Invalid(Email, "Expected exactly one of email and id (the events' user.id), as a string.")
            : email is not null && learner.Email is null
                ? Problem.Invalid(
                    Email, "Expected one email address. Otherwise use the learner's id, or search a subscription for the name.")
            : after is not null && position is null
                ? Problem.Invalid(After, "Invalid cursor. Use the previous response's next value, or omit it to start.")
            : null;
    }

    /// <summary>Returns the JSON of a value that is not text, so that it fails to parse and is not ignored.</summary>
    private static string? ReadAny(JsonElement body, string field) =>
        body.TryGetProperty(field, out var value) && value.ValueKind != JsonValueKind.Null
            ? ReadText(body, field) ?? value.GetRawText()
            : null;

    /// <summary>
    /// Reads a string or number field as trimmed text. Returns null if the field is missing, blank or of another type.
    /// </summary>
    private static string? ReadText(JsonElement body, string field) =>
        !body.TryGetProperty(field, out var value) ? null
        : value.ValueKind == JsonValueKind.Number ? value.GetRawText()
        : JsonBody.TryReadText(value, out var text) && InvisibleCharacters.Trim(text) is { Length: > 0 } trimmed ? trimmed
        : null;

    /// <summary>Identifies the learner whose events are listed.</summary>
    /// <param name="Email">The learner's email address (case-insensitive). Give either <c>email</c> or <c>id</c>.</param>
    /// <param name="Id">The learner's id, as in the events' <c>user.id</c>.</param>
    /// <param name="Since">Only events received at or after this time, in ISO 8601 with an offset. This is faster.</param>
    /// <param name="Until">Only events received before this time.</param>
    /// <param name="Limit">The maximum number of events, from 1 to 1,000; 100 by default.</param>
    /// <param name="After">Pagination cursor: the <c>next</c> value of the previous response.</param>
    /// <param name="Subscription">Searches only this subscription.</param>
    /// <param name="Customer">Searches only this customer's subscriptions. Cannot be combined with <c>subscription</c>.</param>
    private sealed record LearnerSearchBody(
        string? Email = null, string? Id = null, string? Since = null, string? Until = null, int? Limit = null,
        string? After = null, string? Subscription = null, string? Customer = null);

    /// <summary>Identifies the learner whose data is erased.</summary>
    /// <param name="Email">The learner's email address (case-insensitive). Give either <c>email</c> or <c>id</c>.</param>
    /// <param name="Id">The learner's id, as in the events' <c>user.id</c>.</param>
    /// <param name="DryRun">Lists the matching events without erasing them.</param>
    /// <param name="After">Pagination cursor: the <c>next</c> value of the previous response.</param>
    /// <param name="Subscription">Searches and erases only in this subscription.</param>
    /// <param name="WithMentions">
    /// Also erases the events that have the email address in their <c>data</c>, even if their <c>user</c> is another learner.
    /// </param>
    private sealed record ErasureBody(
        string? Email = null, string? Id = null, bool? DryRun = null, string? After = null, string? Subscription = null,
        bool? WithMentions = null);
}
