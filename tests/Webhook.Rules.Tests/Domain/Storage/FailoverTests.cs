using Webhook.Domain;
using Webhook.Domain.Commands;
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
                Assert.InRange(subscription.Durable.LastRecord, records, long.MaxValue);
                subscription.Endpoint = _ => End.Ok;
                Assert.IsNotType<Rejected>(subscription.Put(url: TestSubscription.Url, discard: false));
                subscription.Resume();
                Assert.IsType<Accepted>(subscription.Accept("later"));
                subscription.Minutes(60);
                Assert.Contains("later +0:00", subscription.Started.Select(s => s.Replace("+20:00", "+0:00", StringComparison.Ordinal)));
                Assert.Empty(subscription.QueuedIds);
                Assert.NotNull(subscription.Cancel());
                Assert.Equal(Phase.Cancelled, subscription.Phase);
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_duplicate_receipt_waits_for_a_new_commit(bool isRecovered)
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        if (isRecovered)
        {
            subscription.Restart();
        }

        subscription.HoldsRecords = true;
        for (var i = 0; i < 2; i++)
        {
            Assert.Null(subscription.Accept("a"));
            subscription.Confirm();
            Assert.IsType<Duplicate>(subscription.Answers[^1]);
        }
    }

    [Fact]
    public void Duplicates_that_arrive_during_a_write_share_one_record()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        var before = subscription.Journal.Count;
        subscription.HoldsRecords = true;
        subscription.AcceptAll([.. Enumerable.Repeat("a", 50)]);
        subscription.Confirm();
        Assert.Equal((50, 2), (subscription.Answers.OfType<Duplicate>().Count(), subscription.Journal.Count - before));
    }

    [Fact]
    public void A_duplicate_that_is_being_written_does_not_postpone_retention()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Broken with { Excerpt = "An echo of the payload" };
        subscription.Accept("a");
        subscription.Pass(TimeSpan.FromDays(4));
        Assert.Contains(subscription.Durable.Attempts, attempt => attempt.Excerpt is not null);
        subscription.HoldsRecords = true;
        subscription.Accept("a");
        subscription.Do(new DeleteExpired(TestSubscription.Id, subscription.Now - subscription.Policy.Retention));
        subscription.Confirm();
        Assert.DoesNotContain(subscription.Durable.Attempts, attempt => attempt.Excerpt is not null);
        subscription.Restart();
        Assert.DoesNotContain(subscription.Durable.Attempts, attempt => attempt.Excerpt is not null);
    }

    [Fact]
    public void An_unchanged_PUT_waits_for_a_new_commit_and_a_rejection_writes_nothing()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.HoldsRecords = true;
        Assert.IsType<Rejected>(subscription.Accept("a", "another payload"));
        Assert.Null(subscription.Put(url: TestSubscription.Url));
        subscription.Confirm();
        Assert.IsType<SubscriptionStored>(subscription.Answers[^1]);
    }

    [Theory]
    [InlineData("replay by id")]
    [InlineData("replay of parked events")]
    [InlineData("drop")]
    [InlineData("drop of a parked event")]
    public void A_retried_action_that_finds_its_work_done_waits_for_a_new_commit(string action)
    {
        var subscription = TestSubscription.WithParkedEvent();
        subscription.Pause();
        SubscriptionCommand command = action switch
        {
            "replay by id" => new ReplayDeliveredEvent(TestSubscription.Id, "delivered", "delivered"u8.ToArray()),
            "replay of parked events" => new ReplayParkedEvents(TestSubscription.Id, null),
            "drop" => new DropEvent(TestSubscription.Id, "parked"),
            _ => new DropEvent(TestSubscription.Id, "parked") { OnlyIfParked = true },
        };
        Assert.IsNotType<CommandRejected>(subscription.Do(command));
        subscription.Restart();
        var changes = subscription.Changes.Count;

        subscription.HoldsRecords = true;
        Assert.Null(subscription.Do(command));
        subscription.Confirm();

        Assert.Equal((0, changes), (subscription.Unanswered, subscription.Changes.Count));
    }

    [Fact]
    public void Only_recent_events_are_resent_to_another_node_so_that_none_has_left_the_deduplication_window()
    {
        var subscription = TestSubscription.Active();
        subscription.Pause();
        string[] ids = [.. Enumerable.Range(0, 600).Select(i => $"event-{i}")];
        subscription.AcceptAll(ids);
        Assert.Equal(ids, Resent());
        subscription.Minutes(60);
        Assert.Equal(ids.TakeLast(500), Resent());

        IEnumerable<string> Resent() => RepairRules.EventsToResend(subscription.Durable, subscription.Now).Select(e => e.EventId);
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
        // The first lost number is taken too, so that a concurrent writer conflicts with the restore.
        Assert.Equal([numbers["a"] + 1, numbers["b"], known.State.LastRecord], again.Keys.Order());
        Assert.Equal("b", Assert.Single(Assert.IsType<EventsAccepted>(again[numbers["b"]]).Accepted).EventId);
        var last = again[known.State.LastRecord];
        Assert.Equal(
            Dump.Of(known.State with { LastRecord = known.State.LastRecord + 1 }),
            Dump.Of(SubscriptionRules.Apply(known.State, last)));
    }

    [Fact]
    public void Recovery_keeps_the_sequence_number_of_a_tombstone_but_queues_nothing()
    {
        var subscription = TestSubscription.Active();
        var state = SubscriptionRules.Apply(subscription.Durable, new EventAccepted("", subscription.Now, default) { Number = 1 });
        Assert.Equal((0, 1), (state.Held.Count, state.LastNumber));
    }

    [Fact]
    public void A_state_needs_a_database_check_until_its_latest_record_is_verified()
    {
        Assert.False(TestSubscription.Missing().Machine.NeedsDatabaseCheck);
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        Assert.True(subscription.Machine.NeedsDatabaseCheck);
        subscription.Machine.DatabaseVerified(subscription.Durable);
        Assert.False(subscription.Machine.NeedsDatabaseCheck);
        subscription.Finish("a", End.Ok);
        Assert.True(subscription.Machine.NeedsDatabaseCheck);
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
