using Akka.Cluster;
using Akka.Hosting;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Webhook.Cluster.Clustering;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

/// <summary>
/// Liveness: the actor system runs. Readiness: the node is an <c>Up</c> member, its journal works, and it has memory for events.
/// </summary>
public static class HealthSetup
{
    /// <summary>Marks the checks of readiness.</summary>
    internal const string Ready = "ready";

    private const string Live = "live";

    /// <summary>Adds the checks. The host needs <c>services.AddHealthChecks()</c> beside it.</summary>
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

    /// <summary>
    /// Maps <c>/healthz/live</c> and <c>/healthz/ready</c>: 200 or 503, with a word for the state and what is wrong. Needs no
    /// key, so no check may tell a detail that only operators should know.
    /// </summary>
    public static IEndpointRouteBuilder MapWebhookHealth(this IEndpointRouteBuilder routes)
    {
        Map(routes, Live);
        Map(routes, Ready);
        return routes;
    }

    // Akka.Hosting's own cluster check stays healthy once the node has joined, even when it leaves or is downed. The member is
    // Up until its subscriptions are handed off, so the shutdown is asked, too: who reads "not ready" is turned away from then
    // on.
    private static HealthCheckResult Member(Akka.Cluster.Cluster cluster, JoinStatus join, NodeShutdown shutdown) =>
        cluster.IsTerminated ? HealthCheckResult.Unhealthy("The node left the cluster.")
        : shutdown.Begun.IsCancellationRequested ? HealthCheckResult.Unhealthy("The node is leaving the cluster.")
        : cluster.SelfMember.Status == MemberStatus.Up ? HealthCheckResult.Healthy()
        // Akka reports a node that has never joined as Removed.
        : cluster.SelfMember.Status == MemberStatus.Removed
            ? HealthCheckResult.Unhealthy($"The node has not joined a cluster. {join.Reason}")
        : HealthCheckResult.Unhealthy($"The node is {cluster.SelfMember.Status}.");

    private static HealthCheckResult Memory(MemoryBudget memory) =>
        memory.IsUsedUp
            ? HealthCheckResult.Unhealthy(
                "Queued events have used up the memory budget; all new events are rejected as Overloaded.")
        : memory.IsScarce
            ? HealthCheckResult.Degraded(
                "Queued events are using over half of the memory budget; subscriptions with a large backlog get Overloaded.")
        : HealthCheckResult.Healthy();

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
}
