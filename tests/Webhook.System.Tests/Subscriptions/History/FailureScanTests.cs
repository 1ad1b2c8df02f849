using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.History;

public sealed class FailureScanTests : IDisposable
{
    private const string Id = "a";

    private readonly TempFolder _folder = new();
    private Database _database = null!;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    [Trait("Category", "Gate")]
    public async Task Pages_of_any_size_list_each_failed_attempt_once_newest_first(string provider)
    {
        using var journal = await OpenAsync(provider);
        var events = journal.Accept(4);
        Fail(journal, events[0]);
        journal.Deliver(events[0]);
        journal.Park(events[1]);
        var unsent = AttemptOf(journal, events[2]) with { Outcome = Outcome.TransformationFailed, Status = null };
        journal.Write(new TransformationFailed(unsent, journal.Now));
        Fail(journal, events[3]);
        string[] expected = ["e4", "e3", "e2", "e1"];
        for (var limit = 1; limit <= 5; limit++)
        {
            long? next = null;
            foreach (var ids in expected.Chunk(limit))
            {
                var page = await ReadAsync(journal, next, limit);
                Assert.Equal(ids, IdsOf(page));
                Assert.DoesNotContain("Ann", string.Concat(page.Attempts), StringComparison.Ordinal);
                next = page.Next;
            }

            Assert.Null(next);
        }
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task An_attempt_expires_after_the_retention_period_with_or_without_a_sweep()
    {
        using var journal = await OpenAsync();
        foreach (var e in journal.Accept(2))
        {
            Fail(journal, e);
            journal.Now += TimeSpan.FromDays(2);
        }

        Assert.Equal(["e2"], IdsOf(await ReadAsync(journal)));
        await journal.SweepAsync();
        Assert.Equal(["e2"], IdsOf(await ReadAsync(journal)));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task An_erased_id_is_hidden_on_every_page_even_if_its_attempt_was_in_flight()
    {
        using var journal = await OpenAsync();
        var events = journal.Accept(2);
        Fail(journal, events[0]);
        Fail(journal, events[1]);
        journal.Write(new EventsErased(["e1"], journal.Now));
        Fail(journal, events[0]);
        journal.Write(new EventAccepted("e1", journal.Now, "{}"u8.ToArray()) { Number = 3 });
        Fail(journal, journal.State.Held.Find("e1")!);
        // The erasure is no longer among the newest records.
        journal.Store(2 * JournalReader.Window, CommitBarrier.Create(journal.Now));

        var first = await ReadAsync(journal, limit: 2);
        Assert.Equal(["e1", ""], IdsOf(first));
        Assert.Equal(["e2", ""], IdsOf(await ReadAsync(journal, first.Next)));
    }

    [Fact]
    public async Task A_search_that_runs_out_of_time_says_so_and_can_be_continued()
    {
        using var journal = await OpenAsync();
        Fail(journal, journal.Accept(1)[0]);
        journal.Now += TimeSpan.FromHours(1);
        for (var i = 0; i < 5 * JournalReader.Window; i++)
        {
            journal.Write(CommitBarrier.Create(journal.Now));
        }

        var first = await ReadAsync(journal);
        Assert.Empty(first.Attempts);
        Assert.Equal(journal.Now, first.SearchedBackTo);
        var second = await ReadAsync(journal, first.Next);
        Assert.Equal(["e1"], IdsOf(second));
        Assert.Null(second.Next);
    }

    private static IEnumerable<string> IdsOf(AttemptList page) => page.Attempts.Select(attempt => attempt.EventId);

    private static AttemptRecord AttemptOf(SimulatedJournal journal, QueuedEvent e) =>
        new(e.EventId, e.PayloadRecord, journal.Now, 0, Outcome.Failed, 500, "Cannot store Ann", "Ann", TimedOut: false);

    private static void Fail(SimulatedJournal journal, QueuedEvent e) =>
        journal.Write(new AttemptFailed(AttemptOf(journal, e), FailureConsequence.None, null, journal.Now));

    private async Task<SimulatedJournal> OpenAsync(string provider = DatabaseProvider.Sqlite)
    {
        _database = await AnyDatabase.OpenAsync(provider, _folder);
        return new SimulatedJournal(_database, Id);
    }

    private async Task<AttemptList> ReadAsync(SimulatedJournal journal, long? before = null, int limit = 100)
    {
        await journal.FlushAsync();
        var state = journal.State;
        var start = new GenerationStart(state.CreationRecord)
        {
            FollowUps = state.FollowUps,
            FollowUpsFrom = state.FollowUpsFrom,
        };
        return await new FailureScan(new JournalReader(_database), Id, start, TimeSpan.Zero)
            .ReadAsync(journal.Now - SimulatedJournal.Policy.Retention, before, limit, CancellationToken.None);
    }
}
