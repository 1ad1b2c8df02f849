using System.Globalization;
using Microsoft.AspNetCore.Mvc;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Problems;

/// <summary>Creates RFC 9457 problem details. The extension member <c>field</c> names the invalid field.</summary>
internal static class Problem
{
    private const int MaxPageSize = 1_000;

    /// <summary>The <c>Retry-After</c> of a 503 that doesn't specify its own.</summary>
    private static readonly TimeSpan DefaultRetryAfter = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Creates a problem. Its type is derived from the status and field unless <paramref name="type"/> is given. The response has
    /// a <c>Retry-After</c> header if <paramref name="retryAfter"/> is given or the status is 503.
    /// </summary>
    public static IResult Create(
        int status, string? field, string? detail, string? type = null, TimeSpan? retryAfter = null,
        CommandRejected? cause = null)
    {
        retryAfter ??= status == StatusCodes.Status503ServiceUnavailable ? DefaultRetryAfter : null;
        var problem = new ProblemDetails { Status = status, Detail = detail, Type = type ?? ProblemType.For(status, field) };
        (string Name, object? Value)[] members =
            [("field", field), ("code", cause?.Code), ("header", cause?.Header), ("rejection", cause?.RejectedEvent)];
        foreach (var (name, value) in members.Where(member => member.Value is not null))
        {
            problem.Extensions[name] = value;
        }

        return retryAfter is { } wait ? new RetryableResult(Results.Problem(problem), status, wait) : Results.Problem(problem);
    }

    public static IResult From(CommandRejected rejected) => Create(
        rejected.Reason switch
        {
            CommandError.NotFound => StatusCodes.Status404NotFound,
            CommandError.Forbidden => StatusCodes.Status403Forbidden,
            CommandError.Invalid => StatusCodes.Status422UnprocessableEntity,
            CommandError.Conflict => StatusCodes.Status409Conflict,
            CommandError.Exists => StatusCodes.Status412PreconditionFailed,
            CommandError.Full or CommandError.RateLimited => StatusCodes.Status429TooManyRequests,
            _ => StatusCodes.Status503ServiceUnavailable,
        },
        rejected.Field,
        OperatorHint.AddTo(rejected.Detail, rejected.ErrorKind),
        rejected.Reason == CommandError.RateLimited ? ProblemType.TooManyCalls : null,
        rejected.RetryAfter,
        rejected);

    /// <summary>The 415 response for a content type other than JSON.</summary>
    public static IResult NotJson =>
        Create(
            StatusCodes.Status415UnsupportedMediaType, "Content-Type",
            "The request body must be JSON. Set the header Content-Type: application/json.");

    /// <summary>The 413 response for a body larger than <paramref name="limit"/> bytes.</summary>
    public static IResult TooLarge(int limit) =>
        Create(StatusCodes.Status413PayloadTooLarge, null, $"The request body exceeds the limit of {limit} bytes.");

    /// <summary>Validates a page size. Returns an error response, or null if <paramref name="limit"/> is in range.</summary>
    public static IResult? CheckLimit(int limit) =>
        limit is >= 1 and <= MaxPageSize ? null : Invalid("limit", $"{limit} is out of range. Use 1 to {MaxPageSize}.");

    public static IResult Invalid(string field, string detail) => Create(StatusCodes.Status422UnprocessableEntity, field, detail);

    private sealed class RetryableResult(IResult inner, int status, TimeSpan wait) : IResult, IStatusCodeHttpResult
    {
        public int? StatusCode => status;

        public Task ExecuteAsync(HttpContext httpContext)
        {
            httpContext.Response.Headers.RetryAfter = ((int)Math.Ceiling(wait.TotalSeconds)).ToString(
                CultureInfo.InvariantCulture);
            return inner.ExecuteAsync(httpContext);
        }
    }
}
