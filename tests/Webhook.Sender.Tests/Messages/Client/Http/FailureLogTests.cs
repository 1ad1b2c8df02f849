using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class FailureLogTests
{
    [Fact]
    public void Firewall_that_blocks_every_subscription_does_not_flood_the_log()
    {
        var (logger, clock) = (new FakeLogger(), new FakeTimeProvider());
        var log = new FailureLog(logger, clock);
        for (var interval = 1; interval <= 2; interval++)
        {
            for (var i = 0; i < 1_000; i++)
            {
                log.LogBlocked(new RenderedEvent($"customer-{i / 2}", "event-1", default), new RequestFailedException("Blocked."));
            }

            Assert.Equal(interval * FailureLog.MaxWarnings, logger.Collector.Count);
            clock.Advance(FailureLog.Interval);
        }
    }
}
