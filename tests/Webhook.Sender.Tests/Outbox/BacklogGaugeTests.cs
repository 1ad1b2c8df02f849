using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

[HasSystemTests]
public sealed class BacklogGaugeTests(ServiceDatabases databases) : IClassFixture<ServiceDatabases>
{
    private static readonly DateTimeOffset Start = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds()).AddHours(-1);

    [Theory]
    [InlineData(ServiceDatabases.Sqlite)]
    [InlineData(ServiceDatabases.PostgreSql)]
    [InlineData(ServiceDatabases.MariaDb)]
    public async Task Age_follows_the_oldest_unsent_event_across_instances(string kind)
    {
        var database = await databases.NewAsync(kind);
        var outbox = new LessonOutbox(database.Connect);
        Assert.Equal(new Backlog(0, null, null), await MeasureAsync(database, Start));
        await new OutboxTable(database.Connect).TryLeaseAsync("owner", CancellationToken.None);

        await database.CommitAsync(outbox, Lessons.Sample("customer-1", "first"));
        Assert.Equal(new Backlog(1, Start, Start), await MeasureAsync(database, Start));
        await database.CommitAsync(outbox, Lessons.Sample("customer-1", "second"));
        Assert.Equal(new Backlog(2, Start, Start), await MeasureAsync(database, Start.AddMinutes(1)));
        await database.ExecuteAsync("DELETE FROM lesson_outbox WHERE event_id = 'first'");
        var second = Start.AddMinutes(1);
        Assert.Equal(new Backlog(1, second, second), await MeasureAsync(database, Start.AddMinutes(2)));
        await database.ExecuteAsync("UPDATE lesson_outbox SET expires_at = '2100-01-01 00:00:00' WHERE event_id = 'second'");
        Assert.Equal(new Backlog(0, null, null), await MeasureAsync(database, Start.AddMinutes(3)));
    }

    [Theory]
    [InlineData(ServiceDatabases.Sqlite)]
    [InlineData(ServiceDatabases.PostgreSql)]
    [InlineData(ServiceDatabases.MariaDb)]
    public async Task Rows_for_a_full_queue_are_not_stalled_on_any_instance_while_their_subscription_gets_receipts(string kind)
    {
        var database = await databases.NewAsync(kind);
        var outbox = new LessonOutbox(database.Connect);
        var holder = new OutboxTable(database.Connect);
        await holder.TryLeaseAsync("holder", default);
        await database.CommitAsync(outbox, Lessons.Sample("full", "old"));
        Assert.Equal(new Backlog(1, Start, Start), await holder.MeasureBacklogAsync(Start, default));

        holder.FullQueues.Observe(new Rejected("full", "old", RejectReason.OutboxFull, null, ""));
        holder.FullQueues.Observe(new Accepted("other", "earlier"));
        var now = Start.AddHours(1);
        Assert.Equal(new Backlog(1, Start, null), await holder.MeasureBacklogAsync(now, default));
        Assert.Equal(new Backlog(1, Start, null), await MeasureAsync(database, now));

        await database.CommitAsync(outbox, Lessons.Sample("other", "new"));
        Assert.Equal(new Backlog(2, Start, now), await MeasureAsync(database, now));
        Assert.Equal(new Backlog(2, Start, Start), await MeasureAsync(database, now.AddHours(1)));
    }

    [Fact]
    public async Task Standby_instance_reports_the_gauges_until_it_stops()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite);
        var table = new OutboxTable(database.Connect);
        await table.TryLeaseAsync("stuck", CancellationToken.None);
        await database.CommitAsync(new LessonOutbox(database.Connect), Lessons.Sample("customer-1", "event-1"), Lessons.Sample("customer-2", "event-1"));
        await MeasureAsync(database, Start);

        // The events stay in the table even if the lease expires on a busy machine.
        var cluster = new FakeLessonEventSender { Answer = e => new Rejected(e.SubscriptionId, e.EventId, RejectReason.Overloaded, null, "Busy.") };
        await using (await ServiceInstance.StartAsync(database.Connect, cluster))
        {
            await Eventually.TrueAsync(() => OutboxGauges.Read(table.DatabaseName).Count == 4, "the gauges are reported");
            var gauges = OutboxGauges.Read(table.DatabaseName);
            Assert.Equal(2, gauges["webhook.outbox.unsent {event}"]);
            Assert.Equal(0, gauges["webhook.outbox.stray_tables {table}"]);
            Assert.InRange(gauges["webhook.outbox.oldest_age s"], 3_600, (DateTimeOffset.UtcNow - Start).TotalSeconds);
            Assert.InRange(gauges["webhook.outbox.stalled_age s"], 3_600, (DateTimeOffset.UtcNow - Start).TotalSeconds);
        }

        Assert.Empty(OutboxGauges.Read(table.DatabaseName));
    }

    [Fact]
    public void Long_outage_needs_bounded_space_and_never_overstates_an_age()
    {
        const int samples = 5_000;
        var age = BacklogAge.Parse("not a mark");
        for (var id = 1; id <= samples; id++)
        {
            age = age.Observe(1, id, Start.AddSeconds(5 * id));
        }

        var now = Start.AddSeconds(5 * samples);
        Assert.InRange(age.ToString().Length, 1, 2_000);
        Assert.Equal(Start.AddSeconds(5), age.OldestSeenAt);
        Assert.All([2, 1_000, 4_000, 4_900], id =>
        {
            var actual = 5.0 * (samples - id);
            Assert.InRange((now - BacklogAge.Parse(age.ToString()).Observe(id, samples, now).OldestSeenAt!.Value).TotalSeconds, 0.7 * actual, actual);
        });
    }

    private static Task<Backlog> MeasureAsync(ServiceDatabase database, DateTimeOffset now) =>
        new OutboxTable(database.Connect).MeasureBacklogAsync(now, CancellationToken.None);
}
