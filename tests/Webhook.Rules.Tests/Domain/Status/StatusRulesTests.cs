using CsCheck;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

public sealed class StatusRulesTests
{
    private static readonly DateTimeOffset Now = TestSubscription.Epoch;
    private static readonly StatusFacts Healthy = new(Phase.Idle, null, 0, 0);

    /// <summary>The filter leaves out the ids that start with its text, and fails for those that start with "error".</summary>
    private static readonly DeliveryPolicy Policy = TestSubscription.Standard with
    {
        EvaluateFilter = (filter, e) => e.EventId switch
        {
            var id when id.StartsWith(filter, StringComparison.Ordinal) => FilterOutcome.LeftOut,
            var id when id.StartsWith("error", StringComparison.Ordinal) => FilterOutcome.Failed,
            "unscored" => FilterOutcome.Undecided,
            _ => FilterOutcome.Passed,
        },
    };

    private static readonly Gen<DateTimeOffset?> Times = OneOf<DateTimeOffset?>(null, null, Now.AddSeconds(-1), Now.AddHours(-2), Now.AddDays(40));
    private static readonly Gen<int> Counts = OneOf(0, 0, 1, 12);

    private static readonly Gen<StatusFacts> Facts = Gen.Select(
        OneOf(Phase.Idle, Phase.Delivering, Phase.Waiting, Phase.Suspended, Phase.Paused), Times.Array[4], Counts.Array[5], Gen.Bool.Array[2],
        (phase, times, counts, flags) => new StatusFacts(phase, times[0], counts[0] + counts[1], counts[2])
        {
            Deferred = counts[1],
            OldestQueuedAt = times[1],
            Rejected = counts[3] == 0 ? null : new RejectionSummary(counts[3], false, Now, RejectReason.Invalid, "The field Ann Lee is unknown."),
            Filter = new(counts[4], Now, times[2]),
            Certificates = new(times[3], null),
            IsFull = flags[0],
            IsIncomplete = flags[1],
        });

    [Fact]
    public void Parked_deferred_and_unresolved_events_are_listed_whatever_else_is_wrong() => Facts.Seeded().Sample(
        facts =>
        {
            var problems = StatusRules.FindProblems(facts, Policy, Now);
            Assert.Equal(
                [facts.Parked, facts.Deferred, facts.Rejected?.Count ?? 0],
                new[] { ProblemKind.Parked, ProblemKind.Deferred, ProblemKind.Rejected }
                    .Select(kind => problems.SingleOrDefault(p => p.Kind == kind)?.Count ?? 0));
            Assert.Equal(problems.Select(p => p.Kind).Order().Distinct(), problems.Select(p => p.Kind));
            Assert.DoesNotContain(problems, p => p.Message.Contains("Ann Lee", StringComparison.Ordinal));
        },
        iter: 2_000);

    [Theory]
    [InlineData("Idle", true, StatusRules.Healthy)]
    [InlineData("Idle", false, StatusRules.Unknown)]
    [InlineData("Paused", true, StatusRules.Paused)]
    [InlineData("Cancelled", false, StatusRules.Cancelled)]
    [InlineData("Suspended", false, "suspended")]
    public void Only_an_active_subscription_that_was_checked_is_healthy(string phase, bool hasFacts, string status)
    {
        var row = new SubscriptionListRow("a", "example.com", phase, 0, 0, null, 1, 1) { Facts = hasFacts ? new(true, 0, 0, default, default) : null };
        Assert.Equal(status, StatusRules.AddTo(row, Policy, Now).Status);
    }

    [Theory]
    [InlineData(31, null)]
    [InlineData(29, false)]
    [InlineData(-1, true)]
    public void A_certificate_is_a_problem_30_days_before_it_expires(int days, bool? isSevere) => Assert.All(
        new CertificateExpiries[] { new(Now.AddDays(days), Now.AddYears(1)), new(null, Now.AddDays(days)) },
        expiries => Assert.Equal(isSevere, StatusRules.FindProblems(Healthy with { Certificates = expiries }, Policy, Now).SingleOrDefault()?.IsSevere));

    [Fact]
    public void A_filter_that_leaves_out_ten_events_and_passes_none_is_a_problem_despite_earlier_deliveries()
    {
        var subscription = WithFilter(null);
        subscription.Accept("in-1");
        SetFilter(subscription, "out");
        LeaveOut(subscription, 1, 9);
        Assert.Empty(ProblemsOf(subscription));
        subscription.TakeSnapshot();
        LeaveOut(subscription, 10, 1);
        Assert.Single(ProblemsOf(subscription));
        LeaveOut(subscription, 11, 2);
        subscription.Restart();
        Assert.Equal(
            (ProblemKind.FilterPassesNothing, 12, Now),
            ProblemsOf(subscription).Select(p => (p.Kind, p.Count, p.Since)).Single());

        subscription.Accept("in-2");
        LeaveOut(subscription, 20, 10);
        Assert.Empty(ProblemsOf(subscription));
    }

    [Fact]
    public void One_refused_event_is_deferred_without_making_the_endpoint_look_failing()
    {
        var subscription = WithFilter(null);
        subscription.Accept("in-1");
        subscription.Endpoint = _ => End.Refused;
        subscription.Accept("in-2");
        subscription.Seconds(10);
        Assert.Equal(ProblemKind.Deferred, Assert.Single(ProblemsOf(subscription)).Kind);
        subscription.Drop("in-2");
        Assert.Empty(ProblemsOf(subscription));
    }

