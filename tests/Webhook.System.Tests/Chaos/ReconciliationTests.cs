using Webhook.Chaos.Faults;
using Webhook.Chaos.Report;

namespace Webhook.Tests.Chaos;

[Trait("Category", "Gate")]
public sealed class ReconciliationTests
{
    private const string Healthy = "healthy-0";
    private const string Wide = "wide-0";
    private const string Refusing = "refusing-0";
    private const string Failing = "failing-0";

    [Fact]
    public void Accepted_and_delivered_events_pass()
    {
        var run = new EvidenceBuilder().Receipt(Healthy, 0).Receipt(Healthy, 1, "Duplicate").Arrives(1, Healthy, 0).Arrives(2, Healthy, 1);
        Assert.Empty(run.Failures());
        Assert.Equal((2, 2, 2), (run.Findings.Committed, run.Findings.Accepted, run.Findings.Delivered));
    }

    [Fact]
    public void Accepted_and_neither_delivered_nor_held_is_lost()
    {
        var run = new EvidenceBuilder().Receipt(Healthy, 0).Receipt(Healthy, 1).Arrives(1, Healthy, 0).Arrives(2, Healthy, 1, status: 500);
        Assert.Equal([new EventKey(Healthy, "event-1")], run.Findings.Lost);
        Assert.Contains(run.Failures(), b => b.Contains("Lost events (1): healthy-0/event-1", StringComparison.Ordinal));
    }

    [Fact]
    public void A_committed_event_that_the_outbox_never_sent_is_lost() => Assert.Single(new EvidenceBuilder().Commit(Healthy, 0).Findings.Lost);

    [Theory]
    [InlineData(0, 1)]
    [InlineData(500, 0)]
    public void A_long_run_fails_unless_retention_deleted_records(long deleted, int failures) => Assert.Equal(
        failures, new EvidenceBuilder { DeletedRecords = deleted }.Receipt(Healthy, 0).Arrives(1, Healthy, 0).Failures(new() { NeedsRetention = true }).Count);

    [Fact]
    public void Still_queued_is_stranded_and_not_lost()
    {
        var run = new EvidenceBuilder().Receipt(Healthy, 0).Holds(Healthy, 0, parked: false);
        Assert.Empty(run.Findings.Lost);
        Assert.Equal([new EventKey(Healthy, "event-0")], run.Findings.Stranded);
        Assert.Contains(run.Failures(), b => b.Contains("Stranded events (1): healthy-0/event-0", StringComparison.Ordinal));
    }

    [Fact]
    public void A_parked_event_is_lost_unless_it_used_up_its_retries()
    {
        Assert.Empty(Refused(times: 4).Failures());
        Assert.Single(Refused(times: 3).Findings.Lost);
        Assert.Single(new EvidenceBuilder().Receipt(Healthy, 0).Holds(Healthy, 0, parked: true).Findings.Lost);
    }

