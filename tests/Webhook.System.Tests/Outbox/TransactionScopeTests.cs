using System.Data;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

public sealed class TransactionScopeTests(ServiceDatabases databases) : IClassFixture<ServiceDatabases>
{
    private const string Events = "SELECT event_id FROM lesson_outbox ORDER BY id";

    [Theory]
    [InlineData(ServiceDatabases.PostgreSql)]
    [InlineData(ServiceDatabases.MariaDb)]
    public async Task Event_commits_and_rolls_back_with_the_scope_whenever_the_connection_was_opened(string kind)
    {
        var database = await databases.NewAsync(kind);
        var outbox = new LessonOutbox(database.Connect);
        foreach (var opened in new[] { "before", "inside", "never" })
        {
            foreach (var outcome in new[] { "committed", "rolled-back" })
            {
                await using var connection = opened == "before" ? await database.OpenAsync() : database.Connect();
                using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
                if (opened == "inside")
                {
                    await connection.OpenAsync();
                }

                await outbox.AddAsync(Lessons.Sample("customer-1", $"{opened}:{outcome}:1"), connection);
                await outbox.AddAsync([Lessons.Sample("customer-1", $"{opened}:{outcome}:2")], connection);
                Assert.Equal(opened == "never" ? ConnectionState.Closed : ConnectionState.Open, connection.State);
                if (outcome == "committed")
                {
                    scope.Complete();
                }
            }
        }

        Assert.Equal(
            ["before:committed:1", "before:committed:2", "inside:committed:1", "inside:committed:2", "never:committed:1", "never:committed:2"],
            await database.ReadAsync(Events));
    }

    [Theory]
    [InlineData(ServiceDatabases.PostgreSql)]
    [InlineData(ServiceDatabases.MariaDb)]
    public async Task Typed_event_commits_and_rolls_back_with_the_scope(string kind)
    {
        var database = await databases.NewAsync(kind);
        var outbox = new LessonOutbox(database.Connect);
        foreach (var outcome in new[] { "committed", "rolled-back" })
        {
            var e = TypedEvent.Create("customer-1", outcome, "course.completed", DateTimeOffset.UtcNow);
            await using var connection = database.Connect();
            using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
            await outbox.AddEventAsync(e, connection);
            await outbox.AddEventAsync([e], connection);
            if (outcome == "committed")
            {
                scope.Complete();
            }
        }

        Assert.Equal(["committed", "committed"], await database.ReadAsync(Events));
    }

    [Fact]
    public async Task Event_shares_the_transaction_of_an_EF_Core_context()
    {
        var database = await databases.NewAsync(ServiceDatabases.PostgreSql);
        await database.ExecuteAsync("CREATE TABLE attempts (id int)");
        using (var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await using var lessons = new DbContext(new DbContextOptionsBuilder().UseNpgsql(database.Connect(), contextOwnsConnection: true).Options);
            await lessons.Database.ExecuteSqlRawAsync("INSERT INTO attempts VALUES (1)");
            await new LessonOutbox(database.Connect).AddAsync(Lessons.Sample("customer-1", "event-1"), lessons.Database.GetDbConnection());
            await lessons.Database.ExecuteSqlRawAsync("INSERT INTO attempts VALUES (2)");
            scope.Complete();
        }

        // xmin is the id of the transaction that wrote the row.
        Assert.Equal(
            ["3"],
            await database.ReadAsync(
                "SELECT count(*) FROM (SELECT xmin::text AS x FROM attempts UNION ALL SELECT xmin::text FROM lesson_outbox) written GROUP BY x"));
    }

    [Fact]
    public async Task Event_is_not_stored_if_it_would_commit_on_its_own()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite);
        var (outbox, lesson) = (new LessonOutbox(database.Connect), Lessons.Sample("customer-1", "event-1"));
        await using var connection = await database.OpenAsync();
        var noScope = await Assert.ThrowsAsync<InvalidOperationException>(() => outbox.AddAsync(lesson, connection));
        Assert.Contains("TransactionScope", noScope.Message, StringComparison.Ordinal);
        using (new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            var noSupport = await Assert.ThrowsAsync<NotSupportedException>(() => outbox.AddAsync(lesson, connection));
            Assert.Contains("DbTransaction", noSupport.Message, StringComparison.Ordinal);
        }

        Assert.Empty(await database.ReadAsync(Events));
    }
}
