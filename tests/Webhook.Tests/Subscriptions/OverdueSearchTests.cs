using LinqToDB;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain;
using Webhook.Persistence;
using Webhook.Persistence.Journal;

namespace Webhook.Tests.Subscriptions;

[HasSystemTests]
public sealed class OverdueSearchTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Finds_overdue_retries_queued_events_and_stale_rows_and_nothing_else(string provider)
    {
        var database = await AnyDatabase.OpenEmptyAsync(provider, _folder);
        await DatabaseSchema.CreateAsync(database, []);
        var table = new SubscriptionListTable(database);
        var start = DateTimeOffset.UtcNow;
        var now = start.AddMinutes(30);
        await table.UpsertAsync(
        [
            Row("overdue-retry", Phase.Waiting, 1, now.AddMinutes(-2)),
            Row("overdue-deferral", Phase.Idle, 1, now.AddMinutes(-2)),
            Row("queued", Phase.Idle, 3),
            Row("stale", Phase.Idle, 0),
            // MariaDB can cache a subquery's result under a case-insensitive key.
            Row("STALE", Phase.Idle, 0),
            Row("busy", Phase.Idle, 0),
            Row("empty", Phase.Idle, 0),
            Row("just-due", Phase.Waiting, 1, now.AddSeconds(-10)),
            Row("not-due", Phase.Waiting, 1, now.AddMinutes(2)),
            Row("paused", Phase.Paused, 3),
            Row("suspended", Phase.Suspended, 3),
            Row("cancelled", Phase.Cancelled, 3),
        ]);
        await using (var connection = database.Connect())
        {
            foreach (var (id, number, at) in new[]
            {
                ("stale", 6, start), ("busy", 6, start), ("busy", 7, now.AddMinutes(-2)), ("empty", 5, start),
                ("paused", 5, start)
            })
            {
                await connection.InsertAsync(new JournalRecord
                {
                    PersistenceId = SubscriptionActor.PersistenceIdOf(id),
                    SequenceNumber = number,
                    Created = at.UtcTicks,
                });
            }
        }

        var search = new OverdueSearch(table, database, new ClusterOptions());
        var found = new List<string>();
        for (var after = ""; after is not null;)
        {
            (var ids, _, after) = await search.PageAsync(after, 3, now, CancellationToken.None);
            found.AddRange(ids);
        }

        Assert.Equal(["overdue-deferral", "overdue-retry", "queued", "stale"], found);

        // Times in the future mean that the clock was set back, so each such subscription that may have work is checked.
        Assert.Equal(["busy"], (await search.PageAsync("", 100, start, CancellationToken.None)).SubscriptionIds);
        Assert.Equal(
            ["busy", "just-due", "not-due", "overdue-deferral", "overdue-retry", "queued", "stale"],
            (await search.PageAsync("", 100, start.AddHours(-1), CancellationToken.None)).SubscriptionIds);
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Due_late_retries_are_listed_apart_and_a_distant_one_hides_no_stale_row(string provider)
    {
        var database = await AnyDatabase.OpenEmptyAsync(provider, _folder);
        await DatabaseSchema.CreateAsync(database, []);
        var table = new SubscriptionListTable(database);
        var start = DateTimeOffset.UtcNow;
        var now = start.AddMinutes(30);
        await table.UpsertAsync(
        [
            Row("due", Phase.Suspended, 1, now.AddSeconds(-1)),
            Row("ended", Phase.Suspended, 1),
            Row("long-due", Phase.Suspended, 1, now.AddDays(-1)),
            Row("not-due", Phase.Suspended, 1, now.AddSeconds(5)),
            Row("stale", Phase.Suspended, 1, now.AddHours(12)),
        ]);
        await using (var connection = database.Connect())
        {
            await connection.InsertAsync(new JournalRecord
            {
                PersistenceId = SubscriptionActor.PersistenceIdOf("stale"),
                SequenceNumber = 6,
                Created = start.UtcTicks,
            });
        }

        var search = new OverdueSearch(table, database, new ClusterOptions());
        var page = await search.PageAsync("", 100, now, CancellationToken.None);
        Assert.Equal(["stale"], page.SubscriptionIds);
        Assert.Equal(["long-due", "due"], page.LateRetries);

        var afterClockWasSetBack = await search.PageAsync("", 100, start.AddHours(-1), CancellationToken.None);
        Assert.Equal(["long-due", "due", "not-due"], afterClockWasSetBack.LateRetries);
    }

    private static SubscriptionListRow Row(string id, Phase phase, int undelivered, DateTimeOffset? dueAt = null) =>
        new(id, "example.com", phase.ToString(), undelivered, 0, dueAt, 1, 5);
}
