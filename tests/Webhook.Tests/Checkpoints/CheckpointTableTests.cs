using LinqToDB.Data;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Checkpoints;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Repair;
using Webhook.Cluster.Sweeps;
using Webhook.Cluster.Telemetry;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Tests.Checkpoints;

[HasSystemTests]
[Trait("Category", "Gate")]
public sealed class CheckpointTableTests : IDisposable
{
    private static readonly DateTimeOffset Noon = new(2026, 3, 1, 12, 0, 0, 250, TimeSpan.Zero);

    private readonly TempFolder _folder = new();
    private readonly DatabaseLosses _losses =
        new(new RepairRounds(), new Measured().Meters, TimeProvider.System, NullLogger<DatabaseLosses>.Instance);

    public static TheoryData<string> Providers => [DatabaseProvider.Sqlite, DatabaseProvider.PostgreSql, DatabaseProvider.MySql];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task Checkpoint_is_written_only_on_the_current_epoch_which_another_server_or_a_loss_replaces(string provider)
    {
        var database = await AnyDatabase.OpenAsync(provider, _folder);
        var table = TableOf(database);
        var first = await table.ReadAsync("lessons", default);
        Assert.Null(first.Checkpoint);
        var checkpoint = new Checkpoint(Noon, first.Epoch, Resending: 3, Incomplete: true);
        await table.WriteAsync("lessons", checkpoint with { Time = Noon.AddHours(-1) }, default);
        await table.WriteAsync("lessons", checkpoint, default);
        Assert.Equal(new CheckpointState(first.Epoch, checkpoint), await TableOf(database).ReadAsync("lessons", default));
        Assert.Null((await table.ReadAsync("Lessons", default)).Checkpoint);

        await database.ExecuteAsync("UPDATE webhook_epoch SET started_at = started_at - 60", []);
        var second = await table.WriteAsync("lessons", checkpoint with { Time = Noon.AddHours(1) }, default);
        Assert.NotEqual(first.Epoch, second!.Epoch);
        Assert.Equal(new CheckpointState(second.Epoch, checkpoint), await table.ReadAsync("lessons", default));

        _losses.Report(new DatabaseLoss(Noon, Noon, IsExact: true));
        var third = await table.ReadAsync("lessons", default);
        Assert.NotEqual(second.Epoch, third.Epoch);
        Assert.Equal(third.Epoch, (await table.ListAsync(default)).Epoch);
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task Loss_of_a_heartbeat_from_the_current_epoch_rewinds_the_checkpoints_written_since_to_before_the_loss_once(string provider)
    {
        var database = await AnyDatabase.OpenAsync(provider, _folder);
        var table = TableOf(database);
        var epoch = (await table.ReadAsync("running", default)).Epoch;
        await database.ExecuteAsync("UPDATE webhook_epoch SET created_at = created_at - 3000000", []);
        var now = DateTimeOffset.UtcNow;
        // The outboxes' clocks are unrelated to the cluster's. By theirs, it is noon now, and the loss began at 11:00.
        foreach (var (outbox, minutes) in new[] { ("running", 0), ("stopped-during-the-loss", -40), ("stopped-before-the-loss", -90) })
        {
            await table.WriteAsync(outbox, new Checkpoint(Noon.AddMinutes(minutes), epoch), default);
            await database.ExecuteAsync($"UPDATE webhook_checkpoints SET updated_at = {now.AddMinutes(minutes).UtcTicks} WHERE outbox = '{outbox}'", []);
        }

        var otherNode = TableOf(database);
        _losses.Report(new DatabaseLoss(now.AddHours(-1), LastConfirmed: now.AddMinutes(-1), IsExact: true));
        await Task.WhenAll(table.ReadAsync("running", default), otherNode.ReadAsync("running", default));

        var outboxes = (await table.ListAsync(default)).Outboxes.ToDictionary(outbox => outbox.Id);
        Assert.All(outboxes.Values, outbox => Assert.Equal("behind", outbox.Status));
        // Some databases stamp heartbeats in whole seconds.
        Assert.InRange(outboxes["running"].CheckedUntil, Noon.AddMinutes(-62), Noon.AddMinutes(-60).AddSeconds(1));
        Assert.InRange(outboxes["stopped-during-the-loss"].CheckedUntil, Noon.AddMinutes(-62), Noon.AddMinutes(-60));
        Assert.Equal(Noon.AddMinutes(-90), outboxes["stopped-before-the-loss"].CheckedUntil);
    }

    [Fact]
    public async Task Loss_from_before_the_current_epoch_rewinds_no_checkpoint()
    {
        var table = TableOf(await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder));
        var now = DateTimeOffset.UtcNow;
        await table.WriteAsync("lessons", new Checkpoint(Noon, (await table.ReadAsync("lessons", default)).Epoch), default);

        _losses.Report(new DatabaseLoss(now.AddHours(-1), LastConfirmed: now.AddSeconds(-5), IsExact: true));
        Assert.Equal(Noon, (await table.ReadAsync("lessons", default)).Checkpoint!.Time);
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Write_that_overlaps_the_replacement_of_its_epoch_is_rolled_back(string provider)
    {
        var database = await AnyDatabase.OpenAsync(provider, _folder);
        var table = TableOf(database);
        var first = (await table.ReadAsync("lessons", default)).Epoch;
        await table.WriteAsync("lessons", new Checkpoint(Noon, first), default);

        var last = await EpochOf(database).RunAsync(
            async (connection, epoch) =>
            {
                if (epoch == first)
                {
                    await EpochOf(database).ReplaceAsync(default);
                    await connection.ExecuteAsync("UPDATE webhook_checkpoints SET checked_until = checked_until + 1");
                }

                return epoch;
            },
            default);

        Assert.Equal(new CheckpointState(last, new Checkpoint(Noon, first)), await table.ReadAsync("lessons", default));
    }

    [Fact]
    public async Task Epoch_table_of_0_7_keeps_its_epoch_and_gets_the_new_column()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        await database.ExecuteAsync(
            """
            DROP TABLE IF EXISTS webhook_epoch;
            CREATE TABLE webhook_epoch (id int NOT NULL PRIMARY KEY, epoch varchar(64) NOT NULL, server varchar(64) NOT NULL, started_at bigint NOT NULL);
            INSERT INTO webhook_epoch VALUES (1, 'released', '', 0)
            """,
            []);
        await SchemaCreationService.CreateAsync(database, default);
        Assert.Equal("released", (await TableOf(database).ReadAsync("lessons", default)).Epoch);
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task Retiring_keeps_the_checkpoint_and_suppresses_silence_until_any_version_writes_again(string provider)
    {
        var database = await AnyDatabase.OpenAsync(provider, _folder);
        var clock = new FakeTimeProvider(DateTimeOffset.UtcNow);
        var table = new CheckpointTable(database, EpochOf(database), clock);
        var checkpoint = new Checkpoint(Noon, (await table.ReadAsync("a", default)).Epoch);
        string[] ids = ["a", "b", "c"];
        foreach (var id in ids)
        {
            await table.WriteAsync(id, checkpoint, default);
            await table.RetireAsync(id, default);
        }

        await table.WriteAsync("a", checkpoint, default);
        // Version 0.10.0 leaves retired_for as it is.
        await database.ExecuteAsync("UPDATE webhook_checkpoints SET updated_at = updated_at + 1 WHERE outbox = 'b'", []);
        clock.Advance(TimeSpan.FromMinutes(5));
        Assert.Empty(await table.ListSilentAsync(default));
        clock.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(["a", "b"], (await table.ListSilentAsync(default)).Select(o => o.Id).Order(StringComparer.Ordinal));
        Assert.True(await table.RetireAsync("c", default) is { Silent: false, Retired: true, Status: "current" });
        Assert.Equal(checkpoint, (await table.ReadAsync("c", default)).Checkpoint);
    }

    [Fact]
    public async Task Gauge_counts_an_incomplete_outbox_even_while_it_is_resending_until_it_is_retired()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        var clock = new FakeTimeProvider(DateTimeOffset.UtcNow);
        var table = new CheckpointTable(database, EpochOf(database), clock);
        var checkpoint = new Checkpoint(Noon, (await table.ReadAsync("a", default)).Epoch);
        await table.WriteAsync("a", checkpoint with { Incomplete = true, Resending = 1 }, default);
        await table.WriteAsync("b", checkpoint, default);
        var meters = new Measured().Meters;
        using var values = new MetricCollector<int>(meters, WebhookMeter.Name, "webhook.outboxes.incomplete");
        using var gauge = new OutboxGauges(meters, new CheckpointService(table, services: null!), clock);
        await gauge.StartAsync(default);

        await UntilGaugeAsync(values, clock, 1);
        await table.RetireAsync("a", default);
        await UntilGaugeAsync(values, clock, 0);
        await gauge.StopAsync(default);
    }

