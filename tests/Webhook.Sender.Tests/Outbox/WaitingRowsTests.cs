using System.Collections.Concurrent;
using System.Data.Common;
using System.Globalization;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

/// <summary>Rows that wait for a full queue, next to other subscriptions' events.</summary>
[HasSystemTests]
public sealed class WaitingRowsTests(ServiceDatabases databases) : IClassFixture<ServiceDatabases>
{
    private const int Waiting = 3_000;

    private static readonly TimeSpan Keep = TimeSpan.FromDays(2);
    private static readonly DispatchTimes Fast = DispatchTimes.Default with { FullQueueBackoff = TimeSpan.FromMilliseconds(200) };

    private readonly FakeLessonEventSender _cluster = new();
    private volatile bool _isFull = true;

    [Fact]
    public async Task A_waiting_event_that_was_erased_is_not_sent_when_the_queue_has_room()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite);
        var outbox = new LessonOutbox(database.Connect);
        var erased = Lessons.Sample("full", "erased") with { User = new User("ann", "Ann", "ann@example.com") };
        await database.CommitAsync(outbox, erased, Lessons.Sample("full", "next"));
        var accepted = new ConcurrentQueue<string>();
        _cluster.Answer = e => _isFull ? Full(e) : Accept(e);
        using var session = StartSession(new OutboxTable(database.Connect), backoff: TimeSpan.FromSeconds(2));
        // SQLite and the fake are synchronous, so the backoff has just begun when the step returns.
        await session.StepAsync();
        Assert.Equal(["erased"], Sent("full").Distinct());

        Assert.Equal(1, await outbox.EraseLearnerAsync(id: "ann"));
        _isFull = false;

        await StepUntilAsync(session, () => accepted.Contains("next"), "the next event is sent");
        await session.EndAsync();
        Assert.Equal(["next"], accepted);

        Accepted Accept(RenderedEvent e)
        {
            accepted.Enqueue(e.EventId);
            return new Accepted(e.SubscriptionId, e.EventId);
        }
    }

    [Fact]
    public async Task An_outbox_uses_at_most_five_connections_however_many_subscriptions_wait()
    {
        const int Subscriptions = 30;
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        var inUse = 0;
        var counts = new ConcurrentBag<int>();
        var table = new OutboxTable(database.Connect, Keep, OpenAsync);
        var outbox = new LessonOutbox([table], logger: null);
        await database.CommitAsync(outbox, Enumerable.Range(0, Subscriptions).Select(i => Lessons.Sample($"full-{i}", "event")));
        _cluster.Answer = e => Sent(e.SubscriptionId).Count == 1 ? Full(e) : null;
        using var dispatcher = new OutboxDispatcher(
            table, outbox, _cluster, autoResend: true, Fast, NullLogger<LessonOutbox>.Instance);

        await dispatcher.StartAsync(default);
        await database.UntilHandedOverAsync();
        await dispatcher.StopAsync(default);

        Assert.InRange(counts.Max(), 1, 5);

        async Task OpenAsync(DbConnection connection, CancellationToken cancellation)
        {
            counts.Add(Interlocked.Increment(ref inUse));
            connection.Disposed += (_, _) => Interlocked.Decrement(ref inUse);
            // Imitates a server's latency. SQLite is synchronous, so its reads would hardly overlap.
            await Task.Delay(10, cancellation);
            await connection.OpenAsync(cancellation);
        }
    }

    [Theory]
    [SystemTest]
    [InlineData(ServiceDatabases.Sqlite)]
    [InlineData(ServiceDatabases.PostgreSql)]
    [InlineData(ServiceDatabases.MariaDb)]
    public async Task Polls_skip_the_waiting_rows_but_every_event_among_them_is_sent_in_order(string kind)
    {
        var database = await databases.NewAsync(kind, Keep);
        var table = new OutboxTable(database.Connect, Keep);
        var outbox = new LessonOutbox([table], logger: null);
        var waiting = Enumerable.Range(0, Waiting).Select(i => Lessons.Sample("full", $"event-{i}")).ToList();
        await database.CommitAsync(
            outbox, [Lessons.Sample("well", "old"), Lessons.Sample("fixed", "old"), .. waiting, Lessons.Sample("well", "new")]);
        _cluster.Answer = e => e.SubscriptionId switch
        {
            "full" when _isFull => Full(e),
            "fixed" when Sent("fixed").Count == 1 => new Rejected("fixed", e.EventId, RejectReason.Invalid, null, ""),
            _ => null,
        };
        using var session = StartSession(table);
        await StepUntilAsync(session, () => session.CopiesFrom > Waiting / 2, "polls start after most waiting rows");

        await outbox.RetryAsync();
        await StepUntilAsync(session, () => Sent("fixed").Count == 2, "the retried event is sent");
        await outbox.ResendAsync(DateTimeOffset.MinValue, ["well"]);
        await StepUntilAsync(session, () => Sent("well").Count == 4, "the kept events are resent");
        Assert.Equal(["old", "new", "old", "new"], Sent("well"));

        _isFull = false;
        await StepUntilAsync(session, () => Sent("full")[^1] == waiting[^1].EventId, "the waiting rows drain");
        await session.EndAsync();
        Assert.Equal(waiting.Select(lesson => lesson.EventId), Sent("full").Distinct());
    }

    [Fact]
    [SystemTest]
    public async Task Polling_and_counting_resent_events_do_not_read_the_waiting_rows()
    {
        const int Rows = 200_000;
        var created = await databases.NewAsync(ServiceDatabases.PostgreSql, Keep);
        var database = new ServiceDatabase(() => new NpgsqlConnection($"{created.Connect().ConnectionString};Pooling=false"));
        await database.ExecuteAsync($"""
            ALTER TABLE lesson_outbox SET (autovacuum_enabled = false);
            INSERT INTO lesson_outbox (subscription_id, event_id, payload)
              SELECT CASE WHEN i IN (1, {Rows}) THEN 'well' ELSE 'full' END, 'e' || i, '' FROM generate_series(1, {Rows}) i;
            ANALYZE lesson_outbox
            """);
        _cluster.Answer = e => e.SubscriptionId == "full" ? Full(e) : new Accepted(e.SubscriptionId, e.EventId);
        var table = new OutboxTable(database.Connect, Keep);
        using var session = StartSession(table);
        await StepUntilAsync(session, () => session.CopiesFrom > Rows / 2, "polls start after most waiting rows");
        var before = await CountReadRowsAsync();

        for (var i = 0; i < 10; i++)
        {
            await session.StepAsync();
            Assert.Equal(0, await table.Kept!.CountUnsentCopiesAsync(session.CopiesFrom, default));
        }

        await session.EndAsync();
        // On a slow machine, a full scan can fall due meanwhile.
        Assert.InRange(await CountReadRowsAsync() - before, 1, 3 * Rows);

        async Task<long> CountReadRowsAsync() => long.Parse(
            (await database.ReadAsync("""
                SELECT (SELECT sum(seq_tup_read) FROM pg_stat_user_tables) + (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes)
                """))[0],
            CultureInfo.InvariantCulture);
    }

    private static Rejected Full(RenderedEvent e) => new(e.SubscriptionId, e.EventId, RejectReason.OutboxFull, null, "");

    private static Task StepUntilAsync(DispatchSession session, Func<bool> isDone, string what) => Eventually.TrueAsync(
        async () =>
        {
            await session.StepAsync();
            return isDone();
        },
        what);

    private DispatchSession StartSession(OutboxTable table, TimeSpan? backoff = null) =>
        new(table, _cluster, new ReceiptReporter(NullLogger.Instance), backoff ?? Fast.FullQueueBackoff, CancellationToken.None);

    private List<string> Sent(string subscription) =>
        [.. _cluster.Rendered.Where(e => e.SubscriptionId == subscription).Select(e => e.EventId)];
}
