using Webhook.Domain;
using static Webhook.Tests.Domain.TestSubscription;

namespace Webhook.Tests.Domain;

public class OutageHistoryTests
{
    private const string ServerError = "HTTP 500 Internal Server Error.";

    private static readonly Dictionary<string, Action<TestSubscription>> Endings = new()
    {
        ["delivery"] = Recover,
        ["pause"] = subscription => subscription.Pause(),
        ["cancellation"] = subscription => subscription.Cancel(),
        ["drop"] = subscription => subscription.Drop("a"),
        ["erasure"] = subscription => subscription.Erase("a"),
    };

    public static TheoryData<string> EndingNames() => [.. Endings.Keys];

    [Theory]
    [MemberData(nameof(EndingNames))]
    public void An_outage_lasts_from_the_first_attempt_to_its_end_across_snapshots_and_restarts(string ending)
    {
        (End Response, string Error)[] endpoints =
        [
            (End.Broken with { Error = "Cannot store Ann", Excerpt = "Ann" }, ServerError),
            (End.Refused with { Status = 404 }, "HTTP 404 Not Found."),
            (End.Unreached, "Connection refused."),
        ];
        foreach (var (response, error) in endpoints)
        {
            var subscription = Failing(response, minutes: 7);
            subscription.TakeSnapshot();
            subscription.Restart();
            subscription.Minutes(53);
            Assert.Null(subscription.View.Outages);
            Assert.Equal(Epoch, subscription.View.OutageSince);

            Endings[ending](subscription);
            subscription.Minutes(10);
            subscription.Restart();
            Assert.Null(subscription.View.OutageSince);
            Assert.Equal([new PastOutage(Epoch, Epoch.AddHours(1), Suspended: true, error)], subscription.View.Outages);
        }
    }

    [Fact]
    public void An_outage_that_the_first_retry_ends_is_kept()
    {
        var subscription = Failing(End.Broken, minutes: 1);
        subscription.Endpoint = _ => End.Ok;
        subscription.Minutes(10);
        Assert.Equal([new PastOutage(Epoch, Epoch.AddMinutes(5), Suspended: false, ServerError)], subscription.View.Outages);
    }

    [Fact]
    public void New_data_and_new_settings_continue_an_outage_which_has_the_last_error()
    {
        var subscription = Failing(End.Unreached, minutes: 60);
        subscription.Accept("b");
        subscription.Drop("a");
        subscription.Endpoint = _ => End.Broken;
        subscription.Put(url: "https://example.com/other");
        subscription.Minutes(1);
        Recover(subscription);
        Assert.Equal([new PastOutage(Epoch, Epoch.AddMinutes(61), Suspended: true, ServerError)], subscription.View.Outages);
    }

    [Fact]
    public void A_pause_belongs_to_no_outage()
    {
        var subscription = Failing(End.Broken, minutes: 60);
        subscription.Pause();
        subscription.Minutes(60);
        subscription.Resume();
        subscription.Minutes(1);
        Assert.Equal(Epoch, subscription.View.FailingSince);
        Recover(subscription);
        Assert.Equal(
            [
                new PastOutage(Epoch.AddMinutes(120), Epoch.AddMinutes(121), Suspended: false, ServerError),
                new PastOutage(Epoch, Epoch.AddMinutes(60), Suspended: true, ServerError),
            ],
            subscription.View.Outages);
    }

    [Theory]
    [InlineData("pause")]
    [InlineData("cancellation")]
    [InlineData("drop")]
    public void An_attempt_that_fails_after_the_end_starts_no_outage(string ending)
    {
        var subscription = Active();
        subscription.AcceptLessons("a");
        Endings[ending](subscription);
        subscription.Finish("a", End.Unreached);
        Assert.Null(subscription.Durable.Outages);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Quick_retries_a_deferral_and_a_failed_transformation_leave_nothing_behind(int failures)
    {
        foreach (var response in new[] { End.Broken, End.Busy(null), End.Refused, End.TransformationFailed })
        {
            var subscription = Active();
            var attempts = 0;
            subscription.Endpoint = post => post.EventId == "b" && ++attempts <= failures ? response : End.Ok;
            subscription.AcceptAll("a", "b");
            subscription.Minutes(10);
            Assert.Null(subscription.Durable.Outages);
        }
    }

    [Fact]
    public void The_last_ten_outages_are_shown_for_the_statement_period()
    {
        var subscription = Active();
        for (var day = 0; day < 12; day++)
        {
            subscription.Endpoint = _ => End.Broken;
            subscription.Accept($"event-{day}");
            subscription.Minutes(60);
            Recover(subscription);
            subscription.Minutes(23 * 60);
        }

        Assert.Equal(Enumerable.Range(2, 10).Reverse(), subscription.View.Outages!.Select(o => (o.StartedAt - Epoch).Days));
        subscription.Pass(Standard.Statement - TimeSpan.FromDays(1));
        Assert.Single(subscription.View.Outages!);
        subscription.Minutes(60);
        Assert.Null(subscription.View.Outages);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Outages_are_discarded_with_the_events_of_a_cancelled_subscription(bool discard)
    {
        var subscription = Suspended();
        subscription.Cancel();
        subscription.Put(url: TestSubscription.Url, discard: discard);
        Assert.Equal(discard, subscription.View.Outages is null);
    }

    [Fact]
    public void An_outage_does_not_end_before_its_start_if_the_clock_is_set_back()
    {
        var subscription = Suspended();
        subscription.JumpClock(TimeSpan.FromDays(-1));
        subscription.Pause();
        Assert.Equal(Epoch, Assert.Single(subscription.View.Outages!).EndedAt);
    }

    [Theory]
    [InlineData(-5, -1, 0)]
    [InlineData(-5, 3, 3)]
    [InlineData(2, 6, 4)]
    [InlineData(-5, 15, 10)]
    [InlineData(8, 15, 2)]
    [InlineData(11, 15, 0)]
    public void Only_the_time_within_an_outage_counts_as_overlap(int since, int until, int hours) => Assert.Equal(
        TimeSpan.FromHours(hours),
        new PastOutage(Epoch, Epoch.AddHours(10), true, ServerError).Overlap(Epoch.AddHours(since), Epoch.AddHours(until)));

    private static TestSubscription Failing(End response, int minutes)
    {
        var subscription = Active();
        subscription.Endpoint = _ => response;
        subscription.AcceptLessons("a");
        subscription.Minutes(minutes);
        return subscription;
    }

    private static void Recover(TestSubscription subscription)
    {
        subscription.Endpoint = _ => End.Ok;
        subscription.Resume();
    }
}
