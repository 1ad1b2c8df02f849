using Webhook.Bench.Processes;
using Webhook.Bench.Running;

namespace Webhook.Bench.Commands;

/// <summary>Where events are kept.</summary>
internal enum DatabaseKind
{
    /// <summary>A throw-away PostgreSQL server with its default settings, synced to disk.</summary>
    PostgreSql,

    /// <summary>A SQLite file, synced to disk at each commit.</summary>
    Sqlite,

    /// <summary>A throw-away MariaDB server; only for <c>failover</c>, and for a grown platform.</summary>
    MariaDb,
}

/// <summary>What a run is told.</summary>
/// <param name="Scenario">Its name.</param>
/// <param name="Database">Where events are kept.</param>
/// <param name="Nodes">How many nodes.</param>
/// <param name="Rounds">How many rounds; medians are printed.</param>
/// <param name="Events">Events of a round; null for the scenario's own number.</param>
/// <param name="Subscriptions">How many; null for the scenario's own number.</param>
/// <param name="InFlight">How many events may wait for their receipt, where as many are sent as receipts allow; null for the scenario's own number.</param>
/// <param name="Output">A file for the figures of all rounds; null for none.</param>
/// <param name="Settings">Further settings of the nodes.</param>
/// <param name="ReferenceSeconds">How long plain POSTs are made for each measurement of the reference.</param>
internal sealed record BenchSettings(
    string Scenario, DatabaseKind Database, int Nodes, int Rounds, long? Events, long? Subscriptions, int? InFlight,
    string? Output, IReadOnlyList<string> Settings,
    double ReferenceSeconds = 3)
{
    public const double DefaultSeconds = 20;

    public static readonly int[] DefaultRates = [50, 500, 2_000];

    public static readonly Transport[] DefaultTransports = [Transport.Remoting, Transport.HttpSingle];

    /// <summary>One kind of customer, or several to compare with the first.</summary>
    public IReadOnlyList<CustomerKind> Customers { get; init; } = [CustomerKind.Typical];

    /// <summary>Whether the cluster gets a <see cref="ProductionSetup"/>.</summary>
    public bool Production { get; init; }

    /// <summary>Whether failing endpoints return an HTML page instead of an empty body.</summary>
    public bool ErrorPage { get; init; }

    /// <summary>The rates of the <c>steady</c> scenario, in events a second.</summary>
    public IReadOnlyList<int> Rates { get; init; } = DefaultRates;

    public IReadOnlyList<Transport> Transports { get; init; } = DefaultTransports;

    /// <summary>How long the <c>steady</c> scenario measures each rate with each transport.</summary>
    public double Seconds { get; init; } = DefaultSeconds;

    /// <summary>The nodes' heap limit in MiB; null for none.</summary>
    public int? Heap { get; init; }

    /// <summary>How long a sustained load lasts; null for ordinary rounds.</summary>
    public int? Minutes { get; init; }

    /// <summary>The faults of the <c>failover</c> scenario; empty for all.</summary>
    public IReadOnlyList<string> Faults { get; init; } = [];

    /// <summary>How many further subscriptions are waiting for a retry during each fault.</summary>
    public long? Waiting { get; init; }

    /// <summary>The number of events with payloads that the database gets first; null for an empty database.</summary>
    public long? Grown { get; init; }

    /// <summary>The program that nodes and relays run; null for this build.</summary>
    public string? Program { get; init; }
}
