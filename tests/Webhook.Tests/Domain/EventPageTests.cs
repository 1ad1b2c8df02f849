using Webhook.Cluster.Hosting;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain;

public sealed class EventPageTests
{
    /// <summary>Akka remoting's frame limit is 256,000 bytes, less room for the envelope and addresses.</summary>
    private const int FitsAFrame = 250_000;

    [Theory]
    [InlineData(128, 1_000)]
    [InlineData(36, 1_000)]
    [InlineData(5, 7)]
    public void Pages_contain_each_event_once_and_fit_in_a_remoting_frame(int idLength, int limit)
    {
        var subscription = TestSubscription.Active();
        subscription.Pause();
        var ids = Enumerable.Range(0, 2_000).Select(i => $"{i}".PadLeft(idLength, 'x')).ToList();
        ids.ForEach(id => subscription.Accept(id));
        var state = subscription.Durable with
        {
            Held = ids.Aggregate(
                subscription.Durable.Held,
                (held, id) => held.Refuse(id, new Backoff(TestSubscription.Epoch, TestSubscription.Epoch.AddTicks(1_234_567)), 0))
        };
        var seen = new List<string>();
        long? after = 0;
        while (after is { } cursor)
        {
            var page = (EventList)SubscriptionViews.Query(
                new GetHeldEvents(TestSubscription.Id, Parked: false, cursor, limit), TestSubscription.Standard, state,
                "node:4053", 0, TestSubscription.Epoch);
            Assert.InRange(page.Events.Count, 1, limit);
            Assert.InRange(ClusterRecords.Table.Write(page).Length, 1, FitsAFrame);
            seen.AddRange(page.Events.Select(e => e.EventId));
            after = page.Next;
        }

        Assert.Equal(ids, seen);
    }
}
