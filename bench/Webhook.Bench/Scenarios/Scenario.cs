using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Running;
using Webhook.Harness.Databases;

namespace Webhook.Bench.Scenarios;

/// <summary>One kind of load.</summary>
internal abstract class Scenario
{
    /// <summary>
    /// Lets one host have all POSTs of a node: in these scenarios it stands for the hosts of all customers, and the cap for each of
    /// them would make a bottleneck of what is none.
    /// </summary>
    protected const string OneHostForAll = "--Webhook:Delivery:MaxInFlightPerHost=256";

    /// <summary>For endpoints by HTTPS: on some machines localhost has this address, too.</summary>
    protected const string LocalhostByIPv6 = "--Webhook:Delivery:AllowedNetworks:1=::1";

    /// <summary>As the command line takes it.</summary>
    public abstract string Name { get; }

    /// <summary>What it shows, in a sentence.</summary>
    public abstract string Description { get; }

    /// <summary>Settings of the nodes that it needs.</summary>
    public virtual IReadOnlyList<string> NodeSettings => [];

    public virtual IReadOnlyDictionary<string, string> NodeEnvironment => new Dictionary<string, string>();

    /// <summary>The nodes' API key; null for none.</summary>
    public virtual string? OperatorKey => null;

    /// <summary>Whether the run starts with one node, and <c>--nodes</c> is the size that the cluster grows to.</summary>
    public virtual bool AddsNodes => false;

    /// <summary>Whether each node reaches a primary and a standby through links that can go silent.</summary>
    public virtual bool NeedsServerPair => false;

    /// <summary>How late the database's answers are to arrive at the nodes.</summary>
    public virtual TimeSpan DatabaseLate => TimeSpan.Zero;

    /// <summary>How many hosts the endpoint needs for customers that don't share one.</summary>
    public virtual long CountHosts(BenchSettings settings) => 0;

    /// <summary>Configures PostgreSQL before any node starts.</summary>
    public virtual Task PrepareDatabaseAsync(PostgresServer server, CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>The history to write before any node starts, unless the platform is grown; null for none.</summary>
    public virtual HistoryShape? HistoryFor(BenchSettings settings) => null;

    /// <summary>What comes before the first round: subscriptions, warm-up.</summary>
    public abstract Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation);

    /// <summary>One round.</summary>
    public abstract Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation);
}
