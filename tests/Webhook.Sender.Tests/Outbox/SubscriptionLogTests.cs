using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

public sealed class SubscriptionLogTests
{
    private readonly FakeTimeProvider _clock = new();
    private readonly FakeLogger _logger = new();
    private readonly List<string> _named = [];
    private readonly SubscriptionLog _log;

    public SubscriptionLogTests() => _log = new(_logger, RejectReason.OutboxFull, (_, id) => _named.Add(id), _clock);

    [Fact]
    public void A_subscription_is_named_again_only_after_it_has_accepted_an_event()
    {
        Reject(0, 2);
        Reject(0, 2);
        _log.Observe(new Accepted("1", "event"));
        Reject(0, 2);

        Assert.Equal(["0", "1", "1"], _named);
    }

    [Fact]
    public void Rate_and_memory_are_bounded_and_a_skipped_subscription_is_named_later()
    {
        for (var named = 0; named <= SubscriptionLog.MaxNamed; named += SubscriptionLog.MaxPerMinute)
        {
            Assert.Equal(named, _named.Count);
            Reject(named, 2 * SubscriptionLog.MaxPerMinute);
            _clock.Advance(TimeSpan.FromMinutes(1));
        }

        Assert.Equal(Enumerable.Range(0, SubscriptionLog.MaxNamed).Select(id => $"{id}"), _named);
        Assert.Contains("at most", Assert.Single(_logger.Collector.GetSnapshot()).Message, StringComparison.Ordinal);
    }

    private void Reject(int first, int count)
    {
        foreach (var id in Enumerable.Range(first, count))
        {
            _log.Observe(new Rejected($"{id}", "event", RejectReason.OutboxFull, null, ""));
        }
    }
}
