using Webhook.Cluster.Hosting;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Subscriptions.History;

public sealed class LateResultsTests
{
    [Fact]
    public async Task Acceptance_dates_find_the_late_results_that_delivery_dates_leave_out()
    {
        using var folder = new TempFolder();
        var database = folder.OpenDatabase();
        await SchemaCreationService.CreateAsync(database, CancellationToken.None);
        using var journal = new SimulatedJournal(database, "a");
        journal.Create();
        var friday = journal.Accept(2);
        journal.Deliver(friday[0]);
        journal.Now += TimeSpan.FromDays(3);
        journal.Deliver(friday[1]);
        journal.Deliver(journal.Accept(1));
        await journal.FlushAsync();
        var day = new EventFilter(EventFilter.Delivered, null, SimulatedJournal.Start, SimulatedJournal.Start.AddDays(1));

        var byDelivery = await ListAsync(day);
        var byAcceptance = await ListAsync(day with { By = EventTime.Accepted });

        Assert.Equal([friday[0].EventId], byDelivery.Select(e => e.EventId));
        Assert.Equal([friday[1].EventId, friday[0].EventId], byAcceptance.Select(e => e.EventId));
        Assert.Equal([true, false], byAcceptance.Select(e => e.Delay is { Late: true }));

        journal.Replay(friday[0]);
        journal.Deliver(journal.Held);
        await journal.FlushAsync();

        var replayed = (await ListAsync(day with { By = EventTime.Accepted }))[0].Delay!;
        Assert.Null(replayed.Late);
        Assert.StartsWith("Replayed", replayed.Summary, StringComparison.Ordinal);

        async Task<IReadOnlyList<EventView>> ListAsync(EventFilter filter)
        {
            var history = new EventHistory(new JournalReader(database));
            return (await history.DeliveredAsync("a", new GenerationStart(1), filter, null, 10, CancellationToken.None)).Events;
        }
    }
}
