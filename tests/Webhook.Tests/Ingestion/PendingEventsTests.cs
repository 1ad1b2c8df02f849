using Akka.Actor;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Ingestion;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Ingestion;

public sealed class PendingEventsTests
{
    [Fact]
    public void Memory_is_bounded_and_an_event_expires_unless_its_sender_repeats_it()
    {
        var clock = new FakeTimeProvider();
        var pending = new PendingEvents(clock);
        var payload = new byte[PendingEvents.MaxBytes / 3];
        Add("1", "2", "3");
        Assert.Equal(["1", "2"], pending.GetAll().Select(p => p.Event.EventId));

        clock.Advance(PendingEvents.Lifetime / 2);
        Add("2");
        clock.Advance(PendingEvents.Lifetime / 2);
        pending.RemoveExpired();
        Add("4");
        Assert.Equal(["2", "4"], pending.GetAll().Select(p => p.Event.EventId));

        void Add(params string[] ids) => Array.ForEach(ids, id => pending.Add(new AcceptEvent("customer-1", id, payload), ActorRefs.Nobody));
    }
}
