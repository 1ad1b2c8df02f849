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

    public int Deferred { get; init; }

    public bool IsFull { get; init; }

    public RejectionSummary? Rejected { get; init; }

    public FilterFacts Filter { get; init; }

    public CertificateExpiries Certificates { get; init; }

    /// <summary>Whether some facts could not be read, so that problems may be missing.</summary>
    public bool IsIncomplete { get; init; }

    public static StatusFacts From(SubscriptionView view) => new(view.Phase, view.FailingSince, view.Undelivered, view.Parked)
    {
        IsEndpointWorking = view.Retry?.LastError is null,
        OldestQueuedAt = view.OldestQueuedAt,
        DueAt = view.NextDueAt,
        Deferred = view.Deferred,
        IsFull = view.Full,
        Rejected = view.Rejected,
        Filter = FilterFacts.From(view.FilterResults),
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
            Deferred = row.Facts?.Deferred ?? 0,
            IsFull = AcceptanceRules.IsFull(
                policy, row.Undelivered + row.Parked, (row.Facts?.HeldBytes ?? 0) + Limits.PayloadBytes),
            Rejected = row.Rejected,
            Filter = row.Facts?.Filter ?? default,
            Certificates = row.Facts?.Certificates ?? default,
            IsIncomplete = row.Facts is null,
        };
}

/// <summary>The facts in a list row that version 0.8.0 does not write.</summary>
/// <param name="IsEndpointWorking">See <see cref="StatusFacts.IsEndpointWorking"/>.</param>
/// <param name="Deferred">The number of deferred events.</param>
/// <param name="HeldBytes">The size of the queued and parked payloads.</param>
/// <param name="Filter">The current filter's results.</param>
/// <param name="Certificates">When the certificates expire.</param>
public sealed record ListedFacts(
    bool IsEndpointWorking, int Deferred, long HeldBytes, FilterFacts Filter, CertificateExpiries Certificates);

/// <summary>The part of <see cref="FilterResults"/> that can be a problem.</summary>
public readonly record struct FilterFacts(long LeftOut, DateTimeOffset? LeftOutSince, DateTimeOffset? FailingSince)
{
    public static FilterFacts From(FilterResults? results) =>
        results is null ? default : new(results.LeftOut, results.LeftOutSince, results.FailingSince);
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
