using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Persistence;
using Webhook.Tests.Subscriptions.History;

namespace Webhook.Tests.Subscriptions.Retention;

[Trait("Category", "Gate")]
public sealed class EventMentionsTests : IDisposable
{
    private const string Id = "acme";

    private readonly TempFolder _folder = new();

    public static TheoryData<string> Providers => [.. DatabaseProvider.All];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task The_database_selects_every_record_of_the_events_and_no_other(string provider)
    {
        var database = await AnyDatabase.OpenAsync(provider, _folder);
        using var journal = new SimulatedJournal(database, Id);
        await WriteHistoryAsync(journal);
        var reader = new JournalReader(database);
        var all = await reader.ReadAsync(new(Id, 1, long.MaxValue, JournalRecords.WithPersonalData)).ToListAsync();
        string[] mixed = ["e101", "e140", "e141", "e142", "e143", "e144"];

        foreach (var count in new[] { 0, EventMentions.MaxIdsInSummaries, EventMentions.MaxIds })
        {
            foreach (var isAboveLimit in new[] { false, true })
            {
                var absent = Enumerable.Range(0, Math.Max(0, count - mixed.Length + (isAboveLimit ? 1 : 0)));
                string[] ids = [.. mixed, .. absent.Select(i => $"absent-{i}")];
                var expected = all.Where(row => HistoryEntry.In(row).Any(entry => ids.Contains(entry.EventId)))
                    .Select(row => row.Record).ToHashSet();

                var selected = await reader.ReadAsync(EventMentions.Query(Id, journal.State.LastRecord, ids))
                    .Select(row => row.Record).ToHashSetAsync();

                Assert.InRange(expected.Count, 10, all.Count / 4);
                Assert.Superset(expected, selected);
                Assert.Equal(ids.Length <= EventMentions.MaxIdsInSummaries, selected.SetEquals(expected));
                Assert.Equal(ids.Length <= EventMentions.MaxIds, selected.Count < all.Count / 2);
            }
        }
    }

    [Fact]
    public async Task An_erasure_removes_payloads_and_summarized_ids_and_keeps_those_of_other_events()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        using var journal = new SimulatedJournal(database, Id);
        await WriteHistoryAsync(journal);
        var reader = new JournalReader(database);
        string[] ids = ["e101", "e140", "e141", "e143"];

        journal.Write(new EventsErased(ids, journal.Now));
        await journal.DeleteDiscardedAsync();

        var rows = await reader.ReadAsync(new(Id, 1, long.MaxValue, JournalRecords.WithPersonalData)).ToListAsync();
        var identified = rows.SelectMany(HistoryEntry.In).Where(e => !e.Payload.IsEmpty || e.Event.Learner != default)
            .Select(e => e.EventId).ToHashSet();
        Assert.Empty(identified.Intersect(ids));
        Assert.Superset(new HashSet<string> { "e100", "e102", "e142", "e145" }, identified);
        Assert.Contains(rows, row => row.Message.AsSpan().IndexOf("learner-145"u8) >= 0);
        Assert.DoesNotContain(rows, row => row.Message.AsSpan().IndexOf("learner-140"u8) >= 0);
    }

    /// <summary>Events 1 to 139 end up in several summaries. The next five each have another kind of record.</summary>
    private static async Task WriteHistoryAsync(SimulatedJournal journal)
    {
        foreach (var count in new[] { 99, 20, 20 })
        {
            journal.Deliver(journal.Accept(count));
            journal.Now += TimeSpan.FromDays(8);
        }

        await journal.SweepAsync();
        var replayed = journal.Accept(1)[0];
        journal.Deliver(replayed);
        journal.Replay(replayed);
        var batch = journal.Accept(4, replayed);
        journal.Park(batch[1]);
        journal.Replay(batch[1]);
        journal.Write(new EventDropped(batch[2].EventId, journal.Now) { Learner = LearnerHash.FromPayload(batch[2].Payload) });
        journal.Now += RetentionRules.LateAfter;
        journal.Deliver(batch[0]);
        journal.Deliver(batch[3]);
        for (var i = 0; i < 40; i++)
        {
            journal.Deliver(journal.Accept(1));
        }

        await journal.FlushAsync();
    }
}
