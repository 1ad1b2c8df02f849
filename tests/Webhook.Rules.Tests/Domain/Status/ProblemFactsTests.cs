using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

/// <summary>Each problem's count, time and severity.</summary>
public sealed class ProblemFactsTests
{
    private static readonly DateTimeOffset Now = TestSubscription.Epoch;
    private static readonly DeliveryPolicy Policy = TestSubscription.Standard;
    private static readonly StatusFacts Healthy = new(Phase.Idle, null, 0, 0);

    [Theory]
    [InlineData(false, StatusRules.Healthy)]
    [InlineData(true, StatusRules.Unknown)]
    public void Unreadable_rejections_are_not_healthy(bool isUnchecked, string status) => Assert.Equal(
        status, StatusRules.AddTo(TestSubscription.Active().View with { RejectionsUnchecked = isUnchecked }, Policy, Now).Status);

    [Theory]
    [InlineData(60, false)]
    [InlineData(61, true)]
    public void An_outage_is_severe_after_an_hour(int minutes, bool isSevere) =>
        Assert.Equal(isSevere, Worst(new StatusFacts(Phase.Waiting, Now.AddMinutes(-minutes), 1, 0)).IsSevere);

    [Theory]
    [InlineData(Phase.Delivering, 0, false)]
    [InlineData(Phase.Idle, 0, false)]
    [InlineData(Phase.Idle, 7, true)]
    [InlineData(Phase.Paused, 0, true)]
    public void A_full_queue_is_severe_unless_it_is_draining(Phase phase, int deferred, bool isSevere)
    {
        var problem = Worst(new StatusFacts(phase, null, Queued: 7, Parked: 3) { IsFull = true, Deferred = deferred });
        Assert.Equal((ProblemKind.QueueFull, 10, isSevere), (problem.Kind, problem.Count, problem.IsSevere));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public void Rejections_are_severe_if_any_is_certain(int count, bool isSevere) =>
        Assert.Equal(isSevere, Worst(Healthy with { Rejected = new(count, true, Now, RejectReason.Invalid, "") }).IsSevere);

    [Theory]
    [InlineData(1, "1 event is")]
    [InlineData(2, "2 events are")]
    public void A_message_counts_its_events(int count, string start) =>
        Assert.StartsWith(start, Worst(Healthy with { Deferred = count }).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData(0, 9, 9, true)]
    [InlineData(9, 0, 9, true)]
    [InlineData(9, 9, 0, true)]
    [InlineData(9, 9, 9, false)]
    public void The_first_certificate_to_expire_counts(int clientDays, int firstCaDays, int secondCaDays, bool hasExpired)
    {
        var expiries = CertificateExpiries.From(Expiring(clientDays), [Expiring(firstCaDays), Expiring(secondCaDays)]);
        var problem = Worst(Listed(0, 0, expiries));
        Assert.Equal((hasExpired, hasExpired), (problem.IsSevere, problem.Message.Contains("expired", StringComparison.Ordinal)));

        static CertificateView Expiring(int days) => new("", "", Now.AddDays(days), "");
    }

    [Theory]
    [InlineData(9_998, DeliveryPolicy.MaxBytes - Limits.PayloadBytes, false)]
    [InlineData(9_999, 0, true)]
    [InlineData(0, DeliveryPolicy.MaxBytes - Limits.PayloadBytes + 1, true)]
    public void A_listed_queue_is_full_if_the_largest_event_would_not_fit(int parked, long bytes, bool isFull) =>
        Assert.Equal(isFull, Listed(parked, bytes, default).IsFull);

    [Fact]
    public void Filter_results_start_with_the_first_event_that_a_filter_saw()
    {
        var subscription = TestSubscription.Active(policy: Policy with { EvaluateFilter = (_, _) => FilterOutcome.LeftOut });
        subscription.Accept("unfiltered");
        Assert.Null(subscription.View.FilterResults);

        var change = new SettingsChange(default, default, default, default) { Filter = new(true, "`false`") };
        subscription.Do(new PutSubscription(TestSubscription.Id, change, null));
        subscription.Accept("a");
        subscription.Minutes(1);
        subscription.Accept("b");
        Assert.Equal(new FilterResults { LeftOut = 2, LeftOutSince = Now }, subscription.View.FilterResults);
    }

    private static SubscriptionProblem Worst(StatusFacts facts) => StatusRules.FindProblems(facts, Policy, Now)[0];

    private static StatusFacts Listed(int parked, long bytes, CertificateExpiries expiries) => StatusFacts.From(
        new SubscriptionListRow("a", "", "Idle", 1, parked, null, 1, 1) { Facts = new(true, 0, bytes, default, expiries) },
        Policy);
}
