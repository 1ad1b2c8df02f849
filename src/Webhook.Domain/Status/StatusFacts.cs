using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>Everything that decides a subscription's status, whether it comes from the actor or from the list.</summary>
public sealed record StatusFacts(Phase Phase, DateTimeOffset? FailingSince, int Queued, int Parked)
{
    /// <summary>Whether the endpoint has responded normally since its last failure, even if only with a refusal.</summary>
    public bool IsEndpointWorking { get; init; }

    public DateTimeOffset? OldestQueuedAt { get; init; }

    public DateTimeOffset? DueAt { get; init; }

    /// <summary>When the last attempt ended; null if that is unknown, as in the list.</summary>
    public DateTimeOffset? LastAttemptAt { get; init; }

    public DateTimeOffset? CustomerPausedAt { get; init; }

    public int Deferred { get; init; }

    public bool IsFull { get; init; }

    public RejectionSummary? Rejected { get; init; }

    /// <summary>When the earliest unfinished time range replay stopped or was interrupted; null if there is none.</summary>
    public DateTimeOffset? ReplayStoppedAt { get; init; }

    /// <summary>Null if there are no types to name, and in the list.</summary>
    public UndeliveredTypes? Types { get; init; }

    public FilterFacts Filter { get; init; }

    public CertificateExpiries Certificates { get; init; }

    /// <summary>Whether some facts could not be read, so that problems may be missing.</summary>
    public bool IsIncomplete { get; init; }

    public static StatusFacts From(SubscriptionView view) => new(view.Phase, view.FailingSince, view.Undelivered, view.Parked)
    {
        IsEndpointWorking = view.Retry?.LastError is null,
        OldestQueuedAt = view.OldestQueuedAt,
        DueAt = view.NextDueAt,
        CustomerPausedAt = view.CustomerPausedAt,
        Deferred = view.Deferred,
        IsFull = view.Full,
        Rejected = view.Rejected,
        ReplayStoppedAt = view.ReplayStoppedAt,
        Types = view.UndeliveredTypes,
        Filter = FilterFacts.From(view.FilterResults, view.Selection),
        Certificates = CertificateExpiries.From(view.ClientCertificate, view.TrustedCa),
        IsIncomplete = view.RejectionsUnchecked,
    };

    public static StatusFacts From(SubscriptionView view, IEnumerable<AttemptRecord> attempts) =>
        From(view) with { LastAttemptAt = attempts.Max(attempt => (DateTimeOffset?)attempt.EndedAt) };

    public static StatusFacts From(SubscriptionListRow row, DeliveryPolicy policy) =>
        new(Enum.TryParse<Phase>(row.Phase, out var phase) ? phase : Phase.Idle, row.FailingSince, row.Undelivered, row.Parked)
        {
            IsEndpointWorking = row.Facts?.IsEndpointWorking ?? false,
            OldestQueuedAt = row.OldestQueuedAt,
            DueAt = row.DueAt,
            CustomerPausedAt = row.CustomerPausedAt,
            Deferred = row.Facts?.Deferred ?? 0,
            IsFull = AcceptanceRules.IsFull(
                policy, row.Undelivered + row.Parked, (row.Facts?.HeldBytes ?? 0) + Limits.PayloadBytes),
            Rejected = row.Rejected,
            ReplayStoppedAt = row.ReplayStoppedAt,
            Filter = row.Facts?.Filter ?? default,
            Certificates = row.Facts?.Certificates ?? default,
            IsIncomplete = row.Facts is null or { LacksTypes: true },
        };
}

/// <summary>The facts in a list row that version 0.8.0 does not write.</summary>
/// <param name="IsEndpointWorking">See <see cref="StatusFacts.IsEndpointWorking"/>.</param>
/// <param name="Deferred">The number of deferred events.</param>
/// <param name="HeldBytes">The size of the queued and parked payloads.</param>
/// <param name="Filter">The current filter's results.</param>
/// <param name="Certificates">When the certificates expire.</param>
public sealed record ListedFacts(
    bool IsEndpointWorking, int Deferred, long HeldBytes, FilterFacts Filter, CertificateExpiries Certificates)
{
    // old data: 0.22
    /// <summary>Whether an older version wrote the row, which judged the filter for all event types together.</summary>
    public bool LacksTypes { get; init; }
}

/// <summary>The part of <see cref="FilterResults"/> that can be a problem, for all selected types together.</summary>
public readonly record struct FilterFacts(long LeftOut, DateTimeOffset? LeftOutSince, DateTimeOffset? FailingSince)
{
    /// <summary>The types whose filters have left out those events; null if lessons are the only type.</summary>
    public EventTypeList? LeftOutTypes { get; init; }

    /// <summary>The types whose filters are failing; null if there are none, or if lessons are the only type.</summary>
    public EventTypeList? FailingTypes { get; init; }

    internal static FilterFacts From(FilterResults? results, TypeSelection selection)
    {
        if (results is null)
        {
            return default;
        }

        if (!selection.SelectsOthers)
        {
            return new FilterFacts(results.LeftOut, results.LeftOutSince, results.FailingSince);
        }

        // Each filter must reach the threshold by itself.
        var leavingOut = results.PassingNothing(selection).ToList();
        if (leavingOut.Count == 0)
        {
            var counting = results.ByType(selection).Where(item => item.Results.LeftOut > 0);
            leavingOut.AddRange(counting.OrderByDescending(item => item.Results.LeftOut).Take(1));
        }

        var failing = results.ByType(selection).Where(item => item.Results.FailingSince is not null).ToList();
        return new FilterFacts(
            leavingOut.Sum(item => item.Results.LeftOut), leavingOut.Min(item => item.Results.LeftOutSince),
            failing.Min(item => item.Results.FailingSince))
        {
            LeftOutTypes = leavingOut.Count == 0 ? null : [.. leavingOut.Select(item => item.Type)],
            FailingTypes = failing.Count == 0 ? null : [.. failing.Select(item => item.Type)],
        };
    }

    /// <summary>The subject of a sentence about the filters of these types, such as "The filter for course.completed".</summary>
    internal static string NameFilters(EventTypeList? types) => types switch
    {
        null => "The filter",
        [var type] => $"The filter for {type}",
        _ => $"The filters for {EventTypeList.Describe(types)}",
    };

    /// <summary>Says how many events were left out, without a full stop.</summary>
    internal string DescribeLeftOut() => $"{NameFilters(LeftOutTypes)} {(LeftOutTypes?.Count > 1 ? "have" : "has")} left out "
        + $"{CountText.Count(LeftOut, "event")} and passed none";
}

/// <summary>When the client certificate expires, and when the first of the trusted CAs does.</summary>
public readonly record struct CertificateExpiries(DateTimeOffset? Client, DateTimeOffset? TrustedCa)
{
    public DateTimeOffset? First => Client is null || TrustedCa < Client ? TrustedCa : Client;

    public static CertificateExpiries From(CertificateView? client, IReadOnlyList<CertificateView>? trusted) =>
        new(client?.ExpiresAt, trusted?.Min(authority => (DateTimeOffset?)authority.ExpiresAt));

    /// <summary>Leaves out the certificates that are still valid after <paramref name="time"/>.</summary>
    public CertificateExpiries Until(DateTimeOffset time) =>
        new(Client <= time ? Client : null, TrustedCa <= time ? TrustedCa : null);
}
