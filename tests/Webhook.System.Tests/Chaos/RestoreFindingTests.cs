using Webhook.Chaos.Faults;
using Webhook.Chaos.Ledger;
using Webhook.Chaos.Report;

namespace Webhook.Tests.Chaos;

public sealed class RestoreFindingTests
{
    private const string Healthy = "healthy-0";

    [Fact]
    public void Event_that_an_empty_database_rejected_is_lost_unless_the_outbox_resends_it()
    {
        var run = Restore(FaultKind.EmptyDatabaseAndRestore)
            .Sent(30, 31, Healthy, 0, LedgerEntry.NoSubscription)
            .Sent(60, 61, Healthy, 1)
            .Arrives(62, Healthy, 1);
        Assert.Equal([new EventKey(Healthy, "event-0")], run.Findings.Lost);

        run.Resent(65, Healthy, 0, "Accepted").Arrives(66, Healthy, 0);
        Assert.Equal(1, run.Findings.Recovered);
        Assert.Empty(run.Failures());
    }

    [Theory]
    [InlineData(4, 30, false)]
    [InlineData(4, 50, true)]
    [InlineData(5, 30, true)]
    public void Resent_event_without_a_receipt_may_be_late_only_if_it_shared_a_typed_rejection(
        int number, double committed, bool isOutOfOrder)
    {
        var run = Restore(FaultKind.EmptyDatabaseAndRestore)
            .Sent(29, 31, Healthy, 1, LedgerEntry.NoSubscription)
            .Sent(60, 61, Healthy, 6)
            .Arrives(62, Healthy, 6)
            .Resent(65, Healthy, 1, "Accepted")
            .Arrives(66, Healthy, 1)
            .Resent(committed, Healthy, number, LedgerEntry.Committed)
            .Resent(67, Healthy, number, "Accepted")
            .Arrives(68, Healthy, number);

        Assert.Equal(isOutOfOrder ? [new EventKey(Healthy, $"event-{number}")] : [], run.Findings.OutOfOrder);
    }

    [Fact]
    public void Direct_event_that_an_empty_database_rejected_is_not_lost() =>
        Assert.Empty(Restore(FaultKind.EmptyDatabaseAndRestore).Sent(30, 31, "idle-0", 0, LedgerEntry.NoSubscription).Findings.Lost);

    [Fact]
    public void NoSubscription_from_the_restored_database_is_a_sender_failure()
    {
        Assert.Single(Restore(FaultKind.Restore).Sent(30, 31, Healthy, 0, LedgerEntry.NoSubscription).Findings.SenderFailures);
        Assert.Single(Restore(FaultKind.EmptyDatabaseAndRestore).Sent(30, 70, Healthy, 0, LedgerEntry.NoSubscription).Findings.SenderFailures);
    }

    private static EvidenceBuilder Restore(FaultKind kind) =>
        new EvidenceBuilder().Fault(kind, 10, 45, healed: 60, [Healthy], lostRecords: 50).StandbyGap(10, 23);
}
