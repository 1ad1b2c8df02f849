using System.Globalization;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.RateLimiting;
using Webhook.Cluster.Problems;

namespace Webhook.Cluster.Security;

/// <summary>
/// Enforces the rate and concurrency limits of <see cref="ApiLimits"/>. ASP.NET Core's own middleware never stops its timer,
/// which would keep a stopped node in memory (dotnet/aspnetcore#66434).
/// </summary>
internal sealed class RequestLimiter : IDisposable
{
    private readonly PartitionedRateLimiter<Caller> _rate = PartitionedRateLimiter.Create<Caller, Caller>(
        caller => RateLimitPartition.GetTokenBucketLimiter(caller, Bucket));

    private readonly PartitionedRateLimiter<Caller> _concurrency = PartitionedRateLimiter.Create<Caller, Caller>(
        caller => RateLimitPartition.GetConcurrencyLimiter(caller, _ => new() { PermitLimit = ApiLimits.MaxConcurrency }));

    public Task InvokeAsync(HttpContext context, RequestDelegate next) =>
        IsExempt(context) ? next(context) : LimitAsync(context, next);

    public void Dispose()
    {
        _rate.Dispose();
        _concurrency.Dispose();
    }

    private async Task LimitAsync(HttpContext context, RequestDelegate next)
    {
        var caller = GetCaller(context);
        using var token = _rate.AttemptAcquire(caller);
        if (!token.IsAcquired)
        {
            token.TryGetMetadata(MetadataName.RetryAfter, out var wait);
            context.Response.Headers.RetryAfter = Math.Max(1, (int)Math.Ceiling(wait.TotalSeconds))
                .ToString(CultureInfo.InvariantCulture);
            await RejectAsync(
                context, StatusCodes.Status429TooManyRequests,
                "Rate limit exceeded for this API key or IP address. Retry after the delay in Retry-After.");
            return;
        }

        using var permit = _concurrency.AttemptAcquire(caller);
        if (!permit.IsAcquired)
        {
            await RejectAsync(
                context, StatusCodes.Status503ServiceUnavailable,
                $"More than {ApiLimits.MaxConcurrency} concurrent requests for this API key or IP address. Reduce concurrency.");
            return;
        }

        await next(context);
    }

    /// <summary>Health checks must stay accurate during a flood.</summary>
    private static bool IsExempt(HttpContext context) =>
        context.Request.Path.StartsWithSegments("/healthz", StringComparison.Ordinal)
        || context.GetEndpoint()?.Metadata.GetMetadata<DisableRateLimitingAttribute>() is not null;

    private static Task RejectAsync(HttpContext context, int status, string detail) =>
        Problem.Create(status, null, detail, ProblemType.TooManyCalls).ExecuteAsync(context);

    private static TokenBucketRateLimiterOptions Bucket(Caller caller) => new()
    {
        TokenLimit = caller.HasKey ? ApiLimits.KeyRequestsPerSecond : ApiLimits.AnonymousBurst,
        TokensPerPeriod = caller.HasKey ? ApiLimits.KeyRequestsPerSecond : ApiLimits.AnonymousRequestsPerSecond,
        ReplenishmentPeriod = TimeSpan.FromSeconds(1),
    };

    private static Caller GetCaller(HttpContext context) =>
        context.User.Identity is { IsAuthenticated: true, Name: { } name }
            ? new Caller(true, name)
            : new Caller(false, ConnectionLimiter.GetNetwork(context.Connection.RemoteIpAddress));

    /// <summary>A rate limit partition: an API key's name, or an IP address.</summary>
    private readonly record struct Caller(bool HasKey, string Name);
}
