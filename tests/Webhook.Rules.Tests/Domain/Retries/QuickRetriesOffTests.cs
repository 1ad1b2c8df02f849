using Webhook.Domain;

namespace Webhook.Tests.Domain;

/// <summary>Without quick retries, every endpoint gets exactly the published schedule.</summary>
public class QuickRetriesOffTests
{
    private static readonly int[] Statuses = [302, 401, 403, 404, 408, 422, 429, 500, 503];

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(30)]
    public void A_lone_event_gets_four_POSTs_five_minutes_apart_whatever_the_error(int deliveries)
    {
        End[] errors = [End.Unreached, End.Timeout, .. Statuses.Select(status => new End(AttemptRules.Classify(status), status))];
        Assert.All(errors, error =>
        {
            var subscription = AfterDeliveries(deliveries);
            subscription.Endpoint = _ => error;

            subscription.Accept("a");
            subscription.Minutes(120);

            Assert.Equal(["a +0:00", "a +5:00", "a +10:00", "a +15:00"], subscription.Started.Skip(deliveries));
            Assert.Equal(Phase.Suspended, subscription.Phase);
        });
    }

    [Fact]
    public void A_lone_event_gets_four_POSTs_for_every_mix_of_failures()
    {
        End[] errors = [End.Timeout, End.Broken, End.Busy(null), End.Unreached];
        Assert.All(Enumerable.Range(0, 256), digits =>
        {
            var subscription = AfterDeliveries(0);
            var posts = 0;
            subscription.Endpoint = _ => errors[(digits >> (2 * (posts++ % 4))) & 3];

            subscription.Accept("a");
            subscription.Minutes(600);

            Assert.Equal(["a +0:00", "a +5:00", "a +10:00", "a +15:00"], subscription.Started);
        });
    }

    [Fact]
    public void A_refusal_between_failures_starts_the_retries_again()
    {
        var subscription = AfterDeliveries(0);
        subscription.Endpoint = _ => subscription.Elapsed == TimeSpan.FromMinutes(5) ? End.Refused : End.Broken;
        subscription.Accept("a");
        subscription.Minutes(120);
        Assert.Equal(["a +0:00", "a +5:00", "a +10:00", "a +15:00", "a +20:00", "a +25:00"], subscription.Started);
    }

    [Theory]
    [InlineData(1, "a +5:00")]
    [InlineData(7, "a +7:00")]
    public void Retry_After_can_only_postpone_the_retry(int minutes, string retry)
    {
        var subscription = AfterDeliveries(30);
        subscription.Accept("a");
        subscription.Finish("a", End.Busy(TimeSpan.FromMinutes(minutes)));
        subscription.Minutes(10);
        Assert.Equal(["a +0:00", retry], subscription.Started.Skip(30));
    }

    [Theory]
    [InlineData(500, "a +0:00, c +0:00, b +0:00, a +5:00")]
    [InlineData(429, "a +0:00, a +5:00, b +5:00, c +5:00")]
    public void A_stray_error_delays_its_event_and_a_429_delays_the_whole_queue(int status, string expected)
    {
        var subscription = AfterDeliveries(30);
        subscription.AcceptAll("a", "b", "c");
        subscription.Endpoint = _ => End.Ok;
        subscription.Finish("a", new End(Outcome.Failed, status));
        subscription.Minutes(10);
        Assert.Equal(expected, string.Join(", ", subscription.Started.Skip(30)));
    }

    private static TestSubscription AfterDeliveries(int count)
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { HasQuickRetries = false });
        subscription.Endpoint = _ => End.Ok;
        subscription.AcceptAll([.. Enumerable.Range(0, count).Select(i => $"earlier-{i}")]);
        subscription.Endpoint = _ => null;
        return subscription;
    }
}
