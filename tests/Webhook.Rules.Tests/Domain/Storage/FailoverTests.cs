using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

/// <summary>A database failover that may lose the latest records.</summary>
public sealed class FailoverTests
{
    [Fact]
    public void Recovery_tolerates_any_missing_record()
    {
        var records = Eventful().Journal.Count;
        for (var first = 1; first < records; first++)
        {
            for (var last = first; last < records; last++)
            {
                var subscription = Eventful();
                subscription.Restart(isLost: number => number >= first && number <= last);
                Assert.Equal(last - first + 1, subscription.MissingRecords);
                Assert.InRange(subscription.Durable.Sequence, records, long.MaxValue);
                subscription.Endpoint = _ => End.Ok;
                Assert.IsNotType<Rejected>(subscription.Put(url: TestSubscription.Url, discard: false));
                subscription.Resume();
                Assert.IsType<Accepted>(subscription.Accept("later"));
                subscription.Minutes(60);
                Assert.Contains("later +0:00", subscription.Started.Select(s => s.Replace("+20:00", "+0:00", StringComparison.Ordinal)));
                Assert.Empty(subscription.OutboxIds);
                Assert.NotNull(subscription.Cancel());
                Assert.Equal(Phase.Cancelled, subscription.Phase);
            }
        }
    }

    [Fact]
    public void After_a_failed_write_a_duplicate_receipt_waits_for_a_new_commit()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Restart(isUnconfirmed: true);
        subscription.HoldsRecords = true;
        Assert.Null(subscription.Accept("a"));
        subscription.Confirm();
        Assert.IsType<Duplicate>(subscription.Answers[^1]);
        Assert.IsType<Duplicate>(subscription.Accept("a"));
    }

    [Fact]
    public void After_a_failed_write_an_unchanged_PUT_waits_for_a_new_commit()
    {
        var subscription = TestSubscription.Active();
        subscription.Restart(isUnconfirmed: true);
        subscription.HoldsRecords = true;
        Assert.Null(subscription.Put(url: TestSubscription.Url));
        subscription.Confirm();
        Assert.NotNull(subscription.Put(url: TestSubscription.Url));
    }

    [Fact]
    public void Restored_records_contain_the_queued_payloads_and_the_last_sequence_number()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Broken;
        subscription.AcceptAll("a", "b");
        subscription.Pause();
        var known = new SubscriptionSnapshot(subscription.Durable, []);
        var numbers = subscription.Durable.Held.Queued.Values.ToDictionary(e => e.EventId, e => e.PayloadRecord);

        var again = known.RecordsAfter(numbers["a"], subscription.Now).ToDictionary();
        Assert.Equal([numbers["b"], known.State.Sequence], again.Keys.Order());
        Assert.Equal("b", Assert.Single(Assert.IsType<EventsAccepted>(again[numbers["b"]]).Accepted).EventId);
        var last = again[known.State.Sequence];
        Assert.Equal(Dump.Of(known.State with { Sequence = known.State.Sequence + 1 }), Dump.Of(SubscriptionRules.Apply(known.State, last)));
    }

    [Fact]
    public void Recovery_keeps_the_sequence_number_of_a_tombstone_but_queues_nothing()
    {
        var subscription = TestSubscription.Active();
        var state = SubscriptionRules.Apply(subscription.Durable, new EventAccepted("", subscription.Now, default) { Number = 1 });
        Assert.Equal((0, 1), (state.Held.Count, state.LastNumber));
    }

    /// <summary>A subscription with most record types in its journal, 20 minutes after the epoch.</summary>
    private static TestSubscription Eventful()
    {
        var subscription = TestSubscription.Active();
        // A snapshot would hide the missing record.
        subscription.RefusesSnapshots = true;
        subscription.Endpoint = post => post.EventId switch { "refused" => End.Refused, "broken" => End.Broken, _ => End.Ok };
        subscription.AcceptAll("a", "refused", "broken", "b");
        subscription.Pause();
        subscription.Accept("c");
        subscription.Resume();
        subscription.ReplayDelivered("a");
        subscription.Put(authorization: "secret");
        subscription.Cancel();
        subscription.Put(url: TestSubscription.Url, discard: false);
        subscription.Accept("d");
        subscription.Drop("broken");
        subscription.Minutes(20);
        return subscription;
    }
}
