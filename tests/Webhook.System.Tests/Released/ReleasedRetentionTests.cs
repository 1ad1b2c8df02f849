using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Persistence;
using Webhook.Tests.Subscriptions.Retention;

namespace Webhook.Tests.Released;

public sealed class ReleasedRetentionTests
{
    /// <summary>An erasure leaves the event's id in the record of its delivery, so the sweep has to find the erasure.</summary>
    [Theory]
    [EachReleased(Since = "0.6.0")]
    public async Task Sweep_keeps_the_ids_that_a_released_version_dropped_or_erased_out_of_summaries(string version)
    {
        using var folder = new TempFolder();
        var released = new ReleasedState(version);
        released.CopySqlite(folder);
        await using var node = await ApiNode.StartAsync(
            folder, services => services.AddSingleton<IWebhookPoster, FailingPosts>(),
            "--Webhook:Persistence:Statement=3650.00:00:00");
        var journal = new JournalReader(node.Services.GetRequiredService<Database>());
        var ids = released.ContentsOf("sqlite").GetProperty("subscriptions").EnumerateObject().Select(s => s.Name).ToList();
        var removed = await ListAsync([JournalRecords.EventDropped, JournalRecords.EventsErased], row =>
            RemovedEvents.KeysIn(HistoryRecords.ReadParts(row)[0]).Select(key => key.EventId));
        Assert.NotEmpty(removed);

        await LaterSweep.RunAsync(node, TimeSpan.FromDays(5));

        var summarized = await ListAsync(JournalRecords.Summaries, row =>
            RecordSummaries.From(row).Events.Select(e => e.EventId));
        Assert.Empty(await ListAsync([JournalRecords.EventsErased], row => [row.Manifest]));
        Assert.NotEmpty(summarized);
        Assert.Empty(summarized.Intersect(removed));

        ValueTask<List<string>> ListAsync(IReadOnlyList<string> manifests, Func<JournalRow, IEnumerable<string>> eventIds) =>
            ids.ToAsyncEnumerable()
                .SelectMany(id => journal.ReadAsync(new(id, 1, long.MaxValue, manifests))
                    .SelectMany(row => eventIds(row).Select(eventId => $"{id} {eventId}")))
                .ToListAsync();
    }

    /// <summary>Keeps the node away from the URLs in the released database.</summary>
    private sealed class FailingPosts : IWebhookPoster
    {
        public Task<PostResult> PostAsync(PostRequest request, CancellationToken cancellation) => Task.FromResult(
            new PostResult(Outcome.Failed, null, "No endpoint.", "", null, false, DateTimeOffset.UtcNow, TimeSpan.Zero));
    }
}
