using Webhook.Chaos.Report;

namespace Webhook.Tests.Chaos;

public sealed class ReadinessCheckTests
{
    [Theory]
    [InlineData(5L)]
    [InlineData(null)]
    public void Node_that_stays_ready_without_writing_fails_the_run_once(long? heartbeat) =>
        Assert.Contains("node-1", Assert.Single(Observe(second => (true, second < 5 ? second : heartbeat))), StringComparison.Ordinal);

    [Fact]
    public void Node_that_writes_or_admits_in_time_that_it_cannot_passes()
    {
        Assert.Empty(Observe(second => (true, second)));
        Assert.Empty(Observe(second => (second <= ReadinessCheck.Limit.TotalSeconds, 0)));
    }

    private static IReadOnlyList<string> Observe(Func<int, (bool IsReady, long? Heartbeat)> state)
    {
        var check = new ReadinessCheck();
        for (var second = 0; second < 60; second++)
        {
            var (isReady, heartbeat) = state(second);
            check.Observe("node-1", DateTimeOffset.UnixEpoch.AddSeconds(second), isReady, heartbeat);
        }

        return check.Failures;
    }
}
