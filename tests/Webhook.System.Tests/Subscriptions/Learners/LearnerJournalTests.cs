using System.Text.Json;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Domain.Verification;
using Webhook.Harness.Nodes;
using Webhook.Persistence;
using Webhook.Tests.Subscriptions.History;

namespace Webhook.Tests.Subscriptions.Learners;

public sealed class LearnerJournalTests : IDisposable
{
    /// <summary>Spellings that JSON escapes, that contain each other, or that are wildcards in SQL.</summary>
    private static readonly (string Id, string Email)[] Learners =
    [
        ("1", "Ann@Example.com"), ("11", "joann@example.com"), ("a\"b\\c", "O'Brien+lms@example.com"), ("学生", "zoë@bücher.example"),
        ("%_", "ILKE_I@example.com"), (HashCollision.Ids.First, ""), (HashCollision.Ids.Second, ""),
    ];

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task The_databases_selection_finds_what_reading_every_record_finds(string provider)
    {
        var database = await AnyDatabase.OpenAsync(provider, _folder);
        string[] ids = ["a", "A", "a-1", "a.1", "a_1", "b", "Zeta", "0"];
        foreach (var (seed, id) in ids.Index())
        {
            await WriteHistoryAsync(database, id, Generators.CreateRandom(seed), steps: seed % 3 == 0 ? 120 : 4 * seed);
        }

        var reader = new JournalReader(database);
        LearnerKey[] keys =
        [
            .. Learners.Select(learner => new LearnerKey(null, learner.Id)),
            .. Learners.Where(learner => learner.Email.Length > 0).Select(learner => new LearnerKey(learner.Email.ToLowerInvariant(), null)),
            new("ANN@EXAMPLE.COM", HashCollision.Ids.First), new("nobody@example.com", null),
        ];
        var all = new List<string>();
        var verified = await VerifyAsync(database, keys);
        foreach (var records in keys.Select(key => new LearnerRecords(key)))
        {
            var expected = new List<string>();
            foreach (var id in ids)
            {
                var trails = new LearnerTrails(records);
                await foreach (var row in reader.ReadAsync(new(id, 1, long.MaxValue, JournalRecords.WithPersonalData)))
                {
                    trails.Add(row);
                }

                expected.AddRange(Describe(id, trails));
            }

            // The small window splits the subscriptions into several batches, and is smaller than the long histories.
            foreach (var window in new[] { 30, JournalReader.Window })
            {
                var (seen, found) = await SearchAsync(new LearnerJournal(database, reader, window), records);
                Assert.Equal(ids.Order(StringComparer.Ordinal), seen.Order(StringComparer.Ordinal));
                Assert.Equal(expected.Order(StringComparer.Ordinal), found.Order(StringComparer.Ordinal));
            }

            // A recovery's single pass selects what the erasure's own scan would select.
            var scanned = await new LearnerJournal(database, reader)
                .CheckNextAsync(records, "", new HashSet<string>(), CancellationToken.None);
            Assert.Equal(
                scanned.InRecords.Order(StringComparer.Ordinal),
                verified.Where(s => s.Learners.Contains(records.Learner)).Select(s => s.Id).Order(StringComparer.Ordinal));

            Assert.Equal(records.Learner == keys[^1], expected.Count == 0);
            all.AddRange(expected);
        }

        Assert.All(
            ["delivered", "filtered", "dropped", "Parked", "Queue", "probable", "exact"],
            word => Assert.Contains(all, line => line.Contains(word, StringComparison.Ordinal)));
        var batch = await new LearnerJournal(database, reader).CheckNextAsync(new LearnerRecords(keys[^1]), "", ids.ToHashSet(), CancellationToken.None);
        Assert.Empty(batch.InRecords.Concat(batch.InSnapshots));
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task The_databases_selection_by_user_id_finds_what_reading_every_record_finds(string provider)
    {
        var database = await AnyDatabase.OpenAsync(provider, _folder);
        var reader = new JournalReader(database);
        var steps = new HashSet<HistoryStep>();
        foreach (var seed in Enumerable.Range(0, 6))
        {
            await WriteHistoryAsync(database, $"{seed}", Generators.CreateRandom(seed), steps: 120);
            var everything = new JournalQuery($"{seed}", 1, long.MaxValue);
            foreach (var learners in new[] { Learners[^1..], Learners[^2..], Learners })
            {
                var records = new UserIdRecords([.. learners.Select(learner => new KnownUserId(learner.Id, IsFormer: false))]);
                var condition = records.Candidates([new(1, long.MaxValue)], hasDroppedReplay: false, allSummaries: false);
                var expected = await FindAsync(everything with { Manifests = JournalRecords.WithPersonalData }, records);
                Assert.Equal(expected, await FindAsync(everything with { Where = condition }, records));
                steps.UnionWith(expected.Select(found => found.Step));
            }
        }

        Assert.Superset(new HashSet<HistoryStep> { HistoryStep.Accepted, HistoryStep.Summarized, HistoryStep.Delivered }, steps);

        ValueTask<List<(string EventId, HistoryStep Step)>> FindAsync(JournalQuery query, UserIdRecords records) =>
            reader.ReadAsync(query).SelectMany(HistoryEntry.In).Where(entry => records.Match(entry, isFormer: false) is not null)
                .Select(entry => (entry.EventId, entry.Step)).ToListAsync();
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    [Trait("Category", "Gate")]
    public async Task A_parked_event_without_a_record_is_found_in_the_snapshot(string provider)
    {
        var database = await AnyDatabase.OpenAsync(provider, _folder);
        string[] ids = ["0", "1"];
        foreach (var (i, id) in ids.Index())
        {
            using var journal = new SimulatedJournal(database, id);
            journal.Write(new EventAccepted("parked", journal.Now, Payload(Learners[i * 2])));
            journal.Park(journal.Held[0]);
            await journal.SweepAsync();
            // Version 0.3.0 deleted this record.
            await journal.DeleteRecordsAsync(2, 2);
        }

        var batch = await new LearnerJournal(database, new JournalReader(database))
            .CheckNextAsync(new LearnerRecords(new LearnerKey("ann@example.com", null)), "", ids.ToHashSet(), CancellationToken.None);
        Assert.Empty(batch.InRecords);
        Assert.Equal(["0"], batch.InSnapshots);
        var verified = await VerifyAsync(database, [new LearnerKey("ann@example.com", null)]);
        Assert.Equal("0", Assert.Single(verified, s => s.Learners.Count > 0).Id);
    }

    [Theory]
    [InlineData(-1, true)]
    [InlineData(0.5, true)]
    [InlineData(2, false)]
    public async Task A_search_skips_records_from_over_an_hour_before_its_start(double hoursAfterTheEvent, bool isSearched)
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        using var journal = new SimulatedJournal(database, "a");
        var records = new LearnerRecords(new LearnerKey(null, Learners[0].Id))
        {
            WrittenSince = journal.Now.AddHours(hoursAfterTheEvent),
        };
        journal.Write(new EventAccepted("e1", journal.Now, Payload(Learners[0])));
        await journal.FlushAsync();

        var batch = await new LearnerJournal(database, new JournalReader(database))
            .CheckNextAsync(records, "", new HashSet<string>(), CancellationToken.None);

        Assert.Equal(isSearched, batch.InRecords.Contains("a"));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_filtered_event_is_delivered_if_a_later_summary_has_its_replay()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        using var journal = new SimulatedJournal(database, "a");
        var e = new EventSummary(1, "e1");
        journal.Write(new EventsSummarized([e.Accepted(journal.Now, Payload(Learners[0])) with { IsFiltered = true }], journal.Now));
        journal.Write(new EventsSummarized([e.Delivered(journal.Now.AddDays(1))], journal.Now.AddDays(1)));
        await journal.FlushAsync();

        var (_, found) = await SearchAsync(new LearnerJournal(database, new JournalReader(database)), new LearnerRecords(new LearnerKey(null, Learners[0].Id)));
        Assert.StartsWith("a e1 #1 delivered", Assert.Single(found), StringComparison.Ordinal);
    }

    private static Task<List<SubscriptionReport>> VerifyAsync(Database database, LearnerKey[] learners) => Verifier.RunAsync(
        new NodeDatabase(database.Provider, database.Options.ConnectionOptions.ConnectionString!), learners: learners);

    private static async Task<(List<string> Seen, List<string> Found)> SearchAsync(LearnerJournal journal, LearnerRecords records)
    {
        var (seen, found) = (new List<string>(), new List<string>());
        SubscriptionBatch batch;
        do
        {
            batch = await journal.CheckNextAsync(records, seen.LastOrDefault(""), new HashSet<string>(), CancellationToken.None);
            seen.AddRange(batch.Ids);
            foreach (var id in batch.InRecords)
            {
                var trails = new LearnerTrails(records);
                await foreach (var (_, row) in journal.ReadAsync(id, 0, trails, CancellationToken.None).Where(step => step.Row is not null))
                {
                    trails.Add(row!);
                }

                found.AddRange(Describe(id, trails));
            }
        }
        while (!batch.IsLast);

        return (seen, found);
    }

    private static IEnumerable<string> Describe(string id, LearnerTrails trails) => trails.Matches.Select(m =>
        $"{id} {m.Trail.EventId} #{m.Trail.Number} {m.Trail.Outcome} {m.Trail.Place} {(m.IsProbable ? "probable" : "exact")} {m.At:O} {m.Trail.DeliveredAt:O} "
        + $"{m.Trail.Attempts.Count} {m.Trail.PayloadRecord} {m.Learner} {string.Join(' ', m.Keys)}");

    /// <summary>Writes acceptances, deliveries (some of them late), replays, drops and parked events, and sweeps now and then.</summary>
    private static async Task WriteHistoryAsync(Database database, string id, Random random, int steps)
    {
        using var journal = new SimulatedJournal(database, id);
        var delivered = new List<QueuedEvent>();
        for (var step = 0; step < steps; step++)
        {
            journal.Now += TimeSpan.FromMinutes(random.Next(1, 200));
            var queued = journal.State.Held.Queued.Values.FirstOrDefault();
            var held = journal.Held.Count == 0 ? null : journal.Held[random.Next(journal.Held.Count)];
            switch (random.Next(16))
            {
                case < 4 when queued is not null:
                    journal.Deliver(queued);
                    delivered.Add(queued);
                    break;
                case 4 when queued is not null:
                    journal.Park(queued);
                    break;
                case 5 when held is not null:
                    journal.Write(new EventDropped(held.EventId, journal.Now) { Learner = LearnerHash.FromPayload(held.Payload) });
                    await journal.DeleteDiscardedAsync();
                    break;
                case 6 when held is not null && journal.State.Held.IsParked(held.EventId):
                    journal.Replay(held);
                    break;
                case 7 when delivered is [.., var last] && journal.State.Held.Find(last.EventId) is null:
                    journal.Replay(last);
                    delivered.Clear();
                    break;
                case 8:
                    // Long pauses start new summaries.
                    journal.Now += TimeSpan.FromDays(random.Next(2) * 4);
                    await journal.SweepAsync();
                    break;
                default:
                    var number = journal.State.LastNumber + 1;
                    var eventId = journal.State.Held.Find("reused") is null && random.Next(4) == 0 ? "reused" : $"e{number}";
                    var accepted = new EventAccepted(eventId, journal.Now, Payload(Learners[random.Next(Learners.Length)]))
                    {
                        Number = number,
                        IsFiltered = random.Next(5) == 0,
                    };
                    journal.Write(random.Next(2) == 0 ? accepted : new EventsAccepted(null, [accepted]));
                    break;
            }
        }

        await journal.FlushAsync();
    }

    private static byte[] Payload((string Id, string Email) learner) =>
        JsonSerializer.SerializeToUtf8Bytes(new { user = new { id = learner.Id, name = "A Learner", email = learner.Email } });
}
