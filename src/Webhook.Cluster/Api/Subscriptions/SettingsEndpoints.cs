using System.ComponentModel;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain;

namespace Webhook.Cluster.Api.Subscriptions;

/// <summary><c>/v1/subscriptions/{id}/…</c>: rotates the signing secret, and tries out settings and transformations.</summary>
internal static class SettingsEndpoints
{
    private const string TypeField = "type";
    private const string TransformationField = "transformation";
    private const string EventField = "event";

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost("/{id}/secret", CreateSecretAsync)
            .WithName("CreateSecret").Requires(Operation.RotateSecret)
            .WithSummary("Rotate the signing secret")
            .WithDescription(
                "Generates a new secret and returns it once. For 24 hours, requests are also signed with the previous secret.")
            .Produces<SigningSecretCreated>().ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status409Conflict);
        routes.MapPost("/{id}/secret/keep-previous", ReplaceSecretAsync)
            .WithName("ReplaceSecret").Requires(Operation.RotateSecret)
            .WithSummary("Rotate the signing secret again, and keep the previous one")
            .WithDescription(
                "Replaces a secret from the last 24 hours that the endpoint never got. That secret stops signing immediately, "
                    + "and the previous secret signs for 24 more hours. Returns 409 if no previous secret is valid.")
            .Produces<SigningSecretCreated>().ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status409Conflict);
        routes.MapPost("/{id}/validate", ValidateAsync)
            .WithName("ValidateSettings").Requires(Operation.Preview)
            .WithSummary("Validate settings")
            .WithDescription("Checks the values in the body of a `PUT`. Nothing is saved, and the subscription need not exist.")
            .Accepts<PutBody>("application/json").Produces(StatusCodes.Status204NoContent)
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity).WithMetadata(new SuccessLogLevel(LogLevel.Debug));
        routes.MapPost("/{id}/dry-run", DryRunAsync)
            .WithName("DryRunSettings").Requires(Operation.Preview)
            .WithSummary("Validate settings and get their warnings")
            .WithDescription(
                "Checks the values in the body of a `PUT`, and returns the `warning` about those values. Also rejects a "
                    + "new host that would get stored credentials. Nothing is saved, and the subscription need not exist.")
            .Accepts<PutBody>("application/json").Produces<SettingsDryRun>()
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity).WithMetadata(new SuccessLogLevel(LogLevel.Debug));
        routes.MapPost("/{id}/check-export", CheckExportAsync)
            .WithName("CheckExport").WithSummary("Check whether a subscription has changed since an export")
            .WithDescription(
                "Compares the subscription with the `fingerprint` of its exported row, and with the secrets in the body of a "
                    + "`PUT`, which may be `{}`. Nothing is saved.")
            .Accepts<PutBody>("application/json").Produces<ExportCheck>().ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity).WithMetadata(new SuccessLogLevel(LogLevel.Debug));
        routes.MapPost("/{id}/preview", PreviewAsync)
            .WithName("PreviewTransformation").Requires(Operation.Preview)
            .WithSummary("Preview a payload transformation")
            .WithDescription(
                "Applies a transformation to the sample payload or one of the subscription's events. Nothing is saved or sent.")
            .Accepts<PreviewBody>("application/json").Produces<Preview>().ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity);
    }

    private static async Task<IResult> CreateSecretAsync(
        string id, Caller caller, SubscriptionOperations operations, CancellationToken cancellation) =>
        ApiResults.From(await operations.RotateSecretAsync(caller, id, keepPrevious: false, cancellation));

    private static async Task<IResult> ReplaceSecretAsync(
        string id, Caller caller, SubscriptionOperations operations, CancellationToken cancellation) =>
        ApiResults.From(await operations.RotateSecretAsync(caller, id, keepPrevious: true, cancellation));

    private static async Task<IResult> ValidateAsync(string id, HttpContext context, SettingsWriter settings)
    {
        var (change, problem) = await PutBody.ReadAsync(id, context);
        if (problem is not null)
        {
            return problem;
        }

        var rejection = await settings.ValidateAsync(id, change, context.RequestAborted);
        return rejection is null ? Results.NoContent() : Problem.From(rejection);
    }

    private static async Task<IResult> DryRunAsync(string id, HttpContext context, SettingsWriter settings)
    {
        var (change, problem) = await PutBody.ReadAsync(id, context);
        return problem ?? ApiResults.From(await settings.DryRunAsync(id, change, context.RequestAborted));
    }

    private static async Task<IResult> CheckExportAsync(
        string id, HttpContext context, SubscriptionExporter exporter,
        [Description("The `fingerprint` of the subscription's row in an export.")] string fingerprint)
    {
        if (ExportFingerprint.Parse(fingerprint) is not { } exported)
        {
            return Problem.Invalid(ExportFingerprint.Field, "Expected the fingerprint of a row in an export.");
        }

        var (change, problem) = await PutBody.ReadAsync(id, context);
        return problem ?? ApiResults.From(await exporter.CheckAsync(id, exported, change, context.RequestAborted), Results.Ok);
    }

    private static async Task<IResult> PreviewAsync(string id, HttpContext context, Caller caller, EventOperations events)
    {
        var (body, problem) = await JsonBody.ReadObjectAsync(context, TransformationField, EventField, TypeField);
        if (problem is not null)
        {
            return problem;
        }

        if (!JsonBody.TryReadOptionalText(body, TypeField, out var type))
        {
            return Problem.Invalid(TypeField, "Expected the name of an event type as a string.");
        }

        return !JsonBody.TryReadOptionalText(body, TransformationField, out var expression)
                ? Problem.Invalid(TransformationField, "Expected a JMESPath expression as a string.")
            : !JsonBody.TryReadOptionalText(body, EventField, out var eventId)
                ? Problem.Invalid(EventField, "Expected an event id as a string. Omit it to use the sample payload.")
            : ApiResults.From(await events.PreviewAsync(
                caller, id, expression, string.IsNullOrEmpty(eventId) ? null : eventId, context.RequestAborted,
                string.IsNullOrEmpty(type) ? null : type));
    }

    /// <summary>A payload transformation to preview.</summary>
    /// <param name="Transformation">A JMESPath expression. If omitted, the payload is shown unchanged.</param>
    /// <param name="Event">The id of a queued, parked or recently delivered event. Defaults to the sample payload.</param>
    /// <param name="Type">The event type whose example is the sample. The preview treats that type as selected.</param>
    private sealed record PreviewBody(string? Transformation = null, string? Event = null, string? Type = null);
}
