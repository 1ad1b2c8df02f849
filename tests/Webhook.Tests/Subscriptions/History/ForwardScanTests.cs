using System.Text;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Persistence;
using Webhook.Tests.Subscriptions.Learners;

namespace Webhook.Tests.Subscriptions.History;

/// <summary>A learner's records are read while a sweep runs, at each possible moment.</summary>
[HasSystemTests]
[Trait("Category", "Gate")]
public sealed class ForwardScanTests : IDisposable
{
    private static readonly string Learner = HashCollision.Ids.First;

    private static readonly string[] Expected = ["batch delivered", "filtered filtered", "first delivered", "last delivered"];

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task A_sweep_after_any_step_hides_no_event_and_adds_none_whose_payload_names_another_learner(string provider)
    {
        var database = await AnyDatabase.OpenAsync(provider, _folder);
        var sweepAfter = 0;
        for (var hasSwept = true; hasSwept; sweepAfter++)
        {
            var id = $"step-{sweepAfter}";
            using var journal = await WriteHistoryAsync(database, id);
            hasSwept = false;
            var trails = await ReadAsync(database, id, after: 0, async step =>
            {
                if (step == sweepAfter)
                {
                    await journal.SweepAsync();
                    hasSwept = true;
                }
            });

            Assert.Equal(Expected, Describe(trails));
        }

        Assert.True(sweepAfter > 5, $"Only {sweepAfter} steps were tried.");
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task A_cursor_from_before_a_sweep_finds_the_summarized_events_and_no_collision(string provider)
    {
        var database = await AnyDatabase.OpenAsync(provider, _folder);
        using var journal = await WriteHistoryAsync(database, "a");
        await journal.SweepAsync();

        for (var cursor = 1; cursor < journal.State.LastRecord; cursor++)
        {
            Assert.Equal(Expected, Describe(await ReadAsync(database, "a", cursor)));
        }
    }

    [Fact]
    public async Task A_cursor_finds_both_summaries_that_a_sweep_has_put_before_the_records_of_queued_events()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        using var journal = new SimulatedJournal(database, "a");
        journal.Deliver(journal.Accept(1));
        var cursor = journal.State.LastRecord;
        foreach (var week in new[] { "first-week", "second-week" })
        {
            var filtered = Accepted(journal, week, Learner) with { IsFiltered = true };
            var queued = Accepted(journal, $"queued-{week}", "other") with { Number = filtered.Number + 1 };
            journal.Write(new EventsAccepted(null, [filtered, queued]));
            journal.Now += TimeSpan.FromDays(8);
        }

        await journal.SweepAsync();

        Assert.Equal(["first-week filtered", "second-week filtered"], Describe(await ReadAsync(database, "a", cursor)));
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Without_a_sweep_no_record_is_read_twice(string provider)
    {
        var database = await AnyDatabase.OpenAsync(provider, _folder);
        using var journal = await WriteHistoryAsync(database, "a");
        await journal.SweepAsync();
        var queued = journal.Accept(1);
        journal.Accept(1, queued);
        await journal.FlushAsync();

        var reader = new JournalReader(database);
        var trails = new LearnerTrails(new LearnerRecords(new LearnerKey(null, Learner)));
        var read = new List<long>();
        await foreach (var (_, row) in new LearnerJournal(database, reader, window: 1).ReadAsync("a", 0, trails, default))
        {
            if (row is not null)
            {
                trails.Add(row);
                read.Add(row.Record);
            }
        }

        Assert.Equal(Expected, Describe(trails));
        Assert.Distinct(read);
        // The last record has a delivery, which proves that no sweep has passed it.
        Assert.Single(await reader.GetLastSummariesAsync("a", new(1, journal.State.LastRecord - 1), default));
        Assert.Empty(await reader.GetLastSummariesAsync("a", new(1, journal.State.LastRecord), default));
    }

    private static async Task<LearnerTrails> ReadAsync(
        Database database, string id, long after, Func<int, Task>? afterStep = null)
    {
        var journal = new LearnerJournal(database, new JournalReader(database), window: 2);
        var trails = new LearnerTrails(new LearnerRecords(new LearnerKey(null, Learner)));
        await foreach (var (step, (_, row)) in journal.ReadAsync(id, after, trails, default).Index())
        {
            if (row is not null)
            {
                trails.Add(row);
            }

            await (afterStep?.Invoke(step) ?? Task.CompletedTask);
        }

        return trails;
    }

    private static IEnumerable<string> Describe(LearnerTrails trails) =>
        trails.Matches.Select(match => $"{match.Trail.EventId} {match.Trail.Outcome}").Order(StringComparer.Ordinal);

    /// <summary>Writes records that have all expired. The replay stays queued, so its payload outlives the sweep.</summary>
    private static async Task<SimulatedJournal> WriteHistoryAsync(Database database, string id)
    {
        var journal = new SimulatedJournal(database, id);
        Deliver(Accepted(journal, "first", Learner));
        journal.Replay(Deliver(Accepted(journal, "collision", HashCollision.Ids.Second)));
        journal.Write(Accepted(journal, "filtered", Learner) with { IsFiltered = true });

        var batch = Accepted(journal, "batch", Learner);
        var parked = Accepted(journal, "parked", "other") with
        {
            Number = batch.Number + 1,
            // Only a record's header says whether it has deliveries.
            Payload = """{"user":{"id":"other","custom_fields":{"deliveries":2}}}"""u8.ToArray(),
        };
        journal.Write(new EventsAccepted(null, [batch, parked]));
        journal.Park(journal.State.Held.Find("parked")!);
        journal.Deliver(journal.Accept(1, journal.State.Held.Find("batch")!));
        Deliver(Accepted(journal, "last", Learner));
        await journal.FlushAsync();
        journal.Now += TimeSpan.FromDays(5);
        return journal;

        QueuedEvent Deliver(EventAccepted accepted)
        {
            journal.Write(accepted);
            var queued = journal.State.Held.Find(accepted.EventId)!;
            journal.Deliver(queued);
            return queued;
        }
    }

    private static EventAccepted Accepted(SimulatedJournal journal, string eventId, string learner) =>
        new(eventId, journal.Now, Encoding.UTF8.GetBytes($$$"""{"user":{"id":"{{{learner}}}"}}"""))
        {
            Number = journal.State.LastNumber + 1,
        };
}
