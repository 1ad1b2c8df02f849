using LinqToDB;
using LinqToDB.Async;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Cluster.Subscriptions.Listing;

/// <summary>Counts the list of subscriptions, in one statement for all that metrics and pages show.</summary>
/// <param name="table">The table.</param>
/// <param name="delivery">Says how many events one may hold, and how long all retries take.</param>
/// <param name="clock">Gives the time.</param>
public sealed class SubscriptionListCounter(SubscriptionListTable table, DeliveryOptions delivery, TimeProvider clock)
{
    /// <summary>From which part of what it may hold a subscription counts as nearly full.</summary>
    private const double NearlyFull = 0.9;

    /// <summary>An attempt may take a while, and the row is not written when it begins.</summary>
    private static readonly TimeSpan OverdueAfter = TimeSpan.FromMinutes(1);

    /// <summary>Counts now.</summary>
    /// <exception cref="System.Data.Common.DbException">The database does not answer.</exception>
    public async Task<SubscriptionTotals> CountAsync(CancellationToken cancellationToken = default)
    {
        var nearlyFullFrom = (int)(delivery.OutboxLimit * NearlyFull);
        var now = clock.GetUtcNow();
        var dueBefore = now - OverdueAfter;
        var failingBefore = now - (delivery.Interval * delivery.Retries);
        var counts = await table.ReadAsync(
            connection => connection.GetTable<SubscriptionListRecord>().GroupBy(r => r.Phase)
                .Select(g => new
                {
                    Phase = g.Key,
                    Subscriptions = g.Count(),
                    Undelivered = g.Sum(r => (long)r.Undelivered),
                    Parked = g.Sum(r => (long)r.Parked),
                    NearlyFull = g.Count(r => r.Undelivered + r.Parked >= nearlyFullFrom),
                    Overdue = g.Count(r => r.DueAt < dueBefore),
                    Failing = g.Count(r => r.FailingSince != null),
                    FailingLong = g.Count(r => r.FailingSince < failingBefore && r.Undelivered > 0),
                })
                .ToListAsync(cancellationToken),
            cancellationToken);
        return new SubscriptionTotals(
            counts.ToDictionary(
                c => c.Phase,
                c => new PhaseCount(c.Subscriptions, c.Undelivered, c.Parked, c.NearlyFull, c.Overdue, c.Failing, c.FailingLong),
                StringComparer.Ordinal),
            nearlyFullFrom);
    }
}

/// <summary>What the rows of one phase come to.</summary>
/// <param name="Subscriptions">How many there are.</param>
/// <param name="Undelivered">Their undelivered events.</param>
/// <param name="Parked">Their parked events.</param>
/// <param name="NearlyFull">Those that hold nearly as many events as they may.</param>
/// <param name="Overdue">Those for which something was due a minute ago.</param>
/// <param name="Failing">Those that have delivered nothing since an attempt failed.</param>
/// <param name="FailingLong">Those that have queued events and have been failing for longer than all retries take.</param>
public sealed record PhaseCount(
    int Subscriptions, long Undelivered, long Parked, int NearlyFull = 0, int Overdue = 0, int Failing = 0, int FailingLong = 0);

/// <summary>What the list of subscriptions comes to.</summary>
/// <param name="Phases">By the name of the phase; one without subscriptions is left out.</param>
/// <param name="NearlyFullFrom">How many events a subscription holds that is nearly full.</param>
public sealed record SubscriptionTotals(IReadOnlyDictionary<string, PhaseCount> Phases, int NearlyFullFrom)
{
    /// <summary>Some of those that fail, the longest first, where they are asked for.</summary>
    public IReadOnlyList<SubscriptionListRow> FailingLongest { get; init; } = [];

    /// <summary>All subscriptions.</summary>
    public long Subscriptions => Phases.Values.Sum(p => (long)p.Subscriptions);

    /// <summary>Undelivered events. What a cancelled subscription holds stays readable, and is nobody's backlog.</summary>
    public long Undelivered => SumWithout(p => p.Undelivered, Phase.Cancelled);

    /// <summary>Parked events, but for those of cancelled subscriptions.</summary>
    public long Parked => SumWithout(p => p.Parked, Phase.Cancelled);

    /// <summary>Subscriptions that may soon turn events away.</summary>
    public long NearlyFull => SumWithout(p => p.NearlyFull, Phase.Cancelled);

    /// <summary>Subscriptions whose retry should have been made.</summary>
    public int Overdue => Of(Phase.Waiting).Overdue;

    /// <summary>Subscriptions that have delivered nothing since an attempt failed, and would if they could.</summary>
    public long Failing => SumWithout(p => p.Failing, Phase.Paused, Phase.Cancelled);

    /// <summary>Those of them that have delivered nothing for as long as all retries take.</summary>
    public long FailingLong => SumWithout(p => p.FailingLong, Phase.Paused, Phase.Cancelled);

    /// <summary>What the subscriptions of a phase come to.</summary>
    public PhaseCount Of(Phase phase) => Phases.GetValueOrDefault(phase.ToString()) ?? new PhaseCount(0, 0, 0);

    private long SumWithout(Func<PhaseCount, long> count, params Phase[] phases) =>
        Phases.Where(p => !phases.Any(phase => p.Key == phase.ToString())).Sum(p => count(p.Value));
}
