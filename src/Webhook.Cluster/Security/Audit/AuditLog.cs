namespace Webhook.Cluster.Security;

/// <summary>
/// Logs every API request other than a GET with its key name and status. The operations write the audit log's entries.
/// </summary>
internal sealed class AuditLog(ILoggerFactory logs, TimeProvider clock) : IEndpointFilter
{
    /// <summary>The log category. Operators filter by it, so it must not change.</summary>
    public const string Category = "Webhook.Cluster.Api.Security.AuditLog";

    /// <summary>
    /// The status logged when the client disconnected or the handler threw. The change may still have been made.
    /// </summary>
    private const string NoResponse = "not answered";

    private readonly ILogger _log = logs.CreateLogger(Category);

    /// <summary>Limits the lines for a high-volume route's errors, such as events for a full queue.</summary>
    private readonly LogRateLimiter _errors = new(perSecond: 20, clock);

    private readonly LogRateLimiter _rejections = new(perSecond: 1, clock);

    public async ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        var http = context.HttpContext;
        if (HttpMethods.IsGet(http.Request.Method))
        {
            return await next(context);
        }

        object status = NoResponse;
        try
        {
            var result = await next(context);
            status = (result as IStatusCodeHttpResult)?.StatusCode ?? http.Response.StatusCode;
            return result;
        }
        finally
        {
            // Log the escaped path, so that a line break in an id cannot forge a log line.
            var path = http.Request.Path.ToUriComponent();
            var level = http.GetEndpoint()?.Metadata.GetMetadata<SuccessLogLevel>()?.Level ?? LogLevel.Information;
            var isError = status is not (int and < 400) && http.Features.Get<ExpectedRejection>() is null;
            if (level < LogLevel.Information && isError && _errors.TryAcquire().IsAllowed)
            {
                level = LogLevel.Information;
            }
            else if (status is StatusCodes.Status409Conflict or StatusCodes.Status429TooManyRequests
                && http.GetEndpoint()?.Metadata.GetMetadata<SampledRejections>() is not null
                && !_rejections.TryAcquire().IsAllowed)
            {
                level = LogLevel.Debug;
            }

            _log.Log(
                level, "Key {Key} called {Method} {Path}: {Status}", http.User.Identity?.Name, http.Request.Method, path, status);
        }
    }
}

/// <summary>
/// Endpoint metadata that lowers the log level of a high-volume route. Its errors are logged at Information, up to a rate limit.
/// </summary>
internal sealed record SuccessLogLevel(LogLevel Level);

/// <summary>A request feature that has a rejection logged like a success.</summary>
internal sealed record ExpectedRejection;

/// <summary>
/// Endpoint metadata for a route that scripts call in a loop. Of its 409 and 429 responses, which change nothing, one per second
/// is logged at Information.
/// </summary>
internal sealed record SampledRejections;
