using System.Data.Common;
using Microsoft.Extensions.Logging.Testing;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

/// <summary>Many rejected rows, next to other subscriptions' events.</summary>
[HasSystemTests]
[Trait("Category", "Gate")]
public sealed class RejectedRowsTests(ServiceDatabases databases) : IClassFixture<ServiceDatabases>
{
    private readonly FakeLessonEventSender _cluster = new();
    private readonly FakeLogger _log = new();

    [Theory]
    [InlineData(ServiceDatabases.Sqlite, 0)]
    [InlineData(ServiceDatabases.Sqlite, 2)]
    [InlineData(ServiceDatabases.PostgreSql, 0)]
    [InlineData(ServiceDatabases.PostgreSql, 2)]
    [InlineData(ServiceDatabases.MariaDb, 0)]
    [InlineData(ServiceDatabases.MariaDb, 2)]
    public async Task Rejections_are_recorded_in_batches_and_each_row_keeps_its_own_reason(string kind, int keepDays)
    {
        var keep = TimeSpan.FromDays(keepDays);
        var database = await databases.NewAsync(kind, keep);
        var lessons = Enumerable.Range(0, 600).Select(i => Lessons.Sample($"bulk-{i % 3}", $"event-{i}")).ToList();
        await database.CommitAsync(
            new LessonOutbox(database.Connect), [.. lessons, Invalid("bulk-0"), Lessons.Sample("other", "valid")]);
        _cluster.Answer = e => e.EventId is "valid" or "invalid"
            ? null
            : new Rejected(e.SubscriptionId, e.EventId, RejectReason.Conflict, null, $@"'{e.EventId}'; \ @r0");
        var commands = 0;
        using var session = StartSession(new OutboxTable(Connect, keep));

        await DrainAsync(session);

        var reasons = await database.ReasonsAsync();
        Assert.Equal(lessons.Select(lesson => $@"Conflict: '{lesson.EventId}'; \ @r0"), reasons[..^1]);
        Assert.StartsWith("Invalid (lesson.title)", reasons[^1], StringComparison.Ordinal);
        Assert.Equal(601, _log.Collector.Count);
        Assert.InRange(commands, 1, 30);

        DbConnection Connect()
        {
            commands++;
            return database.Connect();
        }
    }

    [Theory]
    [InlineData(ServiceDatabases.Sqlite)]
    [InlineData(ServiceDatabases.PostgreSql)]
    [InlineData(ServiceDatabases.MariaDb)]
    public async Task Event_overtakes_other_subscriptions_backlogs_of_invalid_rows(string kind)
    {
        var database = await databases.NewAsync(kind);
        await database.CommitAsync(
            new LessonOutbox(database.Connect),
            [
                .. Enumerable.Repeat(Invalid("first"), 1_100), Lessons.Sample("first", "valid"),
                .. Enumerable.Repeat(Invalid("second"), 1_100), Lessons.Sample("second", "valid"),
                Lessons.Sample("other", "valid"),
            ]);
        using var session = StartSession(new OutboxTable(database.Connect));

        await DrainAsync(session);

        var valid = _cluster.Rendered.Where(e => e.EventId == "valid");
        Assert.Equal(["other", "first", "second"], valid.Select(e => e.SubscriptionId));
        Assert.Equal(2_200, (await database.ReasonsAsync()).Count);
    }

    [Fact]
    public async Task Subscription_with_invalid_rows_continues_although_every_poll_finds_other_events()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite);
        var outbox = new LessonOutbox(database.Connect);
        await database.CommitAsync(outbox, Enumerable.Repeat(Invalid("bulk"), 100));
        using var session = StartSession(new OutboxTable(database.Connect));
        await session.StepAsync();
        await database.CommitAsync(outbox, Lessons.Sample("bulk", "valid"));

        for (var i = 0; i < 15; i++)
        {
            await database.CommitAsync(outbox, Lessons.Sample("busy", $"event-{i}"));
            await session.StepAsync();
        }

        await session.EndAsync();
        Assert.Contains(_cluster.Rendered, e => e.EventId == "valid");
    }

    private static LessonCompleted Invalid(string subscription) =>
        Lessons.Sample(subscription, "invalid") with { Lesson = new Lesson("1", "") };

    /// <summary>The fake replies synchronously, so a step without work means that the outbox is empty.</summary>
    private static async Task DrainAsync(DispatchSession session)
    {
        await Eventually.TrueAsync(async () => !await session.StepAsync(), "every row has its receipt");
        await session.EndAsync();
    }

    private DispatchSession StartSession(OutboxTable table) =>
        new(table, _cluster, new ReceiptReporter(_log), TimeSpan.FromMinutes(5), CancellationToken.None);
}
