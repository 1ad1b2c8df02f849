using System.Diagnostics;
using LinqToDB.Data;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.History;

public sealed class SearchTurnTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task One_subscriptions_searches_leave_a_slot_for_others_and_a_cancelled_search_never_starts()
    {
        var limiter = new SearchLimiter();
        var slow = new TaskCompletionSource<string>();
        using var superseded = new CancellationTokenSource();
        var running = limiter.RunAsync("busy", () => slow.Task, default);
        var cancelled = limiter.RunAsync<string>("busy", () => throw new InvalidOperationException(), superseded.Token);
        var next = limiter.RunAsync("busy", () => slow.Task, default);
        try
        {
            Assert.Equal("found", await limiter.RunAsync("quiet", () => Task.FromResult("found"), default).WaitAsync(Timeout));
            await superseded.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled.WaitAsync(Timeout));
        }
        finally
        {
            slow.SetResult("late");
        }

        Assert.Equal(["late", "late"], await Task.WhenAll(running, next).WaitAsync(Timeout));
    }

    [Fact]
    public async Task A_lookup_by_sequence_number_does_not_wait_for_a_running_search()
    {
        using var folder = new TempFolder();
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, folder);
        using var journal = new SimulatedJournal(database, "busy");
        journal.Deliver(journal.Accept(1));
        await journal.FlushAsync();
        var limiter = new SearchLimiter();
        var lookup = await EventLookup.CreateAsync(new JournalReader(database), "busy", new(1), Timeout, default);

        // The search keeps the subscription's turn until the lookup has finished.
        var found = await limiter.RunAsync(
            "busy", () => limiter.FindAsync(lookup, ["#1"], default).WaitAsync(Timeout), default);

        Assert.Equal("e1", found["#1"].EventId);
    }

    [Fact]
    public async Task A_lookup_by_id_that_gets_no_turn_gives_up_and_says_so()
    {
        using var folder = new TempFolder();
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, folder);
        var limiter = new SearchLimiter { MaxLookupWait = TimeSpan.FromMilliseconds(1) };
        var lookup = await JournalReaders.LookupAsync(new JournalReader(database), "busy", new(1));

        var found = await limiter.RunAsync(
            "busy", () => limiter.FindAsync(lookup, ["e1"], default).WaitAsync(Timeout), default);

        Assert.Empty(found);
        Assert.True(lookup.StoppedEarly);
    }

    [Fact]
    public async Task The_time_limit_of_a_scan_starts_with_its_first_window()
    {
        using var folder = new TempFolder();
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, folder);
        await database.WriteAsync(connection => connection.ExecuteAsync("""
            WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 60000)
            INSERT INTO journal (persistence_id, sequence_number, created, deleted, manifest, message)
            SELECT 'subscription-busy', n, 0, 0, 'an1', x'' FROM numbers
            """));
        var journal = new JournalReader(database);
        var all = new RecordRange(1, 60_000);
        var withoutTime = new JournalScan(journal, "busy", TimeSpan.Zero);
        await withoutTime.WindowsAsync(all, descending: true, default).CountAsync();
        Assert.True(withoutTime.StoppedEarly);

        var limit = TimeSpan.FromSeconds(2);
        var scan = new JournalScan(journal, "busy", limit);
        var waiting = Stopwatch.StartNew();
        await Eventually.TrueAsync(() => waiting.Elapsed > limit, "the scan has waited for longer than its limit");
        var last = await scan.WindowsAsync(all, descending: true, default).LastAsync();

        Assert.Equal((1L, false), (last.First, scan.StoppedEarly));
    }
}
