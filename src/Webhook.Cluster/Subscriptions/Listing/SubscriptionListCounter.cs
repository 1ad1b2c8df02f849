using LinqToDB;
using LinqToDB.Async;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Domain.Notifications;

namespace Webhook.Cluster.Subscriptions.Listing;

/// <summary>Computes all subscription totals for metrics and the dashboard in one query.</summary>
public sealed class SubscriptionListCounter(SubscriptionListTable table, DeliveryOptions delivery, TimeProvider clock)
{
    /// <summary>A grace period, because attempts take time and the row is not updated when an attempt starts.</summary>
    private static readonly TimeSpan OverdueAfter = TimeSpan.FromMinutes(1);

    public async Task<SubscriptionTotals> CountAsync(CancellationToken cancellationToken = default)
    {
        var now = clock.GetUtcNow();
        var dueBefore = now - OverdueAfter;
        var deliveredAfter = now - delivery.Interval;
        var failingBefore = now - (delivery.Interval * delivery.Retries);
        var counts = await table.ReadAsync(
            connection => RowConditions.From(connection.GetTable<SubscriptionListRecord>(), delivery, now)
                .GroupBy(r => r.Row.Phase)
                .Select(g => new
                {
                    Phase = g.Key,
                    Subscriptions = g.Count(),
                    Undelivered = g.Sum(r => (long)r.Row.Undelivered),
                    Parked = g.Sum(r => (long)r.Row.Parked),
                    NearlyFull = g.Count(r => r.IsNearlyFull),
                    Full = g.Count(r => r.IsFull),
                    Draining = g.Count(r =>
                        (r.IsFull || r.IsNearlyFull) && r.Row.FailingSince == null
                        && (r.Row.Parked == 0 || r.Row.LastDeliveredAt > deliveredAfter)),
                    Overdue = g.Count(r => r.Row.DueAt < dueBefore),
                    LateRetries = g.Count(r => r.Row.Phase == nameof(Phase.Suspended) && r.Row.DueAt != null),
                    FailingPastRetries = g.Count(r =>
                        r.Row.FailingSince < failingBefore && r.Row.Undelivered > 0
                        && (r.Row.Phase != nameof(Phase.Idle) || r.IsEndpointFailing)),
                    Behind = g.Count(r => r.IsBehind),
                    OldestQueuedAt = g.Min(r => r.HasBacklog ? r.Row.OldestQueuedAt : null),
                })
                .ToListAsync(cancellationToken),
            cancellationToken);
        return new SubscriptionTotals(
            counts.ToDictionary(
                c => c.Phase,
                c => new PhaseCount(
                    c.Subscriptions, c.Undelivered, c.Parked, c.NearlyFull, c.Overdue, c.FailingPastRetries,
                    c.Behind, c.OldestQueuedAt?.ToUniversalTime(), c.Full, c.Draining, c.LateRetries),
                StringComparer.Ordinal),
            NearlyFullRules.EventThreshold(delivery.OutboxLimit))
        {
            CountedAt = now,
        };
    }
}

/// <summary>Totals for the subscriptions in one phase.</summary>
/// <param name="Subscriptions">The number of subscriptions.</param>
/// <param name="Undelivered">The number of queued events.</param>
/// <param name="Parked">The number of parked events.</param>
/// <param name="NearlyFull">Subscriptions that are close to their queue limit, but have not reached it.</param>
/// <param name="Overdue">Subscriptions with work that is more than a minute overdue.</param>
/// <param name="FailingPastRetries">
/// Subscriptions with queued events that have been failing for longer than the retry schedule.
/// </param>
/// <param name="Behind">Subscriptions whose endpoint is working, but whose oldest queued event is late.</param>
/// <param name="OldestQueuedAt">When the oldest event for a working endpoint was queued; null if there is none.</param>
/// <param name="Full">Subscriptions that have reached their limit of events or bytes.</param>
/// <param name="Draining">Full or nearly full subscriptions whose endpoint is working. Meaningful only for <c>Idle</c>.</param>
/// <param name="LateRetries">Suspended subscriptions for which a late retry is scheduled.</param>
public sealed record PhaseCount(
    int Subscriptions, long Undelivered, long Parked, int NearlyFull = 0, int Overdue = 0,
    int FailingPastRetries = 0, int Behind = 0, DateTimeOffset? OldestQueuedAt = null, int Full = 0, int Draining = 0,
    int LateRetries = 0);

