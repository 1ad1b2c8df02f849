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

        await using var service = await ServiceHost.StartAsync(
            database.Connect, new FakeLessonEventSender(), options => options.KeepAccepted = TimeSpan.FromDays(2));

        await Eventually.TrueAsync(async () => (await database.KeptIdsAsync()).Count < 2, "the service purges");
        Assert.Equal(["47-hours-old"], await database.KeptIdsAsync());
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
    public void Full_queue_is_retried_every_five_minutes_and_losses_are_checked_every_ten_seconds()
    {
        Assert.Equal(TimeSpan.FromMinutes(5), DispatchTimes.Default.FullQueueBackoff);
        Assert.Equal(TimeSpan.FromSeconds(10), DispatchTimes.Default.CheckpointInterval);
    }

    [Fact]
    public void Keep_period_is_zero_by_default_and_at_most_3650_days()
    {
        var options = new LessonOutboxOptions();
        Assert.Equal(TimeSpan.Zero, options.KeepAccepted);
        options.KeepAccepted = TimeSpan.FromDays(3650);
        Assert.Throws<ArgumentOutOfRangeException>(() => options.KeepAccepted = TimeSpan.FromDays(3651));
    }
}
