using Webhook.Cluster.Hosting;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Tests.Subscriptions.History;

namespace Webhook.Tests.Subscriptions.Retention;

[HasSystemTests]
public sealed class RetentionSearchTests
{
    [Fact]
    public async Task A_page_lists_several_busy_subscriptions_so_that_they_can_be_swept_in_parallel()
    {
        using var folder = new TempFolder();
        var database = folder.OpenDatabase();
        await SchemaCreationService.CreateAsync(database, CancellationToken.None);
        string[] ids = ["a", "b", "c"];
        foreach (var id in ids)
        {
            using var journal = new SimulatedJournal(database, id);
            for (var i = 0; i < 150; i++)
            {
                journal.Accept(1);
            }

            await journal.FlushAsync();
        }

        var (found, next) = await new RetentionSearch(database, SimulatedJournal.Policy)
            .PageAsync("", SimulatedJournal.Start.AddDays(1), CancellationToken.None);
        Assert.Equal(ids, found);
        Assert.Null(next);
    }

    [Fact]
    [SystemTest]
    public async Task No_subscription_is_missed_wherever_a_query_ends()
    {
        using var folder = new TempFolder();
        var database = folder.OpenDatabase();
        await SchemaCreationService.CreateAsync(database, CancellationToken.None);
        var expected = new List<string>();
        for (var i = 0; i < 60; i++)
        {
            // A sweep leaves a summary and a marker. Some subscriptions have new records after the marker.
            using var journal = new SimulatedJournal(database, $"s{i:00}");
            journal.Deliver(journal.Accept(1));
            journal.Now += TimeSpan.FromDays(4);
            await journal.SweepAsync();
            for (var events = i % 3 * (i % 7); events > 0; events--)
            {
                journal.Accept(1);
            }

            await journal.FlushAsync();
            expected.AddRange(journal.Held.Count > 0 ? [$"s{i:00}"] : []);
        }

        var (found, next) = await new RetentionSearch(database, SimulatedJournal.Policy)
            .PageAsync("", SimulatedJournal.Start.AddDays(5), CancellationToken.None);
        Assert.Equal(expected, found);
        Assert.Null(next);
    }
}
