using Webhook.Cluster.Hosting;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions.Verification;
using Webhook.Domain;
using Webhook.Domain.Verification;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests;

/// <summary>Runs the checks of <c>database verify</c> in this process.</summary>
internal static class Verifier
{
    public static async Task<List<SubscriptionReport>> RunAsync(
        NodeDatabase database, string? dataFolder = null, DateTimeOffset? now = null,
        Action<VerificationProgress>? onProgress = null, IEnumerable<LearnerKey>? learners = null) =>
        await new DatabaseVerifier(
                "",
                () => new ReadOnlyDatabase(database.Provider, database.ConnectionString),
                connection => new ReadOnlyKeyRing(new SecretsOptions(), dataFolder, connection),
                SchemaCreationService.AllTables, TimeSpan.FromDays(90), new LaterClock(now - DateTimeOffset.UtcNow ?? default))
            .VerifyAsync(learners ?? [], onProgress ?? (_ => { }), CancellationToken.None).ToListAsync();

    /// <summary>All damage and warnings, each with its subscription.</summary>
    public static IEnumerable<string> Findings(this IEnumerable<SubscriptionReport> reports) =>
        reports.SelectMany(report => report.Damage.Concat(report.Warnings).Select(finding => $"{report.Id}: {finding}"));
}
