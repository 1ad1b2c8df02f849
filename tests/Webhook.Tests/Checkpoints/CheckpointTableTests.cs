using LinqToDB.Data;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Cluster.Checkpoints;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Sweeps;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Tests.Checkpoints;

[HasSystemTests]
public sealed class CheckpointTableTests : IDisposable
{
    private static readonly DateTimeOffset Noon = new(2026, 3, 1, 12, 0, 0, 250, TimeSpan.Zero);

    private readonly TempFolder _folder = new();
    private readonly DatabaseLosses _losses = new(new Measured().Meters, TimeProvider.System, NullLogger<DatabaseLosses>.Instance);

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

        _losses.Report(new DatabaseLoss(Noon, IsExact: true));
        var third = await table.ReadAsync("lessons", default);
        Assert.NotEqual(second.Epoch, third.Epoch);
        Assert.Equal(third.Epoch, (await table.ListAsync(default)).Epoch);
    }

    [Fact]
    public async Task Full_table_takes_no_new_outbox_until_checkpoints_expire()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        var table = TableOf(database);
        var checkpoint = new Checkpoint(Noon, (await table.ReadAsync("known", default)).Epoch);
        await table.WriteAsync("known", checkpoint, default);
        await database.ExecuteAsync(
            $"""
            WITH RECURSIVE n(i) AS (SELECT 2 UNION ALL SELECT i + 1 FROM n WHERE i < {CheckpointTable.MaxOutboxes})
            INSERT INTO webhook_checkpoints SELECT 'old-' || i, 0, 'e', 0, 0, 0 FROM n
            """,
            []);

        Assert.Null(await table.WriteAsync("new", checkpoint, default));
        Assert.NotNull(await table.WriteAsync("known", checkpoint, default));
        await table.DeleteBeforeAsync(DateTimeOffset.UtcNow - CheckpointTable.Lifetime, default);
        await table.WriteAsync("new", checkpoint, default);
        Assert.Equal(["known", "new"], (await table.ListAsync(default)).Outboxes.Select(outbox => outbox.Id));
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

    private CheckpointTable TableOf(Database database) => new(database, new DatabaseEpoch(database, _losses), TimeProvider.System);
}
