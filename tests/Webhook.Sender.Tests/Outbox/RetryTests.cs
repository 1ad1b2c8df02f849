using System.Data.Common;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

[HasSystemTests]
public sealed class RetryTests(ServiceDatabases databases) : IClassFixture<ServiceDatabases>
{
    public static TheoryData<string> Kinds => [ServiceDatabases.Sqlite, ServiceDatabases.PostgreSql, ServiceDatabases.MariaDb];

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Only_invalid_events_are_sent_again_unchanged_and_those_that_stay_invalid_are_skipped(string kind)
    {
        var database = await databases.NewAsync(kind);
        var outbox = new LessonOutbox(database.Connect);
        LessonCompleted[] fixable = [Lessons.Sample("a", "first"), Lessons.Sample("a", "second"), Lessons.Sample("b", "first")];
        var broken = Lessons.Sample("b", "broken") with { Lesson = new Lesson("1", "") };
        await database.CommitAsync(outbox, [.. fixable, broken, Lessons.Sample("a", "conflict")]);
        await SendAsync(database, new FakeLessonEventSender
        {
            Answer = e => new Rejected(
                e.SubscriptionId, e.EventId, e.EventId == "conflict" ? RejectReason.Conflict : RejectReason.Invalid, null, ""),
        });
        var upgraded = new FakeLessonEventSender();

        Assert.Equal(0, await outbox.RetryAsync([]));
        Assert.Equal(2, await outbox.RetryAsync(["a"]));
        Assert.Equal(0, await outbox.RetryAsync(["a"]));
        await SendAsync(database, upgraded);
        Assert.Equal(fixable[..2].Select(LessonPayload.ToRendered), upgraded.Rendered);

        Assert.Equal(1, await outbox.RetryAsync());
        await SendAsync(database, upgraded);
        Assert.Equal(LessonPayload.ToRendered(fixable[2]), upgraded.Rendered[2]);
        Assert.Equal(["Invalid", "Conflict"], (await database.ReasonsAsync()).Select(reason => reason.Split(' ', ':')[0]));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_row_is_skipped_only_if_a_later_row_of_the_same_event_was_accepted(string kind)
    {
        var database = await databases.NewAsync(kind, TimeSpan.FromDays(2));
        var outbox = new LessonOutbox(database.Connect);
        string[] ids = ["corrected", "resent", "earlier", "unaccepted", "other-customer", "other-case"];
        await database.CommitAsync(outbox, ids.Select(id => Lessons.Sample("a", id)));
        await database.ExecuteAsync("UPDATE lesson_outbox SET reason = 'Invalid: ', expires_at = '2100-01-01 00:00:00'");
        string[] kept =
        [
            "5000, 'a', 'corrected', TRUE", "2, 'a', 'resent', TRUE", "-1, 'a', 'earlier', TRUE", "7, 'a', 'unaccepted', FALSE",
            "8, 'b', 'other-customer', TRUE", "9, 'a', 'OTHER-CASE', TRUE",
            .. Enumerable.Range(10, OutboxDatabase.BatchSize).Select(id => $"{id}, 'a', 'unrelated', TRUE"),
        ];
        await database.ExecuteAsync(
            "INSERT INTO lesson_outbox_kept (id, subscription_id, event_id, accepted, payload, received_at) VALUES "
            + string.Join(", ", kept.Select(row => $"({row}, '', '2026-01-01 00:00:00')")));

        Assert.Equal(5, await outbox.RetryAsync());

        Assert.Equal(["corrected"], await database.ReadAsync("SELECT event_id FROM lesson_outbox WHERE reason IS NOT NULL"));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task The_purge_spares_an_expired_row_that_is_queued_again_after_it_was_selected(string kind)
    {
        var database = await databases.NewAsync(kind);
        var outbox = new LessonOutbox(database.Connect);
        await database.CommitAsync(outbox, Lessons.Sample("a", "retried"), Lessons.Sample("b", "expired"));
        await database.ExecuteAsync("UPDATE lesson_outbox SET reason = 'Invalid: ', expires_at = '2000-01-01 00:00:00'");
        var connections = 0;

        await new OutboxTable(database.Connect, open: RetryBeforeDeleteAsync).DeleteExpiredAsync(default);

        Assert.Equal(["retried"], await database.ReadAsync("SELECT event_id FROM lesson_outbox"));

        async Task RetryBeforeDeleteAsync(DbConnection connection, CancellationToken cancellation)
        {
            if (++connections == 2)
            {
                Assert.Equal(1, await outbox.RetryAsync(["a"], cancellation));
            }

            await connection.OpenAsync(cancellation);
        }
    }

    private static async Task SendAsync(ServiceDatabase database, ILessonEventSender cluster)
    {
        await using var service = await ServiceInstance.StartAsync(database.Connect, cluster);
        await database.UntilHandedOverAsync();
    }
}