    [Fact]
    public void Only_another_filter_starts_the_count_again()
    {
        var subscription = WithFilter("out");
        LeaveOut(subscription, 1, 10);
        subscription.Put(url: "https://example.com/other");
        Assert.Single(ProblemsOf(subscription));
        SetFilter(subscription, "out-");
        Assert.Empty(ProblemsOf(subscription));
        Assert.Equal(subscription.Now, subscription.Durable.FilterResults!.ChangedAt);
    }

    [Theory]
    [InlineData("out-", false)]
    [InlineData("out-", true)]
    [InlineData("", false)]
    [InlineData("", true)]
    public void The_replay_deadline_carries_over_until_an_event_passes(string secondFilter, bool hasPassed)
    {
        var subscription = WithFilter("out");
        LeaveOut(subscription, 1, 1);
        subscription.Seconds(60);
        SetFilter(subscription, secondFilter);
        subscription.AcceptAll(hasPassed ? ["in-1"] : []);
        subscription.Seconds(60);
        SetFilter(subscription, "ou");
        LeaveOut(subscription, 2, 10);
        Assert.Equal(hasPassed ? subscription.Now : Now, subscription.Durable.FilterResults!.NothingPassedSince);
    }

    [Fact]
    public void A_filter_error_does_not_count_as_a_passed_event()
    {
        var subscription = WithFilter("out");
        subscription.Accept("error-1");
        LeaveOut(subscription, 1, 10);
        Assert.Equal(ProblemKind.FilterPassesNothing, Assert.Single(ProblemsOf(subscription)).Kind);
    }

    [Fact]
    public void A_filter_error_is_a_problem_until_the_filter_works_for_an_event()
    {
        var subscription = WithFilter("out");
        subscription.Accept("error-1");
        Assert.Equal(ProblemKind.FilterFails, Assert.Single(ProblemsOf(subscription)).Kind);
        Assert.Equal(1, subscription.Durable.Delivered);
        subscription.Accept("out-1");
        Assert.Empty(ProblemsOf(subscription));
    }

    [Theory]
    [InlineData("in", true)]
    [InlineData("out-1", false)]
    [InlineData("error", false)]
    [InlineData("unscored", false)]
    public void A_replayed_event_is_a_pass_only_if_the_current_filter_gives_true(string eventId, bool isPass)
    {
        var delivered = WithFilter("out");
        LeaveOut(delivered, 1, 10);
        delivered.ReplayDelivered(eventId);

        var parked = WithFilter(null);
        parked.Endpoint = attempt => attempt.EventId == "good" ? End.Ok : End.Refused;
        parked.AcceptAll(["out-0", eventId, "good"]);
        parked.Seconds(3_600);
        Assert.Equal(2, parked.Durable.Held.Parked.Count);
        parked.Endpoint = _ => End.Ok;
        SetFilter(parked, "out");
        LeaveOut(parked, 2, 10);
        parked.Replay();

        Assert.All([delivered, parked], subscription =>
        {
            Assert.Equal(isPass ? [] : [ProblemKind.FilterPassesNothing], ProblemsOf(subscription).Select(p => p.Kind));
            Assert.Equal(isPass ? 0 : 10, subscription.Durable.FilterResults!.LeftOut);
            Assert.Equal(isPass, subscription.Durable.FilterResults.LeftOutSince is null);
        });
    }

    [Fact]
    public void A_corrected_filter_that_has_passed_a_replayed_event_may_leave_out_later_events()
    {
        var subscription = WithFilter("in");
        subscription.Accept("in-1");
        SetFilter(subscription, "out");
        subscription.ReplayDelivered("in-1");
        LeaveOut(subscription, 1, 10);
        Assert.Equal(
            new FilterResults { HasPassed = true, ChangedAt = Now, MissedSince = Now }, subscription.Durable.FilterResults);
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData("out", true)]
    public void A_replay_before_any_new_event_counts_only_if_there_is_a_filter(string? filter, bool? hasPassed)
    {
        var subscription = WithFilter(filter);
        subscription.ReplayDelivered("in");
        Assert.Equal(hasPassed, subscription.Durable.FilterResults?.HasPassed);
    }

    [Fact]
    public void Filtered_events_do_not_write_a_list_row_each()
    {
        var subscription = WithFilter("out");
        var rows = subscription.ListRows.Count;
        LeaveOut(subscription, 1, 100);
        subscription.Seconds(10);
        Assert.InRange(subscription.ListRows.Count - rows, 1, 3);
        Assert.Equal(100, subscription.ListRows[^1].Facts!.Filter.LeftOut);
    }

    private static Gen<T> OneOf<T>(params T[] values) => Gen.Int[0, values.Length - 1].Select(i => values[i]);

    private static TestSubscription WithFilter(string? filter)
    {
        var subscription = TestSubscription.Active(policy: Policy);
        subscription.Endpoint = _ => End.Ok;
        SetFilter(subscription, filter);
        return subscription;
    }

    private static void SetFilter(TestSubscription subscription, string? filter) =>
        subscription.Do(new PutSubscription(TestSubscription.Id, SettingsChange.None with { Filter = filter }, null));

    private static void LeaveOut(TestSubscription subscription, int first, int count) =>
        subscription.AcceptAll([.. Enumerable.Range(first, count).Select(i => $"out-{i}")]);

    /// <summary>Returns the view's problems, after checking that the list has the same once it has caught up.</summary>
    private static IReadOnlyList<SubscriptionProblem> ProblemsOf(TestSubscription subscription)
    {
        var now = subscription.Now;
        subscription.HandOff();
        subscription.Restart();
        var view = (SubscriptionView)subscription.Do(new GetSubscription(TestSubscription.Id))!;
        var problems = StatusRules.AddTo(view, Policy, now).Problems!;
        Assert.Equal(problems, StatusRules.AddTo(subscription.ListRows[^1], Policy, now).Problems);
        return problems;
    }
}
