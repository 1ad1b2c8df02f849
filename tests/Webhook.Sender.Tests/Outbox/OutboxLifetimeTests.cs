using Microsoft.Extensions.Logging;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

/// <summary>The periods that the manual gives, written as literals.</summary>
[HasSystemTests]
[Trait("Category", "Gate")]
public sealed class OutboxLifetimeTests(ServiceDatabases databases) : IClassFixture<ServiceDatabases>
{
    public static TheoryData<string> Kinds => [ServiceDatabases.Sqlite, ServiceDatabases.PostgreSql, ServiceDatabases.MariaDb];

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Service_deletes_kept_events_after_its_keep_period_and_no_sooner(string kind)
    {
        var database = await databases.NewAsync(kind, TimeSpan.FromDays(2));
        await database.InsertKeptAsync(hoursAgo: 47);
        await database.InsertKeptAsync(hoursAgo: 49);

        await using var service = await ServiceHost.StartAsync(database.Connect, new FakeLessonEventSender());

        await Eventually.TrueAsync(async () => (await database.KeptIdsAsync()).Count < 2, "the service purges");
        Assert.Equal(["47-hours-old"], await database.KeptIdsAsync());
    }

    [Fact]
    public async Task Service_purges_the_next_batch_at_once_after_a_full_one()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, TimeSpan.FromDays(2));
        await database.InsertKeptAsync(hoursAgo: 49);
        await database.ExecuteAsync(
            """
            WITH RECURSIVE numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 2500)
            INSERT INTO lesson_outbox_kept (id, subscription_id, event_id, payload, accepted, received_at)
            SELECT id + n, subscription_id, event_id || n, payload, accepted, received_at FROM lesson_outbox_kept, numbers
            """);
        Assert.Equal(2_501, (await database.KeptIdsAsync()).Count);

        await using var service = await ServiceHost.StartAsync(database.Connect, new FakeLessonEventSender());

        // Otherwise the next batch follows after a minute.
        await Eventually.TrueAsync(async () => await database.KeptIdsAsync() is [], "the service purges all", seconds: 30);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Kept_events_outlast_an_outage_and_an_incomplete_outbox_and_only_a_real_purge_is_recorded(string kind)
    {
        var database = await databases.NewAsync(kind, TimeSpan.FromDays(2));
        var table = new OutboxTable(database.Connect, TimeSpan.FromDays(2));
        await table.TryLeaseAsync("holder", default);
        var local = await table.Checkpoints.ReadAsync(default);
        await table.Checkpoints.SetLastWrittenAsync(local.OutboxId, local.Now.AddHours(-60), default);
        await database.InsertKeptAsync(hoursAgo: 107);
        Assert.Equal(["107-hours-old"], await PurgeAsync());
        Assert.Null((await table.Checkpoints.ReadAsync(default)).PurgedUntil);

        await database.InsertKeptAsync(hoursAgo: 120);
        Assert.Equal(["107-hours-old"], await PurgeAsync());

        await table.Checkpoints.SetIncompleteAsync(local.Now, default);
        await table.Checkpoints.SetLastWrittenAsync(local.OutboxId, local.Now, default);
        await database.InsertKeptAsync(hoursAgo: 769);
        Assert.Equal(["107-hours-old"], await PurgeAsync());
        var purged = (await table.Checkpoints.ReadAsync(default)).PurgedUntil;
        Assert.InRange(purged!.Value, local.Now.AddHours(-120.1), local.Now.AddHours(-119.9));

        await table.Checkpoints.SetIncompleteAsync(null, default);
        Assert.Empty(await PurgeAsync());

        async Task<List<string>> PurgeAsync()
        {
            await KeptEventPurge.PurgeBatchAsync(table, usesCheckpoints: true, default);
            return await database.KeptIdsAsync();
        }
    }

    [Theory]
    [InlineData(70, true, false)]
    [InlineData(50, true, true)]
    [InlineData(70, false, true)]
    [InlineData(0.005, true, true)]
    [InlineData(0, false, false)]
    public async Task Resend_that_leaves_out_kept_events_leaves_the_outbox_incomplete_unless_it_starts_now(
        double sinceHours, bool wasAccepted, bool staysIncomplete)
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, TimeSpan.FromDays(2));
        var table = new OutboxTable(database.Connect, TimeSpan.FromDays(2));
        await table.TryLeaseAsync("holder", default);
        await table.Checkpoints.SetIncompleteAsync(DateTimeOffset.UtcNow.AddHours(-59), default);
        await database.InsertKeptAsync(hoursAgo: 60);
        await database.ExecuteAsync($"UPDATE lesson_outbox_kept SET accepted = {wasAccepted}");

        await new LessonOutbox(database.Connect).ResendAsync(DateTimeOffset.UtcNow.AddHours(-sinceHours));

        Assert.Equal(staysIncomplete, (await table.Checkpoints.PeekAsync(default)).IncompleteAt is not null);
    }

    [Theory]
    [InlineData(true, "60-hours-old")]
    [InlineData(false, null)]
    public async Task Service_counts_the_period_from_its_last_checkpoint_unless_it_writes_none(bool autoResend, string? left)
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, TimeSpan.FromDays(2));
        await new OutboxTable(database.Connect).TryLeaseAsync("holder", default);
        var friday = DateTimeOffset.UtcNow.AddHours(-60).ToUnixTimeMilliseconds();
        await database.ExecuteAsync($"UPDATE lesson_outbox SET subscription_id = '0123456789abcdef {friday} -' WHERE id = 0");
        await database.InsertKeptAsync(hoursAgo: 60);
        await database.InsertKeptAsync(hoursAgo: 109);
        var unavailable = new RestorableCluster { IgnoresCheckpoints = true };

        await using var service = await ServiceHost.StartAsync(database.Connect, unavailable, o => o.AutoResend = autoResend);

        await Eventually.TrueAsync(async () => (await database.KeptIdsAsync()).Count < 2, "the service purges");
        Assert.Equal(left, (await database.KeptIdsAsync()).SingleOrDefault());
        unavailable.IgnoresCheckpoints = false;
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Upgraded_service_creates_the_table_for_kept_events_by_itself(string kind)
    {
        var database = await databases.NewAsync(kind, keepAccepted: TimeSpan.Zero);
        await database.CommitAsync(new LessonOutbox(database.Connect), Lessons.Sample("a", "event-1"));

        await using var service = await ServiceHost.StartAsync(database.Connect, new FakeLessonEventSender());

        await database.UntilHandedOverAsync();
        Assert.Equal(["event-1"], await database.KeptIdsAsync());
        Assert.DoesNotContain(service.Log, line => line.Level >= LogLevel.Warning);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Lease_lasts_ten_seconds_so_that_a_standby_takes_over_within_15(string kind)
    {
        var database = await databases.NewAsync(kind);
        var start = DateTimeOffset.UtcNow;

        Assert.True(await new OutboxTable(database.Connect).TryLeaseAsync("holder", default));

        // MySQL and SQLite store whole seconds.
        Assert.Equal(1, await database.CountExpiringAsync(start.AddSeconds(8), DateTimeOffset.UtcNow.AddSeconds(11)));
    }

    [Fact]
    public void Full_queue_is_retried_every_minute_and_losses_are_checked_every_ten_seconds()
    {
        Assert.Equal(TimeSpan.FromMinutes(1), DispatchTimes.Default.FullQueueBackoff);
        Assert.Equal(TimeSpan.FromSeconds(10), DispatchTimes.Default.CheckpointInterval);
    }

    [Fact]
    public void Keep_period_is_two_days_by_default_and_at_most_3650_days()
    {
        var options = new LessonOutboxOptions();
        Assert.Equal(TimeSpan.FromDays(2), options.KeepAccepted);
        options.KeepAccepted = TimeSpan.FromDays(3650);
        Assert.Throws<ArgumentOutOfRangeException>(() => options.KeepAccepted = TimeSpan.FromDays(3651));
    }
}
