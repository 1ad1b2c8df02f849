using Akka.Cluster;
using Akka.Hosting;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Clustering;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

/// <summary>
/// The health checks. A node is live while its actor system runs. It is ready when it is an <c>Up</c> cluster member, its journal
/// works, its tables and encryption keys are usable, and it has memory for new events.
/// </summary>
public static class HealthSetup
{
    /// <summary>The tag of readiness checks.</summary>
    internal const string Ready = "ready";

    private const string Live = "live";

    /// <summary>Adds the checks. The host must also call <c>services.AddHealthChecks()</c>.</summary>
    public static AkkaConfigurationBuilder WithWebhookHealth(
        this AkkaConfigurationBuilder builder, JournalHealthCheck journal, JoinStatus join, NodeShutdown shutdown,
        MemoryBudget memory) =>
        builder.WithActorSystemLivenessCheck(HealthStatus.Unhealthy, [Live])
            .WithHealthCheck(
                "member",
                (system, _, _) => Task.FromResult(Member(Akka.Cluster.Cluster.Get(system), join, shutdown)),
                HealthStatus.Unhealthy,
                [Ready])
            .WithHealthCheck(
                "journal",
                (system, _, cancellationToken) => journal.CheckAsync(system, cancellationToken),
                HealthStatus.Unhealthy,
                [Ready])
            .WithHealthCheck("memory", (_, _, _) => Task.FromResult(Memory(memory)), HealthStatus.Unhealthy, [Ready]);

    /// <summary>Adds the checks of the tables, the encryption keys, the server's durability and sharding.</summary>
    internal static IServiceCollection AddWebhookReadiness(this IServiceCollection services)
    {
        services.AddHealthChecks()
            .Add(new("schema", s => new KnownResult(s.GetRequiredService<Prerequisites>().SchemaHealth), null, [Ready]))
            .Add(new("keys", s => new KnownResult(s.GetRequiredService<Prerequisites>().KeysHealth), null, [Ready]))
            .Add(new("durability", s => new KnownResult(s.GetRequiredService<Prerequisites>().DurabilityHealth), null, [Ready]))
            .Add(new("sharding", s => s.GetRequiredService<ShardingMonitor>(), null, [Ready]));
        // A failed request cannot tell a missing table or key from an unavailable database.
        services.PostConfigure<ProblemDetailsOptions>(problems => problems.CustomizeProblemDetails += context =>
        {
            if (context.ProblemDetails.Status == StatusCodes.Status503ServiceUnavailable
                && context.HttpContext.RequestServices.GetRequiredService<Prerequisites>().Problem is { } problem)
            {
                context.ProblemDetails.Detail = problem;
            }
        });
        return services.AddSingleton<ShardingMonitor>().AddSingleton<Prerequisites>()
            .AddHostedService(s => s.GetRequiredService<Prerequisites>());
    }

    /// <summary>
    /// Maps <c>/healthz/live</c> and <c>/healthz/ready</c>, which return 200 or 503 with the status and any problems. These
    /// routes are unauthenticated, so check descriptions must not contain sensitive details.
    /// </summary>
    public static IEndpointRouteBuilder MapWebhookHealth(this IEndpointRouteBuilder routes)
    {
        Map(routes, Live);
        Map(routes, Ready);
        return routes;
    }

    // Akka.Hosting's cluster check stays healthy after the first join, even if the node leaves or is downed. A member also stays
    // Up until its subscriptions are handed off, so check for shutdown too: the node must report "not ready" from the moment it
    // starts rejecting requests.
    private static HealthCheckResult Member(Akka.Cluster.Cluster cluster, JoinStatus join, NodeShutdown shutdown) =>
        cluster.IsTerminated ? HealthCheckResult.Unhealthy("The node has left the cluster.")
        : shutdown.Begun.IsCancellationRequested ? HealthCheckResult.Unhealthy("The node is leaving the cluster.")
        : cluster.SelfMember.Status == MemberStatus.Up ? HealthCheckResult.Healthy()
        // Akka reports a node that has never joined as Removed.
        : cluster.SelfMember.Status == MemberStatus.Removed
            ? HealthCheckResult.Unhealthy($"The node has not joined a cluster. {join.Reason}")
        : HealthCheckResult.Unhealthy($"The node is {cluster.SelfMember.Status}.");

    private static HealthCheckResult Memory(MemoryBudget memory)
    {
        if (memory.IsUsedUp)
        {
            return HealthCheckResult.Unhealthy(
                "Queued events have used up the memory budget; all new events are rejected, and senders are asked to retry.");
        }

        if (memory.AreWindowsUsedUp)
        {
            return HealthCheckResult.Degraded(
                "Deduplication windows have used up their memory budget; events that would load or enlarge a window are "
                    + "rejected, and senders are asked to retry. Look for hanging requests, or add memory or a node.");
        }

        if (memory.IsScarce)
        {
            return HealthCheckResult.Degraded(
                "Queued events are using over half of the memory budget; new events for subscriptions with a large backlog "
                    + "are rejected, and senders are asked to retry.");
        }

        if (memory.AreWindowsDelayingWork)
        {
            return HealthCheckResult.Degraded(
                "Deduplication windows are exceeding their memory budget; retries are late, and new events may be delayed or "
                    + "rejected as Overloaded. Add memory or a node.");
        }

        return HealthCheckResult.Healthy();
    }

    private static void Map(IEndpointRouteBuilder routes, string tag) =>
        routes.MapHealthChecks(
            $"/healthz/{tag}",
            new HealthCheckOptions
            {
                Predicate = check => check.Tags.Contains(tag),
                AllowCachingResponses = false,
                ResponseWriter = WriteAsync,
            });

    private static Task WriteAsync(HttpContext context, HealthReport report)
    {
        var failing = report.Entries.Values.Where(check => check.Status != HealthStatus.Healthy);
        context.Response.ContentType = "text/plain";
        return context.Response.WriteAsync(
            string.Join('\n', failing.Select(check => check.Description).OfType<string>().Prepend(report.Status.ToString())));
    }

    private sealed class KnownResult(HealthCheckResult result) : IHealthCheck
    {
        public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken) =>
            Task.FromResult(result);
    }
}
