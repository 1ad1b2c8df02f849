using Webhook.Domain;

namespace Webhook.Tests.Domain;

public class ThrottleTests
{
    private static readonly DateTimeOffset Now = TestSubscription.Epoch;
    private static readonly Retry QuickRetry = new(0, new Backoff(Now, Now)) { QuickRetries = 1 };

    [Fact]
    public void The_pause_doubles_from_half_a_second_up_to_two_seconds() => Assert.Equal(
        [0, 0.5, 1, 2, 2],
        Repeat(Throttle.None, throttle => throttle.AfterDelivery(QuickRetry)).Take(5).Select(t => t.Pause.TotalSeconds));

    [Fact]
    public void Ten_errors_count_immediately_after_a_failed_quick_retry() => Assert.Equal(
        10,
        Repeat(Throttle.None.AfterFailure(QuickRetry), t => t.AfterFailure(null)).Take(20).Count(t => t.CountsImmediately));

    [Fact]
    public void A_pause_is_ended_by_its_own_timer_but_not_by_an_earlier_one()
    {
        var paused = Throttle.None.AfterDelivery(QuickRetry).BeginPause(Now);
        Assert.NotNull(paused.EndPause(Now).CurrentPause);
        Assert.Null(paused.EndPause(Now + paused.Pause).CurrentPause);
    }

    [Fact]
    public void No_pause_is_left_once_throttling_has_ended() => Assert.Null(
        Repeat(Throttle.None.AfterDelivery(QuickRetry), t => t.AfterDelivery(null).BeginPause(Now)).ElementAt(50).CurrentPause);

    private static IEnumerable<Throttle> Repeat(Throttle throttle, Func<Throttle, Throttle> step)
    {
        while (true)
        {
            yield return throttle;
            throttle = step(throttle);
        }
    }
}