/// <summary>Totals for all subscriptions.</summary>
/// <param name="Phases">Totals by phase name. Phases without subscriptions are omitted.</param>
/// <param name="NearlyFullAt">The number of events at which a subscription is nearly full.</param>
public sealed record SubscriptionTotals(IReadOnlyDictionary<string, PhaseCount> Phases, int NearlyFullAt)
{
    /// <summary>The subscriptions with the longest outages, longest first. Empty unless the caller fills it in.</summary>
    public IReadOnlyList<SubscriptionListRow> LongestOutages { get; init; } = [];

    /// <summary>The subscriptions that are furthest behind, furthest first. Empty unless the caller fills it in.</summary>
    public IReadOnlyList<SubscriptionListRow> FurthestBehind { get; init; } = [];

    /// <summary>The subscriptions for each of <see cref="ProblemQuery.Names"/>. Empty unless the caller fills it in.</summary>
    public IReadOnlyDictionary<string, int> Problems { get; init; } = new Dictionary<string, int>();

    /// <summary>The first subscription with unresolved rejections. Empty unless the caller fills it in.</summary>
    public IReadOnlyList<SubscriptionListRow> FirstRejected { get; init; } = [];

    /// <summary>The unresolved rejections of all subscriptions together. Null unless the caller fills it in.</summary>
    public RejectionSummary? AllRejected { get; init; }

    public DateTimeOffset CountedAt { get; init; }

    public long Subscriptions => Phases.Values.Sum(p => (long)p.Subscriptions);

    /// <summary>Queued events, excluding those of cancelled subscriptions, which are readable but not a backlog.</summary>
    public long Undelivered => SumExcluding(p => p.Undelivered, Phase.Cancelled);

    /// <summary>Parked events, excluding those of cancelled subscriptions.</summary>
    public long Parked => SumExcluding(p => p.Parked, Phase.Cancelled);

    /// <summary>Subscriptions that may soon reject events because their queue is full.</summary>
    public long NearlyFull => SumExcluding(p => p.NearlyFull, Phase.Cancelled);

    public long Full => SumExcluding(p => p.Full, Phase.Cancelled);

    /// <summary>Subscriptions whose next attempt is overdue. A row that is written after the due time is <c>Idle</c>.</summary>
    public int Overdue => For(Phase.Waiting).Overdue + For(Phase.Idle).Overdue;

    /// <summary>Subscriptions that are failing or suspended. 0 unless the caller fills in <see cref="Problems"/>.</summary>
    public int Outages => CountWith(ProblemKind.Suspended) + CountWith(ProblemKind.Failing);

    /// <summary>Subscriptions that have been failing for longer than the retry schedule.</summary>
    public long FailingPastRetries => SumExcluding(p => p.FailingPastRetries, Phase.Paused, Phase.Cancelled);

    /// <summary>Subscriptions that are behind according to <see cref="BacklogRule"/>.</summary>
    public long Behind => For(Phase.Idle).Behind + For(Phase.Waiting).Behind;

    /// <summary>The age of the oldest queued event, excluding subscriptions that are failing, paused or cancelled.</summary>
    public TimeSpan BacklogAge =>
        new[] { CountedAt, For(Phase.Idle).OldestQueuedAt, For(Phase.Waiting).OldestQueuedAt }.Max(at => CountedAt - at)!.Value;

    public int CountWith(ProblemKind kind) => Problems.GetValueOrDefault(StatusRules.NameOf(kind));

    public PhaseCount For(Phase phase) => Phases.GetValueOrDefault(phase.ToString()) ?? new PhaseCount(0, 0, 0);

    private long SumExcluding(Func<PhaseCount, long> count, params Phase[] phases) =>
        Phases.Where(p => !phases.Any(phase => p.Key == phase.ToString())).Sum(p => count(p.Value));
}