    [Fact]
    public async Task Gauge_counts_silent_outboxes_and_is_absent_while_the_table_is_unreadable()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        var clock = new FakeTimeProvider(DateTimeOffset.UtcNow);
        var table = new CheckpointTable(database, EpochOf(database), clock);
        await table.WriteAsync("a", new Checkpoint(Noon, (await table.ReadAsync("a", default)).Epoch), default);
        var meters = new Measured().Meters;
        using var values = new MetricCollector<int>(meters, WebhookMeter.Name, "webhook.outboxes.silent");
        using var gauge = new OutboxGauges(meters, new CheckpointService(table, services: null!), clock);
        await gauge.StartAsync(default);

        await UntilGaugeAsync(values, clock, 1);
        await database.ExecuteAsync("ALTER TABLE webhook_checkpoints RENAME TO unreadable", []);
        await UntilGaugeAsync(values, clock, null);
        await database.ExecuteAsync("ALTER TABLE unreadable RENAME TO webhook_checkpoints", []);
        await table.RetireAsync("a", default);
        await UntilGaugeAsync(values, clock, 0);
        await gauge.StopAsync(default);
    }

    [Fact]
    public async Task Table_with_1000_outboxes_takes_no_new_outbox_until_checkpoints_expire()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        var table = TableOf(database);
        var checkpoint = new Checkpoint(Noon, (await table.ReadAsync("known", default)).Epoch);
        await table.WriteAsync("known", checkpoint, default);
        await database.ExecuteAsync(
            """
            WITH RECURSIVE n(i) AS (SELECT 2 UNION ALL SELECT i + 1 FROM n WHERE i < 999)
            INSERT INTO webhook_checkpoints SELECT 'old-' || i, 0, 'e', 0, 0, 0, NULL FROM n
            """,
            []);

        Assert.NotNull(await table.WriteAsync("last", checkpoint, default));
        Assert.Null(await table.WriteAsync("new", checkpoint, default));
        Assert.NotNull(await table.WriteAsync("known", checkpoint, default));
        await table.DeleteBeforeAsync(DateTimeOffset.UtcNow - CheckpointTable.Lifetime, default);
        await table.WriteAsync("new", checkpoint, default);
        Assert.Equal(["known", "last", "new"], (await table.ListAsync(default)).Outboxes.Select(outbox => outbox.Id));
    }

    [Fact]
    public async Task Checkpoints_that_outlast_the_restore_of_an_older_versions_backup_are_deleted()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        var table = TableOf(database);
        await table.WriteAsync("lessons", new Checkpoint(Noon, (await table.ReadAsync("lessons", default)).Epoch), default);
        await SchemaCreationService.CreateAsync(database, default);
        Assert.Single((await table.ListAsync(default)).Outboxes);

        await database.WriteAsync(connection => connection.ExecuteAsync($"DELETE FROM {SweepTable.Name} WHERE id = {(int)Sweep.Checkpoints}"));
        await SchemaCreationService.CreateAsync(database, default);
        Assert.Empty((await table.ListAsync(default)).Outboxes);
    }

    private DatabaseEpoch EpochOf(Database database) => new(database, _losses, CheckpointTable.CreateRewind(TimeProvider.System));

    private CheckpointTable TableOf(Database database) => new(database, EpochOf(database), TimeProvider.System);

    private static Task UntilGaugeAsync(MetricCollector<int> values, FakeTimeProvider clock, int? expected) =>
        Eventually.TrueAsync(
            () =>
            {
                clock.Advance(TimeSpan.FromMinutes(1));
                values.Clear();
                values.RecordObservableInstruments();
                return values.LastMeasurement?.Value == expected;
            },
            $"the gauge is {expected}");
}
