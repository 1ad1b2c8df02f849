using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Subscriptions.History;

public sealed class EventSectionsTests
{
    [Fact]
    public void An_event_that_is_delivered_while_the_list_is_read_appears_once()
    {
        List<EventView> events = [View("a", 1, EventFilter.Undelivered), View("reused", 3, EventFilter.Undelivered)];

        EventSearch.AddSection(events, [View("a", 1, EventFilter.Delivered), View("reused", 2, EventFilter.Delivered)]);

        Assert.Equal(
            ["reused undelivered", "a delivered", "reused delivered"], events.Select(e => $"{e.EventId} {e.State}"));
    }

    private static EventView View(string id, long number, string state) =>
        new(id, state, null, null, null, 0, null, number) { Number = number };
}
