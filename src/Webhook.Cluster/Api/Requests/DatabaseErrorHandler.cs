using Microsoft.AspNetCore.Diagnostics;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security;
using Webhook.Persistence;

namespace Webhook.Cluster.Api.Requests;

/// <summary>Maps database errors in API requests to a retryable 503, the same response as during a shard handoff.</summary>
internal sealed class DatabaseErrorHandler(ILogger<DatabaseErrorHandler> log) : IExceptionHandler
{
    /// <summary>Handles API requests only; dashboard pages show their own error.</summary>
    public async ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
    {
        // The request's endpoint has been cleared by now, but the exception handler feature still has it.
        var endpoint = httpContext.Features.Get<IExceptionHandlerFeature>()?.Endpoint;
        if (!Database.IsFault(exception) || endpoint?.Metadata.GetMetadata<PageMetadata>() is not null)
        {
            return false;
        }

        log.LogWarning(
            "Database error during {Method} {Path}; returning 503: {Fault}", httpContext.Request.Method,
            httpContext.Request.Path.ToUriComponent(), exception.Message);
        var detail = DatabaseFault.IsSchemaError(exception)
            ? "A table or column is missing from the database, or may not be used. Run \"webhook database migrate\"."
            : "The database is unavailable. Retry shortly.";
        await Problem.Create(StatusCodes.Status503ServiceUnavailable, null, detail).ExecuteAsync(httpContext);
        return true;
    }
}
