using System.Collections.Concurrent;
using Xunit.Abstractions;
using Xunit.Sdk;
using Collection = System.Tuple<Xunit.Abstractions.ITestCollection, System.Collections.Generic.List<Xunit.Sdk.IXunitTestCase>>;

[assembly: TestFramework("Webhook.Tests.LongestFirstRun", "Webhook.System.Tests")]

namespace Webhook.Tests;

public sealed class LongestFirstRun(IMessageSink diagnostics) : TestRun(diagnostics)
{
    protected override XunitTestAssemblyRunner CreateRunner(
        ITestAssembly assembly, IEnumerable<IXunitTestCase> cases, IMessageSink results, ITestFrameworkExecutionOptions options) =>
        new LongestFirst(assembly, cases, DiagnosticMessageSink, results, options);
}

/// <summary>
/// Runs the longest collections first. By itself xunit begins with some of them and ends with the others, while the processors are idle.
/// </summary>
internal sealed class LongestFirst(
    ITestAssembly assembly, IEnumerable<IXunitTestCase> cases, IMessageSink diagnostics, IMessageSink results,
    ITestFrameworkExecutionOptions options) : XunitTestAssemblyRunner(assembly, cases, diagnostics, results, options)
{
    /// <summary>
    /// Clusters under traffic, one after the other. They use processor time for as long as they run, so two at once need far more.
    /// </summary>
    private static readonly string[] UnderTraffic = [nameof(Released.RollingUpdateTests), nameof(SharedCluster), nameof(Chaos.ChaosRunTests)];

    /// <summary>These run first, while little else runs in this process.</summary>
    private static readonly string[] Undisturbed = [nameof(Clustering.SplitBrainTests)];

    /// <summary>These run last, and alone. This runner would ignore their <c>DisableParallelization</c>.</summary>
    private static readonly string[] Alone = [nameof(WholeProcess)];

    /// <summary>Each waits for long: as the last ones they would leave the processors idle.</summary>
    private static readonly string[] Longest =
    [
        nameof(Browsers), nameof(Clustering.LaggingStandbyTests), nameof(Clustering.DatabaseFailoverTests),
        nameof(Clustering.BootstrapTests), nameof(Clustering.LoneNodeTests), nameof(Actors.ShardingMonitorTests),
        nameof(Messages.BurstTests), nameof(Security.RedactionTests), nameof(Subscriptions.History.StatementPropertyTests),
        nameof(Released.ReleasedDatabaseTests), nameof(Outbox.ClusterDataLossTests), nameof(Documentation.AgedInstallationTests),
        nameof(Mail.MailSweepTests), nameof(Crashes), nameof(Subscriptions.Retention.RetentionTests), nameof(Clustering.PoolerTests),
        nameof(Clustering.NoDatabaseTests), nameof(Documentation.MoveFromSqliteTests), nameof(Outbox.RelayTests),
        nameof(Clustering.EvictionTests), nameof(Clustering.SilentFaultTests), nameof(Persistence.SilentHostTests),
        nameof(Telemetry.NodeLogTests), nameof(Clustering.SharedDatabaseTests), nameof(Released.RollbackTests),
        nameof(Cli.RecoverCommandTests), nameof(Clustering.ReachabilityTests), nameof(Clustering.DiscoveryTests),
        nameof(Released.ReleasedOutboxTests), nameof(Hosting.StoppedNodeTests),
        nameof(Browser.PageClosingTests), nameof(Packaging.ToolPackageTests), nameof(Mail.MailServerTests),
        nameof(Api.ClusterApiTests), nameof(Cli.ClusterDemoTests),
        nameof(Documentation.RestorePageTests), nameof(Documentation.MigrationSampleTests),
        nameof(Documentation.PasswordChangeTests),
        nameof(Hosting.PrerequisitesTests), nameof(Persistence.DatabaseTlsTests), nameof(Dashboard.Docs.SampleReceiverTests),
        nameof(Persistence.MySqlTests), nameof(Persistence.NodeReadsTests), nameof(Subscriptions.Learners.LearnerErasureTests),
        nameof(Actors.LostRecordsTests), nameof(Fuzzing.SurfaceTests), nameof(Outbox.ServiceCrashTests),
        nameof(Persistence.PostgreSqlJournalTests), nameof(Persistence.RecoveryPrefetcherTests),
        nameof(Hosting.DatabaseCopyTests), nameof(Actors.FailoverRepairTests),
    ];

    protected override async Task<RunSummary> RunTestCollectionsAsync(IMessageBus messages, CancellationTokenSource cancellation)
    {
        var summary = new RunSummary();
        var all = OrderTestCollections();
        var rest = new ConcurrentQueue<Collection>(
            Named(Longest).Union(all).Except(Named([.. UnderTraffic, .. Undisturbed, .. Alone])));
        var undisturbed = Task.WhenAll(Named(Undisturbed).Select(collection => RunAsync(new([collection]))));
        var underTraffic = RunAsync(new(Named(UnderTraffic)));
        // Most tests wait more than they compute. But whatever slows the clusters under traffic also makes them cost more.
        var workers = Enumerable.Repeat(undisturbed, Environment.ProcessorCount)
            .Concat(Enumerable.Repeat(Task.WhenAll(undisturbed, underTraffic), 5));
        await Task.WhenAll(workers.Select(async before =>
        {
            await before;
            await RunAsync(rest);
        }));
        await RunAsync(new(Named(Alone)));
        return summary;

        IEnumerable<Collection> Named(string[] names) =>
            names.SelectMany(name => all.Where(collection => collection.Item1.DisplayName.Split('.')[^1] == name));

        async Task RunAsync(ConcurrentQueue<Collection> queue)
        {
            while (queue.TryDequeue(out var next))
            {
                var part = await Task.Run(() => RunTestCollectionAsync(messages, next.Item1, next.Item2, cancellation));
                lock (summary)
                {
                    summary.Aggregate(part);
                }
            }
        }
    }
}