    [Fact]
    public void A_corrupted_request_fails_the_run()
    {
        var run = new EvidenceBuilder().Receipt(Healthy, 0).Arrives(1, Healthy, 0, corruption: "wrong payload");
        Assert.Contains("healthy-0/event-0: wrong payload", Assert.Single(run.Failures()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(6, 0)]
    [InlineData(5.9, 1)]
    [InlineData(1.1, 1)]
    public void An_early_retry_fails_the_run(double second, int early)
    {
        var run = new EvidenceBuilder().Receipt(Failing, 0).Arrives(1, Failing, 0, status: 500).Arrives(second, Failing, 0);
        Assert.Equal(early, run.Findings.Early.Count);
        Assert.Equal(early, run.Failures().Count);
        // A fault may have lost the record of the failure, and the attempt is then repeated immediately.
        Assert.Empty(run.Fault(FaultKind.Kill, 1, 1, healed: 3, [Failing]).Findings.Early);
    }

    [Fact]
    public void A_short_wait_is_not_early_if_a_busy_node_read_the_previous_response_late()
    {
        var run = new EvidenceBuilder().Arrives(1, Failing, 0).Arrives(9, Failing, 1, status: 500).Arrives(11, Failing, 1, status: 500);
        Assert.Empty(run.Arrives(15, Failing, 1, status: 500).Findings.Early);
        Assert.Single(run.Arrives(20, Failing, 1, status: 500).Arrives(22, Failing, 1).Findings.Early);
    }

    [Fact]
    public void A_fault_without_subscriptions_or_a_limit_without_a_measurement_fails_the_run()
    {
        Assert.Single(new EvidenceBuilder().Receipt(Healthy, 0).Arrives(1, Healthy, 0).Fault(FaultKind.Kill, 1, 1, healed: 2, []).Failures());
        Assert.Single(new EvidenceBuilder().Receipt(Healthy, 0).Arrives(1, Healthy, 0).Failures(new() { TerminateWorst = TimeSpan.FromSeconds(5) }));
    }

    [Fact]
    public void A_first_delivery_after_one_of_a_later_event_is_out_of_order()
    {
        var run = new EvidenceBuilder().Receipt(Healthy, 0).Receipt(Healthy, 1).Arrives(1, Healthy, 1).Arrives(2, Healthy, 0);
        Assert.Equal([new EventKey(Healthy, "event-0")], run.Findings.OutOfOrder);
        Assert.NotEmpty(run.Failures());
    }

    [Fact]
    public void Order_does_not_apply_to_duplicates_refused_events_or_concurrent_subscriptions()
    {
        var run = new EvidenceBuilder()
            .Arrives(1, Healthy, 0).Arrives(2, Healthy, 1).Arrives(3, Healthy, 0)
            .Arrives(1, Refusing, 0, status: 422).Arrives(2, Refusing, 1).Arrives(3, Refusing, 0)
            .Arrives(1, Wide, 1).Arrives(2, Wide, 0);
        Assert.Empty(run.Findings.OutOfOrder);
    }

    [Fact]
    public void A_timeout_that_only_the_node_saw_explains_only_nearby_reordering_and_duplicates()
    {
        var run = new EvidenceBuilder().Receipt(Healthy, 0).Arrives(1, Healthy, 0).Arrives(6, Healthy, 2).Arrives(7, Healthy, 1).Arrives(11, Healthy, 0);
        Assert.Equal(2, run.Failures().Count);
        Assert.Empty(run.LogsTimeout(6, Healthy, 0).Failures());
        Assert.Equal(2, run.Arrives(60, Healthy, 4).Arrives(61, Healthy, 3).Arrives(62, Healthy, 4).Failures().Count);
    }

    [Fact]
    public void A_timeout_that_the_endpoint_caused_is_not_unplanned() =>
        Assert.Equal(0, new EvidenceBuilder().Arrives(1, Healthy, 0, status: 0, took: 5).LogsTimeout(6, Healthy, 0).Findings.UnplannedTimeouts);

    [Fact]
    public void A_rejection_or_an_error_at_a_sender_fails_the_run()
    {
        var run = new EvidenceBuilder().Receipt(Healthy, 0).Arrives(1, Healthy, 0).Receipt(Healthy, 1, "Rejected:NoSubscription")
            .Receipt(Healthy, 2, "Error:TimeoutException");
        Assert.Equal(["Error:TimeoutException", "Rejected:NoSubscription"], run.Findings.SenderFailures.Keys.Order());
        Assert.Single(run.Failures());
    }

    [Fact]
    public void A_second_writer_fails_the_run() =>
        Assert.Contains(
            "subscription-healthy-0",
            Assert.Single(
                new EvidenceBuilder().Receipt(Healthy, 0).Arrives(1, Healthy, 0).SecondWriter("subscription-healthy-0")
                    .Failures()),
            StringComparison.Ordinal);

    [Fact]
    public void Nothing_accepted_proves_nothing() => Assert.Single(new EvidenceBuilder().Failures());

    [Fact]
    public void A_fault_that_does_not_heal_and_a_node_that_does_not_exit_are_both_reported()
    {
        var run = new EvidenceBuilder().Receipt(Healthy, 0).Arrives(1, Healthy, 0)
            .Fault(FaultKind.Freeze, 10, 20, healed: null, [Healthy], violation: "The node did not exit.");
        Assert.Equal(2, run.Failures().Count);
    }

    [Fact]
    public void Lateness_is_counted_from_the_due_time_and_not_after_the_last_retry()
    {
        var run = new EvidenceBuilder()
            .Arrives(0, Failing, 0, status: 500).Arrives(5.5, Failing, 0, status: 500).Arrives(10.4, Failing, 0, status: 500)
            .Arrives(18.4, Failing, 0, status: 500).Arrives(100, Failing, 0);
        Assert.Equal(3, run.Findings.Retries);
        Assert.Equal(TimeSpan.FromSeconds(3), run.Findings.WorstLateness);
    }

    [Fact]
    public void Without_a_retry_there_is_no_lateness() => Assert.Null(new EvidenceBuilder().Arrives(0, Healthy, 0).Findings.WorstLateness);

    private static EvidenceBuilder Refused(int times)
    {
        var run = new EvidenceBuilder().Receipt(Refusing, 0).Holds(Refusing, 0, parked: true);
        for (var i = 0; i < times; i++)
        {
            run.Arrives(1 + (5 * i), Refusing, 0, status: 422);
        }

        return run;
    }
}
