using System.Globalization;
using System.Text.Json;
using Webhook.Domain.Commands;
using static Webhook.Domain.CountText;

namespace Webhook.Domain;

/// <summary>
/// Decides a subscription's status, which is its list of open problems. The dashboard, the API, the CLI and the emails show
/// this result. To filter and count, the subscription list has the same conditions in SQL, and a test compares the two.
/// </summary>
public static class StatusRules
{
    public const string Healthy = "healthy";
    public const string Paused = "paused";
    public const string Cancelled = "cancelled";

    /// <summary>No problem is known, but not everything could be checked.</summary>
    public const string Unknown = "unknown";

    /// <summary>How many events a filter must leave out, without passing one, before that is a problem.</summary>
    public const int MinLeftOut = 10;

    /// <summary>A failure is recorded only after its probe, and each of the two may need an OAuth token first.</summary>
    private const int MaxTimeoutsPerFailure = 4;

    public static readonly TimeSpan CertificateWarningPeriod = TimeSpan.FromDays(30);

    /// <summary>Longer outages are severe, even if a retry is due soon.</summary>
    private static readonly TimeSpan LongOutage = TimeSpan.FromHours(1);

    /// <summary>Returns the open problems, worst first. A cancelled subscription has none: it expects no events.</summary>
    public static IReadOnlyList<SubscriptionProblem> FindProblems(StatusFacts facts, DeliveryPolicy policy, DateTimeOffset now)
    {
        if (facts.Phase == Phase.Cancelled)
        {
            return [];
        }

        SubscriptionProblem?[] problems =
        [
            Outage(facts, now),
            FullQueue(facts),
            Rejections(facts.Rejected),
            ParkedEvents(facts),
            StoppedReplay(facts.ReplayStoppedAt),
            DeferredEvents(facts),
            Backlog(facts, policy, now),
            FilterPassesNothing(facts.Filter),
            FilterFails(facts.Filter),
            Expiry(facts.Certificates.Until(now + CertificateWarningPeriod), now),
        ];
        return [.. problems.OfType<SubscriptionProblem>()];
    }

    /// <summary>Sets the status and the problems of a view that has its rejections and stopped replays.</summary>
    public static SubscriptionView AddTo(SubscriptionView view, DeliveryPolicy policy, DateTimeOffset now)
    {
        var facts = StatusFacts.From(view);
        var problems = FindProblems(facts, policy, now);
        return view with { Status = Summarize(facts, problems), Problems = problems };
    }

    /// <summary>Sets the status and the problems of a row that has its rejections and stopped replays.</summary>
    public static SubscriptionListRow AddTo(SubscriptionListRow row, DeliveryPolicy policy, DateTimeOffset now)
    {
        var facts = StatusFacts.From(row, policy);
        var problems = FindProblems(facts, policy, now);
        return row with { Status = Summarize(facts, problems), Problems = problems };
    }

    /// <summary>The kind as the API spells it, such as <c>queue_full</c>.</summary>
    public static string NameOf(ProblemKind kind) => JsonNamingPolicy.SnakeCaseLower.ConvertName(kind.ToString());

    /// <summary>Whether delivery is failing or suspended.</summary>
    internal static bool IsInterrupted(StatusFacts facts) => facts
        is { Phase: Phase.Waiting or Phase.Suspended }
        or { Phase: Phase.Idle or Phase.Delivering, FailingSince: not null, IsEndpointWorking: false };

    /// <summary>
    /// Whether delivery is suspended, or the endpoint has been failing for as long as its retries take. Suspension alone is not
    /// enough: under steady traffic, the next event ends each suspension before a sweep sees it.
    /// </summary>
    internal static bool IsEndpointDown(StatusFacts facts, DeliveryPolicy policy, DateTimeOffset now)
    {
        if (facts.Phase == Phase.Suspended)
        {
            return true;
        }

        var hasFailingEvents = IsInterrupted(facts) && facts.Queued > 0;
        if (hasFailingEvents && facts.FailingSince is { } since)
        {
            var retryPeriod = policy.Interval * Math.Max(1, policy.Retries);
            return StoredTime.HasElapsed(since, retryPeriod, KnownFailingUntil(facts, since, policy, now));
        }

        return false;
    }

    /// <summary>Whether the next attempt awaits memory, or has been due for longer than a slow endpoint can explain.</summary>
    internal static bool IsWaitingForPlatform(
        SubscriptionView view, IEnumerable<AttemptRecord> attempts, DeliveryPolicy policy, DateTimeOffset now)
    {
        if (view.WaitingForMemory)
        {
            return true;
        }

        if (view.Phase == Phase.Suspended)
        {
            // A late retry may well be overdue, and the endpoint has used up its regular retries.
            return false;
        }

        var cutoff = now - (policy.Timeout * MaxTimeoutsPerFailure);
        return view.NextDueAt < cutoff && attempts.All(attempt => attempt.EndedAt < cutoff);
    }

    /// <summary>The time since an attempt became overdue says nothing about the endpoint, so it does not count.</summary>
    private static DateTimeOffset KnownFailingUntil(
        StatusFacts facts, DateTimeOffset since, DeliveryPolicy policy, DateTimeOffset now)
    {
        if (facts.DueAt is not { } due)
        {
            return now;
        }

        var isOverdue = since <= due && due < now;
        if (!isOverdue)
        {
            return now;
        }

        // A pause can renew the due time without an attempt, so the last attempt is a limit too.
        if (facts.LastAttemptAt + policy.Interval is { } regularRetry && since <= regularRetry && regularRetry < due)
        {
            return regularRetry;
        }

        return due;
    }

