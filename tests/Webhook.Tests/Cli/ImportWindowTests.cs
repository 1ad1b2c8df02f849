using Webhook.Cli.History;

namespace Webhook.Tests.Cli;

public sealed class ImportWindowTests
{
    private static readonly QueueShare Empty = new("Delivering", 0, 0, 0, 10_000, 0);

    private readonly ImportWindow _window = new();

    [Theory]
    [InlineData(1, 1, 3)]
    [InlineData(5, 1, 15)]
    [InlineData(2_000, 1, 100)]
    [InlineData(100, 8, 300)]
    [InlineData(10_000, 32, 1_000)]
    public void Import_keeps_the_endpoint_busy_with_at_most_three_seconds_of_work_100_responses_and_a_tenth_of_the_queue(
        int rate, int maxInFlight, int expected)
    {
        var share = Empty with { Delivered = 1_000_000, MaxInFlight = maxInFlight };
        var maxDue = 0;
        for (var tick = 0; tick < 1_000; tick++)
        {
            var free = share.FreeEvents(_window.Update(share, TimeSpan.FromMilliseconds(20 * tick)));
            var due = share.Due + Math.Max(0, free);
            var capacity = (rate * (tick + 1) / 50) - (rate * tick / 50);
            Assert.True(tick < 10 || due >= capacity, $"The endpoint is idle in tick {tick}.");
            var delivered = Math.Min(due, capacity);
            share = share with { Undelivered = due - delivered, Delivered = share.Delivered + delivered };
            maxDue = Math.Max(maxDue, due);
        }

        Assert.Equal(expected, maxDue);
    }

    [Fact]
    public void Window_shrinks_when_the_endpoint_slows_down()
    {
        Assert.Equal(2, Update(0, Empty));
        Assert.Equal(100, Update(1, Empty with { Delivered = 800, Undelivered = 1 }));
        Assert.Equal(15, Update(4, Empty with { Delivered = 815, Undelivered = 1 }));
    }

    [Fact]
    public void Run_of_refusals_widens_the_window_for_a_probe_until_an_event_is_delivered()
    {
        var refusing = Empty with { Undelivered = 4, Deferred = 3, Parked = 500 };

        Assert.Equal(2, Update(0, Empty with { Parked = 500 }));
        Assert.Equal(27, Update(1, refusing));
        Assert.Equal(27, Update(1, refusing with { Phase = "Waiting", Retry = new(0) }));
        Assert.Equal(100, Update(1, refusing with { Undelivered = 10, Deferred = 9 }));
        Assert.Equal(1_000, Update(2, refusing with { Phase = "Waiting", Retry = new(1) }));
        Assert.Equal(2, Update(10, refusing with { Delivered = 1 }));
    }

    [Fact]
    public void Outage_does_not_widen_the_window()
    {
        Update(0, Empty);
        Assert.Equal(2, Update(1, Empty with { Phase = "Waiting", Retry = new(1), Undelivered = 2 }));
    }

    [Fact]
    public void Duplicates_and_filtered_events_are_sent_in_larger_batches()
    {
        Update(0, Empty);
        Assert.Equal(50, Update(1, Empty));
    }

    private int Update(int seconds, QueueShare share) => _window.Update(share, TimeSpan.FromSeconds(seconds));
}
