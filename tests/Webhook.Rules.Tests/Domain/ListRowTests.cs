using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain;

/// <summary>The contents of a subscription's list row, and when the row is written.</summary>
public class ListRowTests
{
    [Fact]
    public void A_long_host_name_is_truncated_to_fit_every_database()
    {
        var subscription = TestSubscription.Missing();
        subscription.Put(url: $"https://{string.Join('.', Enumerable.Repeat("a", 150))}/");
        Assert.InRange(subscription.ListRows[^1].Host.Length, 200, 256);
    }

    [Fact]
    public void The_queued_count_is_updated_within_seconds_and_an_empty_queue_immediately()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b", "c", "d");
        subscription.Seconds(10);
        Assert.Equal(4, subscription.ListRows[^1].Undelivered);
        for (var i = 0; i < 3; i++)
        {
            subscription.Finish(subscription.Open.Single(), End.Ok);
        }

        // An event is always in flight.
        for (var i = 0; i < 10; i++)
        {
            subscription.Accept($"next-{i}");
            subscription.Finish(subscription.Open.Single(), End.Ok);
            subscription.Seconds(1);
        }

        Assert.Equal(1, subscription.ListRows[^1].Undelivered);
        subscription.Finish(subscription.Open.Single(), End.Ok);
        Assert.Equal(0, subscription.ListRows[^1].Undelivered);
        Assert.InRange(subscription.ListRows.Count, 3, 6);
    }

    [Fact]
    public void Steady_deliveries_write_one_row_a_minute()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Ok;
        var rows = subscription.ListRows.Count;
        for (var i = 0; i < 100; i++)
        {
            subscription.Accept($"event-{i}");
            subscription.Seconds(1);
        }

        Assert.Equal(rows + 2, subscription.ListRows.Count);
        Assert.InRange(subscription.Now - subscription.ListRows[^1].LastDeliveredAt!.Value, TimeSpan.Zero, TimeSpan.FromSeconds(65));
    }

    [Fact]
    public void The_oldest_queued_event_follows_a_queue_whose_length_never_changes()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b");
        for (var i = 0; i < 600; i++)
        {
            subscription.Seconds(1);
            subscription.Accept($"event-{i}");
            subscription.Finish(subscription.Open.Single(), End.Ok);
        }

        Assert.InRange(subscription.Now - subscription.ListRows[^1].OldestQueuedAt!.Value, TimeSpan.Zero, TimeSpan.FromSeconds(70));
    }

    [Fact]
    public void A_burst_that_is_delivered_within_seconds_writes_one_row()
    {
        var subscription = TestSubscription.Active();
        var rows = subscription.ListRows.Count;
        subscription.AcceptAll([.. Enumerable.Range(0, 100).Select(i => $"event-{i}")]);
        for (var i = 0; i < 100; i++)
        {
            subscription.Finish(subscription.Open.Single(), End.Ok);
        }

        subscription.Seconds(10);
        Assert.Equal((0, TestSubscription.Epoch), subscription.ListRows.Skip(rows).Select(row => (row.Undelivered, row.LastDeliveredAt)).Single());
    }

    [Fact]
    public void An_occasional_event_writes_one_row_including_the_passivation()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Ok;
        var rows = subscription.ListRows.Count;
        subscription.Accept("a");
        subscription.Minutes(2);
        subscription.Passivate();
        Assert.Equal(rows + 1, subscription.ListRows.Count);
    }

    [Fact]
    public void A_backlog_that_grows_is_seen_within_seconds_and_costs_few_rows()
    {
        var subscription = TestSubscription.Active();
        subscription.Pause();
        var rows = subscription.ListRows.Count;
        for (var held = 1; held <= 600; held++)
        {
            subscription.Accept($"event-{held}");
            subscription.Seconds(0.1);
            Assert.InRange(held - subscription.ListRows[^1].Undelivered, 0, 51);
        }

        subscription.Seconds(5);
        Assert.Equal(600, subscription.ListRows[^1].Undelivered);
        Assert.InRange(subscription.ListRows.Count - rows, 10, 13);
    }

    [Fact]
    public void The_queued_count_is_off_by_at_most_one_while_events_wait_for_a_permit()
    {
        var subscription = TestSubscription.Active(maxInFlight: 4);
        subscription.NoPermits = true;
        subscription.AcceptAll("a", "b", "c", "d");
        subscription.Seconds(10);
        Assert.Equal(4, subscription.ListRows[^1].Undelivered);
    }

    [Fact]
    public void The_row_is_rewritten_after_a_crash_but_not_after_passivation()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Ok;
        subscription.Accept("a");
        var rows = subscription.ListRows.Count;
        subscription.Restart();
        Assert.Equal(rows + 1, subscription.ListRows.Count);
        subscription.Minutes(3);
        subscription.Restart();
        subscription.Accept("b");
        Assert.Equal(rows + 1, subscription.ListRows.Count);
    }

    [Fact]
    public void A_hand_off_writes_the_exact_count()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b");
        subscription.HandOff();
        subscription.Finish("a", End.Ok);
        Assert.True(subscription.HasStopped);
        Assert.Equal(1, subscription.ListRows[^1].Undelivered);
    }

    [Fact]
    public void The_row_has_the_last_error_shortened_to_fit_its_column()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Unreached with { Error = new string('x', 300) });
        Assert.Equal($"{new string('x', 250)}…", subscription.ListRows[^1].LastError);
        subscription.Minutes(5);
        subscription.Finish("a", End.Ok);
        Assert.Null(subscription.ListRows[^1].LastError);
    }

    [Fact]
    public void A_subscription_whose_last_event_was_dropped_does_not_stay_in_the_list_as_waiting()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Broken);
        Assert.Equal("Waiting", subscription.ListRows[^1].Phase);
        subscription.Drop("a");
        Assert.Equal("Idle", subscription.ListRows[^1].Phase);
    }

    [Fact]
    public void The_row_says_why_an_event_was_refused_until_it_is_gone()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b");
        subscription.Finish("a", End.Refused);
        subscription.Finish("b", End.Ok);
        Assert.Equal(("Idle", "HTTP 422 Unprocessable Entity."), (subscription.ListRows[^1].Phase, subscription.ListRows[^1].LastError));
        subscription.Minutes(5);
        subscription.Finish("a", End.Ok);
        Assert.Null(subscription.ListRows[^1].LastError);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public void A_query_rewrites_the_row_only_if_it_asks_for_a_refresh(bool refresh, int rows)
    {
        var subscription = TestSubscription.Active();
        subscription.ListRows.Clear();
        subscription.Do(new GetSubscription(TestSubscription.Id) { RefreshList = refresh });
        Assert.Equal(rows, subscription.ListRows.Count);
    }

    [Fact]
    public void A_single_queued_event_is_counted_unless_it_is_in_flight()
    {
        var paused = TestSubscription.Active();
        paused.Pause();
        paused.Accept("a");
        paused.Seconds(10);
        Assert.Equal(1, paused.ListRows[^1].Undelivered);

        var sending = TestSubscription.Active();
        sending.Accept("a");
        sending.Seconds(10);
        Assert.Equal(0, sending.ListRows[^1].Undelivered);
    }
}