    private static string Summarize(StatusFacts facts, IReadOnlyList<SubscriptionProblem> problems) => facts switch
    {
        _ when problems is [var worst, ..] => NameOf(worst.Kind),
        { Phase: Phase.Cancelled } => Cancelled,
        { Phase: Phase.Paused } => Paused,
        { IsIncomplete: true } => Unknown,
        _ => Healthy,
    };

    private static SubscriptionProblem? Outage(StatusFacts facts, DateTimeOffset now) => facts switch
    {
        { Phase: Phase.Suspended } => new(
            ProblemKind.Suspended, DescribeOutage(facts, "Delivery is suspended", "after failures of"))
        {
            Count = facts.Queued,
            Since = facts.FailingSince,
            IsSevere = true,
        },
        _ when IsInterrupted(facts) =>
            new(ProblemKind.Failing, DescribeOutage(facts, "Delivery is failing", "for"))
            {
                Count = facts.Queued,
                Since = facts.FailingSince,
                IsSevere = facts.FailingSince < now - LongOutage,
            },
        _ => null,
    };

    private static string DescribeOutage(StatusFacts facts, string state, string link) =>
        facts.Types?.Failing is { } types ? $"{state} {link} events{UndeliveredTypes.Qualify(types)}." : $"{state}.";

    /// <summary>While the queue is draining, as in a backfill, senders retry and nothing is lost.</summary>
    private static SubscriptionProblem? FullQueue(StatusFacts facts)
    {
        if (!facts.IsFull)
        {
            return null;
        }

        var isWorking = facts.Phase is Phase.Idle or Phase.Delivering && facts.FailingSince is null;
        var hasEventsToSend = facts.Queued != facts.Deferred;
        var isDraining = isWorking && hasEventsToSend;
        var hasRejections = facts.Rejected is not null;
        return new(ProblemKind.QueueFull, "The queue is full.")
        {
            Count = facts.Queued + facts.Parked,
            IsSevere = hasRejections || !isDraining,
        };
    }

    private static SubscriptionProblem? Rejections(RejectionSummary? rejected) =>
        rejected is null ? null : new(ProblemKind.Rejected, $"{rejected.Describe()}.")
        {
            Count = rejected.Count,
            Since = rejected.FirstAt,
            IsSevere = rejected.Count > 0,
        };

    private static SubscriptionProblem? ParkedEvents(StatusFacts facts)
    {
        if (facts.Parked == 0)
        {
            return null;
        }

        var events = Count(facts.Parked, "event") + UndeliveredTypes.Qualify(facts.Types?.Parked);
        return new(ProblemKind.Parked, $"{events} could not be delivered.") { Count = facts.Parked };
    }

    private static SubscriptionProblem? StoppedReplay(DateTimeOffset? stoppedAt) =>
        stoppedAt is null
            ? null
            : new(ProblemKind.ReplayStopped, "A replay has stopped before it queued all its events.") { Since = stoppedAt };

    private static SubscriptionProblem? DeferredEvents(StatusFacts facts)
    {
        if (facts.Deferred == 0)
        {
            return null;
        }

        var events = Count(facts.Deferred, "event") + UndeliveredTypes.Qualify(facts.Types?.Deferred);
        return new(ProblemKind.Deferred, $"{events} {(facts.Deferred == 1 ? "is" : "are")} deferred after a refusal.")
        {
            Count = facts.Deferred,
        };
    }

    private static SubscriptionProblem? Backlog(StatusFacts facts, DeliveryPolicy policy, DateTimeOffset now) =>
        facts.OldestQueuedAt is { } oldest
        && BacklogRule.At(now, policy.Interval, policy.Retries).IsBehind(facts.Phase, oldest, facts.FailingSince, facts.DueAt)
            ? new(ProblemKind.Behind, $"Delivery is {TimeText.Format(now - oldest)} behind.")
            {
                Count = facts.Queued,
                Since = oldest,
            }
            : null;

    private static SubscriptionProblem? FilterPassesNothing(FilterFacts filter) =>
        filter.LeftOut < MinLeftOut
            ? null
            : new(ProblemKind.FilterPassesNothing, $"{filter.DescribeLeftOut()}.")
            {
                Count = filter.LeftOut,
                Since = filter.LeftOutSince,
            };

    private static SubscriptionProblem? FilterFails(FilterFacts filter) =>
        filter.FailingSince is not { } since
            ? null
            : new(ProblemKind.FilterFails, $"{FilterFacts.NameFilters(filter.FailingTypes)} gave an error for the latest event.")
            {
                Since = since,
            };

    private static SubscriptionProblem? Expiry(CertificateExpiries expiring, DateTimeOffset now)
    {
        if (expiring.First is not { } first)
        {
            return null;
        }

        string?[] sentences = [Describe("The client certificate", expiring.Client), Describe("A trusted CA", expiring.TrustedCa)];
        return new(ProblemKind.CertificateExpiring, string.Join(' ', sentences.OfType<string>())) { IsSevere = first <= now };

        string? Describe(string certificate, DateTimeOffset? expiry) =>
            expiry is not { } at
                ? null
                : string.Create(
                    CultureInfo.InvariantCulture,
                    $"{certificate} {(at <= now ? "expired" : "expires")} on {at.UtcDateTime:d MMMM yyyy}.");
    }
}
