using System.Buffers;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Metadata;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security;

namespace Webhook.Cluster.Api.Requests;

/// <summary>
/// Maps malformed and oversized requests, which are detected only while they are read, to a 4xx status instead of 500.
/// </summary>
internal static partial class RequestErrors
{
    /// <summary>
    /// How long a client may keep sending an oversized body. Enough for several megabytes on a slow connection.
    /// </summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Matches ASP.NET Core's error message for a query value that cannot be converted to its parameter's type.
    /// </summary>
    [GeneratedRegex("^Failed to bind parameter \"(?<type>\\S+) (?<name>\\w+)\" from ")]
    private static partial Regex BindingError { get; }

    /// <summary>
    /// Discards the rest of an oversized body after a 413. Many clients read the response only after sending the whole request.
    /// </summary>
    public static void UseDraining(this IApplicationBuilder app) => app.Use(async (context, next) =>
    {
        await next(context);
        if (context.Response.StatusCode != StatusCodes.Status413PayloadTooLarge)
        {
            return;
        }

        await context.Response.CompleteAsync();
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        timeout.CancelAfter(DrainTimeout);
        try
        {
            await context.Request.Body.CopyToAsync(Stream.Null, timeout.Token);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The client disconnected, or the drain timed out.
        }
    });

    /// <summary>
    /// Responds to malformed and oversized requests. Most get only a status code here; the status code pages middleware adds
    /// problem details or an error page.
    /// </summary>
    public static void UseRequestErrors(this IApplicationBuilder app) => app.Use(async (context, next) =>
    {
        try
        {
            if (await IsTooLargeAsync(context))
            {
                context.Response.StatusCode = StatusCodes.Status413PayloadTooLarge;
                return;
            }

            await next(context);
        }
        catch (BadHttpRequestException e) when (!context.Response.HasStarted)
        {
            context.Response.Clear();
            context.Response.StatusCode = e.StatusCode;
            if (BindingError.Match(e.Message) is { Success: true } value)
            {
                var detail = value.Groups["type"].Value.Contains("bool", StringComparison.Ordinal)
                    ? "Expected true or false."
                    : "Not an integer, or too large. Use digits only.";
                await Problem.Create(e.StatusCode, value.Groups["name"].Value, detail).ExecuteAsync(context);
            }
        }
    });

    /// <summary>
    /// Disables Kestrel's body size limit for code that enforces its own. Kestrel would close the connection immediately, and a
    /// client that is still sending would never see the response.
    /// </summary>
    public static void DisableServerLimit(HttpContext context)
    {
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } server)
        {
            server.MaxRequestBodySize = null;
        }
    }

    /// <summary>Checks the body size even on routes that ignore the body, so that all routes enforce the same limit.</summary>
    private static async Task<bool> IsTooLargeAsync(HttpContext context)
    {
        if (context.Request.ContentLength is { } length)
        {
            if (length > ApiLimits.MaxBodyBytes)
            {
                DisableServerLimit(context);
            }

            return length > ApiLimits.MaxBodyBytes;
        }

        if (context.Features.Get<IHttpRequestBodyDetectionFeature>() is not { CanHaveBody: true } || IsReadLater(context))
        {
            return false;
        }

        DisableServerLimit(context);
        var buffer = ArrayPool<byte>.Shared.Rent(16 * 1024);
        try
        {
            var (read, total) = (0, 0);
            while (total <= ApiLimits.MaxBodyBytes
                && (read = await context.Request.Body.ReadAsync(buffer, context.RequestAborted)) > 0)
            {
                total += read;
            }

            return total > ApiLimits.MaxBodyBytes;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>
    /// Whether the body must be left unread: the API route accepts a body, or the request is not for the API (dashboard traffic,
    /// for example).
    /// </summary>
    private static bool IsReadLater(HttpContext context) =>
        context.GetEndpoint() is { } endpoint
        && (
            endpoint.Metadata.GetMetadata<IAcceptsMetadata>() is not null
            || !context.Request.Path.StartsWithSegments("/v1", StringComparison.Ordinal));
}
