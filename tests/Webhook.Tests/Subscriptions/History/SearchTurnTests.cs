using Webhook.Cluster.Subscriptions.History;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.History;

public sealed class SearchTurnTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task One_subscriptions_searches_leave_a_slot_for_others_and_a_cancelled_search_never_starts()
    {
        using var folder = new TempFolder();
        var history = new EventHistory(new JournalReader(folder.OpenDatabase()));
        var slow = new TaskCompletionSource<string>();
        using var superseded = new CancellationTokenSource();
        var running = history.SearchAsync("busy", () => slow.Task, default);
        var cancelled = history.SearchAsync<string>("busy", () => throw new InvalidOperationException(), superseded.Token);
        var next = history.SearchAsync("busy", () => slow.Task, default);
        try
        {
            Assert.Equal("found", await history.SearchAsync("quiet", () => Task.FromResult("found"), default).WaitAsync(Timeout));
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
        var history = new EventHistory(new JournalReader(database)) { SearchTimeout = Timeout };
        var lookup = await history.LookupAsync("busy", new(1), default);

        // The search keeps the subscription's turn until the lookup has finished.
        var found = await history.SearchAsync(
            "busy", () => history.FindAsync(lookup, ["#1"], default).WaitAsync(Timeout), default);

        Assert.Equal("e1", found["#1"].EventId);
    }
}
