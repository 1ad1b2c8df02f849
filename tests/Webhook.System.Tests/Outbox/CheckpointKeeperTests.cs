using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

[Trait("Category", "Gate")]
public sealed class CheckpointKeeperTests(ServiceDatabases databases) : IClassFixture<ServiceDatabases>
{
    private static readonly TimeSpan Keep = TimeSpan.FromDays(2);
    private static readonly DispatchTimes Fast = DispatchTimes.Default with
    {
        CheckpointInterval = TimeSpan.FromMilliseconds(200),
        CheckpointTimeout = TimeSpan.FromMinutes(1),
    };

    private static readonly RestorableCluster.Backup Empty = new([], null, HasSubscriptions: false);

    private readonly RestorableCluster _cluster = new();

    public static TheoryData<string> Kinds => [ServiceDatabases.Sqlite, ServiceDatabases.PostgreSql, ServiceDatabases.MariaDb];

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Events_that_a_restore_lost_are_resent_in_order_and_counted_apart_from_duplicates(string kind)
    {
        using var counted = new Counted(OutboxMetrics.Recovered);
        var database = await databases.NewAsync(kind, Keep);
        await using var service = await StartAsync(database);
        await SendAsync(database, service, "in-backup");
        var backup = _cluster.Database;
        await SendAsync(database, service, "lost-1", "lost-2");

        _cluster.Restore(backup);
        await UntilCurrentAsync();

        Assert.Equal(["in-backup", "lost-1", "lost-2"], _cluster.Database.Events);
        await Eventually.TrueAsync(() => counted.Total == 2, "only the lost events are counted");
        Assert.Contains(
            Warnings(service),
            line => line.Contains("lost records", StringComparison.Ordinal)
                && line.Contains("Resending", StringComparison.Ordinal));
        Assert.False(_cluster.Database.Checkpoint!.Incomplete);
        Assert.Null(Ids.CheckOutboxId(_cluster.OutboxId));
        Assert.Empty(await database.ReasonsAsync());
    }

    [Fact]
    public async Task Restart_of_the_cluster_resends_only_the_latest_events_and_is_quiet()
    {
        using var counted = new Counted(OutboxMetrics.Recovered);
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        await using var service = await StartAsync(database);
        await database.CommitAsync(service.Outbox, Lessons.Sample("nobody", "rejected"));
        await SendAsync(database, service, "old", "latest");
        await SetReceivedAsync(database, "old", TimeSpan.FromHours(-1));
        await database.ExecuteAsync($"UPDATE lesson_outbox_kept SET received_at = {At(TimeSpan.FromMinutes(1))} WHERE event_id <> 'old'");

        _cluster.Restore(_cluster.Database with { Checkpoint = _cluster.Database.Checkpoint! with { Time = DateTimeOffset.UtcNow } });
        await UntilCurrentAsync();

        Assert.Equal(5, _cluster.Sends);
        Assert.Empty(Warnings(service));
        Assert.Equal(0, counted.Total);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Nothing_is_resent_after_a_graceful_shutdown_however_often_the_cluster_and_the_service_restart(string kind)
    {
        var database = await databases.NewAsync(kind, Keep);
        await using (var service = await StartAsync(database))
        {
            await SendAsync(database, service, "event-1", "event-2");
        }

        Assert.Equal([""], await database.ReadAsync("SELECT event_id FROM lesson_outbox WHERE id = 0"));
        _cluster.Restore(_cluster.Database);
        await using var restarted = await StartAsync(database);
        await SendAsync(database, restarted);
        _cluster.Restore(_cluster.Database);
        await SendAsync(database, restarted);

        Assert.Equal(2, _cluster.Sends);
        Assert.Empty(Warnings(restarted));
    }

    [Fact]
    public async Task Loss_just_before_a_graceful_shutdown_is_queued_before_the_final_checkpoint_covers_it()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        await using (var service = await ServiceInstance.StartAsync(
            database.Connect, _cluster, Keep, times: Fast with { CheckpointInterval = TimeSpan.FromHours(1) }))
        {
            await UntilCurrentAsync();
            var backup = _cluster.Database;
            await database.CommitAsync(service.Outbox, Lessons.Sample("customer-1", "lost"));
            await database.UntilHandedOverAsync();
            _cluster.Restore(backup);
        }

        Assert.Equal(1, _cluster.Database.Checkpoint!.Resending);
        await using var restarted = await StartAsync(database);
        await Eventually.TrueAsync(() => _cluster.Database.Events is ["lost"], "the next start sends the queued event");
    }

    [Fact]
    public async Task Shutdown_gives_up_on_a_silent_cluster_with_a_warning_and_releases_the_lease()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        var service = await ServiceInstance.StartAsync(
            database.Connect, _cluster, Keep, times: Fast with { CheckpointTimeout = TimeSpan.FromMilliseconds(300) });
        await UntilCurrentAsync();
        _cluster.IgnoresCheckpoints = true;
        await service.DisposeAsync();

        Assert.Contains("final checkpoint", Assert.Single(Warnings(service)), StringComparison.Ordinal);
        Assert.Equal([""], await database.ReadAsync("SELECT event_id FROM lesson_outbox WHERE id = 0"));
    }

    [Fact]
    public async Task Instance_that_has_lost_the_lease_writes_no_final_checkpoint()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        await using (await ServiceInstance.StartAsync(database.Connect, _cluster, Keep, times: Fast with { CheckpointInterval = TimeSpan.FromHours(1) }))
        {
            await UntilCurrentAsync();
            await database.ExecuteAsync("UPDATE lesson_outbox SET event_id = 'another instance' WHERE id = 0");
        }

        Assert.Equal(1, _cluster.Reads);
    }

    [Fact]
    public async Task Outbox_whose_checkpoints_a_copy_overwrites_warns_once_and_is_incomplete_until_it_has_resent_under_its_own_id()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        _cluster.BeforeRead = checkpoint => checkpoint with { Time = checkpoint.Time.AddMilliseconds(100) };
        await using var service = await StartAsync(database);
        await Eventually.TrueAsync(() => _cluster.Database.Checkpoint?.Incomplete == true, "the outbox is incomplete");
        await SendAsync(database, service);
        var shared = _cluster.OutboxId;

        var warning = Assert.Single(Warnings(service));
        var reset = warning[warning.IndexOf("UPDATE", StringComparison.Ordinal)..];
        Assert.Contains(reset, Repository.Read("docs", "outbox.md"), StringComparison.Ordinal);
        _cluster.BeforeRead = checkpoint => checkpoint;
        await database.ExecuteAsync(reset);
        await SendAsync(database, service);
        Assert.NotEqual(shared, _cluster.OutboxId);
        Assert.True(_cluster.Database.Checkpoint!.Incomplete);

        await service.Outbox.ResendAsync(DateTimeOffset.UtcNow);
        await Eventually.TrueAsync(() => !_cluster.Database.Checkpoint!.Incomplete, "the outbox is complete");
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Check_in_progress_does_not_undo_the_reset_of_the_id(string kind)
    {
        var database = await databases.NewAsync(kind, Keep);
        var table = new OutboxTable(database.Connect);
        await table.TryLeaseAsync("instance", default);
        var before = await table.Checkpoints.ReadAsync(default);
        await database.ExecuteAsync("UPDATE lesson_outbox SET subscription_id = '' WHERE id = 0");
        await table.Checkpoints.SetLastWrittenAsync(before.OutboxId, before.Now, default);
        Assert.NotEqual(before.OutboxId, (await table.Checkpoints.ReadAsync(default)).OutboxId);
    }

    [Fact]
    public async Task Older_checkpoint_causes_a_resend_even_on_the_same_epoch()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        RestorableCluster.Backup backup;
        await using (var service = await StartAsync(database))
        {
            await SendAsync(database, service);
            backup = _cluster.Database;
            await SendAsync(database, service, "lost");
        }

        _cluster.Restore(backup, keepsEpoch: true);
        await using var restarted = await StartAsync(database);
        await database.CommitAsync(restarted.Outbox, Lessons.Sample("customer-1", "new"));
        await Eventually.TrueAsync(() => _cluster.Database.Events is ["lost", "new"], "the lost event goes ahead of the new one");
    }

    [Fact]
    public async Task Receipt_that_is_still_on_its_way_from_the_lost_database_is_discarded()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        await using var service = await StartAsync(database);
        await SendAsync(database, service);
        var backup = _cluster.Database;

        // The receipt arrives at the last moment, when the outbox cancels its send.
        var isFirst = 1;
        _cluster.BeforeReceipt = async (_, cancellation) =>
            await Task.Delay(Interlocked.Exchange(ref isFirst, 0) == 1 ? Timeout.Infinite : 0, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await database.CommitAsync(service.Outbox, Lessons.Sample("customer-1", "in-flight"));
        await Eventually.TrueAsync(() => _cluster.Database.Events is ["in-flight"], "the old database has the event");
        _cluster.Restore(backup);

        await database.UntilHandedOverAsync();
        Assert.Equal(["in-flight"], _cluster.Database.Events);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Empty_database_gets_no_resend_and_what_it_rejected_is_resent_after_the_restore(string kind)
    {
        var database = await databases.NewAsync(kind, Keep);
        await using var service = await StartAsync(database);
        await SendAsync(database, service, "in-backup");
        var backup = _cluster.Database;

        _cluster.Restore(Empty);
        await SendAsync(database, service, "rejected");
        Assert.Equal(2, _cluster.Sends);
        Assert.True(_cluster.Database.Checkpoint!.Incomplete);
        Assert.Contains("no checkpoint", Assert.Single(Warnings(service)), StringComparison.Ordinal);

        _cluster.Restore(backup);
        await UntilCurrentAsync();
        Assert.Equal(["in-backup", "rejected"], _cluster.Database.Events);
        Assert.False(_cluster.Database.Checkpoint!.Incomplete);
    }

    [Fact]
    public async Task Backup_without_a_checkpoint_leaves_the_outbox_incomplete_until_ResendAsync()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        await using var service = await StartAsync(database);
        await SendAsync(database, service, "lost");
        _cluster.Restore(new([], null));
        await SendAsync(database, service);
        Assert.True(_cluster.Database.Checkpoint!.Incomplete);

        await service.Outbox.ResendAsync(DateTimeOffset.UtcNow.AddHours(-1));
        await Eventually.TrueAsync(() => _cluster.Database is { Events: ["lost"], Checkpoint.Incomplete: false }, "the outbox is complete");
    }

    [Fact]
    public async Task Resent_event_survives_a_second_loss_although_its_first_receipt_is_old()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        await using var service = await StartAsync(database);
        await SendAsync(database, service, "lost-twice");
        await SetReceivedAsync(database, "lost-twice", TimeSpan.FromHours(-1));
        var (before, release) = (_cluster.Database.Checkpoint!, new TaskCompletionSource());
        _cluster.BeforeReceipt = (_, cancellation) => release.Task.WaitAsync(cancellation);

        _cluster.Restore(new([], before with { Time = before.Time.AddHours(-2) }));
        await Eventually.TrueAsync(() => _cluster.Database.Checkpoint is { Resending: 1 }, "the checkpoint says that the resend is unfinished");
        var standby = _cluster.Database with { Events = [] };
        release.SetResult();
        await UntilCurrentAsync();

        _cluster.Restore(standby);
        await UntilCurrentAsync();
        Assert.Equal(["lost-twice"], _cluster.Database.Events);
    }

    [Fact]
    public async Task Events_from_long_after_the_last_checkpoint_are_not_resent_but_logged()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        await using (var service = await StartAsync(database))
        {
            await SendAsync(database, service, "checked", "unchecked");
        }

        // The nodes have run 0.6.0 for a day.
        var last = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.AddDays(-1).ToUnixTimeSeconds());
        await new OutboxTable(database.Connect).Checkpoints.SetLastWrittenAsync(_cluster.OutboxId!, last, default);
        await SetReceivedAsync(database, "checked", TimeSpan.FromDays(-1) + TimeSpan.FromMinutes(5));
        await SetReceivedAsync(database, "unchecked", TimeSpan.FromHours(-1));
        _cluster.Restore(new([], _cluster.Database.Checkpoint! with { Time = last }));

        await using var restarted = await StartAsync(database);
        await UntilCurrentAsync();
        Assert.Equal(["checked"], _cluster.Database.Events);
        Assert.Contains("wrote no checkpoints", Assert.Single(Warnings(restarted)), StringComparison.Ordinal);
        Assert.True(_cluster.Database.Checkpoint!.Incomplete);
    }

    [Fact]
    public async Task Loss_that_is_older_than_the_period_is_recovered_quietly_if_nothing_was_purged()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        await using var service = await StartAsync(database);
        await SendAsync(database, service, "kept");
        _cluster.Restore(new([], _cluster.Database.Checkpoint! with { Time = DateTimeOffset.UtcNow - (2 * Keep) }));
        await UntilCurrentAsync();

        Assert.Equal(["kept"], _cluster.Database.Events);
        Assert.False(_cluster.Database.Checkpoint!.Incomplete);
    }

    [Fact]
    public async Task Backup_of_an_empty_database_does_not_resolve_the_first_of_two_gaps()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        await using var service = await StartAsync(database);
        await SendAsync(database, service, "lost");
        _cluster.Restore(Empty);
        await SendAsync(database, service);
        var backup = _cluster.Database;
        _cluster.Restore(Empty);
        await SendAsync(database, service);

        _cluster.Restore(backup);
        await UntilCurrentAsync();

        Assert.True(_cluster.Database.Checkpoint!.Incomplete);
    }

    [Fact]
    public async Task Loss_that_is_older_than_the_kept_events_is_an_error_and_is_counted()
    {
        using var counted = new Counted(OutboxMetrics.Unrecoverable);
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        await using var service = await StartAsync(database);
        await SendAsync(database, service, "kept", "purged");
        await SetReceivedAsync(database, "purged", -1.5 * Keep);
        await KeptEventPurge.PurgeBatchAsync(service.Table, usesCheckpoints: true, default);
        _cluster.Restore(new([], _cluster.Database.Checkpoint! with { Time = DateTimeOffset.UtcNow - (2 * Keep) }));
        await UntilCurrentAsync();

        Assert.Equal(["kept"], _cluster.Database.Events);
        Assert.Contains(
            "KeepAccepted",
            Assert.Single(service.Log.Collector.GetSnapshot(), line => line.Level == LogLevel.Error).Message,
            StringComparison.Ordinal);
        Assert.Equal(1, counted.Total);
        Assert.True(_cluster.Database.Checkpoint!.Incomplete);
    }

    [Fact]
    public async Task Events_flow_without_replies_to_checkpoint_requests_and_the_log_says_so_once()
    {
        _cluster.IgnoresCheckpoints = true;
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        await using var service = await ServiceInstance.StartAsync(
            database.Connect, _cluster, Keep, times: Fast with { CheckpointTimeout = TimeSpan.FromMilliseconds(200) });
        await Eventually.TrueAsync(() => _cluster.Reads > 2, "several reads go unanswered");
        Assert.Empty(Warnings(service));

        await database.CommitAsync(service.Outbox, Lessons.Sample("customer-1", "event-1"));
        await database.UntilHandedOverAsync();
        var reads = _cluster.Reads;
        await Eventually.TrueAsync(() => _cluster.Reads > reads + 3, "more reads go unanswered");
        Assert.Contains("cannot detect", Assert.Single(Warnings(service)), StringComparison.Ordinal);

        _cluster.IgnoresCheckpoints = false;
        await UntilCurrentAsync();
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public async Task Sender_without_checkpoints_is_logged_once_unless_the_option_is_off(bool autoResend, int warnings)
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        await using var service = await StartHostAsync(database, new Wrapper(_cluster), autoResend);
        await database.CommitAsync(service.Outbox, Lessons.Sample("customer-1", "event-1"));
        await database.UntilHandedOverAsync();
        var logged = service.Log.Where(line => line.Level == LogLevel.Warning);
        Assert.Equal(warnings, logged.Count(line => line.Message.Contains(nameof(ICheckpointClient), StringComparison.Ordinal)));
    }

    [Fact]
    public async Task The_fake_sender_stores_checkpoints_and_causes_no_warning()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        var times = DispatchTimes.Default with { CheckpointTimeout = TimeSpan.FromMinutes(1) };
        var service = await ServiceInstance.StartAsync(database.Connect, new FakeLessonEventSender(), Keep, true, times);
        await using (service)
        {
            await database.CommitAsync(service.Outbox, Lessons.Sample("customer-1", "event-1"));
            await database.UntilHandedOverAsync();
        }

        Assert.Empty(Warnings(service));
        Assert.NotNull((await service.Table.Checkpoints.ReadAsync(default)).LastWritten);
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData(false, false)]
    public async Task Checkpoints_are_requested_by_default_but_not_with_the_option_off(bool? autoResend, bool areRequested)
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        await using (var service = await StartHostAsync(database, _cluster, autoResend))
        {
            await database.CommitAsync(service.Outbox, Lessons.Sample("customer-1", "event-1"));
            await database.UntilHandedOverAsync();
        }

        Assert.Equal(areRequested, _cluster.Reads > 0);
    }

    [Fact]
    public async Task Outbox_keeps_its_id_when_the_lease_moves_but_a_copy_of_its_database_gets_another()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        var table = new OutboxTable(database.Connect);
        await table.TryLeaseAsync("first", default);
        var id = (await table.Checkpoints.ReadAsync(default)).OutboxId;
        await table.ReleaseLeaseAsync("first", default);
        await table.TryLeaseAsync("second", default);
        await table.MeasureBacklogAsync(DateTimeOffset.UtcNow, default);
        Assert.Equal(id, (await table.Checkpoints.ReadAsync(default)).OutboxId);

        using var folder = new TempFolder();
        var file = Path.Combine(folder.Path, "staging é.db");
        await database.ExecuteAsync($"VACUUM INTO '{file}'");
        var copy = new OutboxTable(() => new Microsoft.Data.Sqlite.SqliteConnection($"Data Source={file}"));
        Assert.StartsWith("staging__.db-", (await copy.Checkpoints.ReadAsync(default)).OutboxId, StringComparison.Ordinal);
    }

    private static List<string> Warnings(ServiceInstance service) =>
        [.. service.Log.Collector.GetSnapshot().Where(line => line.Level >= LogLevel.Warning).Select(line => line.Message)];

    private static string At(TimeSpan fromNow) => SqlDialect.Sqlite.Literal(DateTimeOffset.UtcNow + fromNow);

    private static Task SetReceivedAsync(ServiceDatabase database, string eventId, TimeSpan fromNow) =>
        database.ExecuteAsync($"UPDATE lesson_outbox_kept SET received_at = {At(fromNow)} WHERE event_id = '{eventId}'");

    private static Task<ServiceHost> StartHostAsync(ServiceDatabase database, ILessonEventSender cluster, bool? autoResend) =>
        ServiceHost.StartAsync(database.Connect, cluster, options =>
        {
            options.KeepAccepted = Keep;
            options.AutoResend = autoResend ?? options.AutoResend;
        });

    private Task<ServiceInstance> StartAsync(ServiceDatabase database) => ServiceInstance.StartAsync(database.Connect, _cluster, Keep, times: Fast);

    private Task UntilCurrentAsync() => Eventually.TrueAsync(() => _cluster.IsCurrent, "the outbox is current", seconds: 60);

    /// <summary>Sends events, and waits until a later check has finished.</summary>
    private async Task SendAsync(ServiceDatabase database, ServiceInstance service, params string[] eventIds)
    {
        await database.CommitAsync(service.Outbox, eventIds.Select(id => Lessons.Sample("customer-1", id)));
        await database.UntilHandedOverAsync();
        var reads = _cluster.Reads;
        await Eventually.TrueAsync(() => _cluster.Reads > reads + 1, "a checkpoint is written", seconds: 60);
    }

    /// <summary>Sums a counter, without what other tests add concurrently.</summary>
    private sealed class Counted : IDisposable
    {
        private readonly MeterListener _listener = new();
        private readonly ConcurrentQueue<long> _counts = new();

        public Counted(Counter<long> counter)
        {
            var isThisTest = new AsyncLocal<bool> { Value = true };
            _listener.SetMeasurementEventCallback<long>((_, count, _, _) => _counts.Enqueue(isThisTest.Value ? count : 0));
            _listener.EnableMeasurementEvents(counter);
        }

        public long Total => _counts.Sum();

        public void Dispose() => _listener.Dispose();
    }

    private sealed class Wrapper(ILessonEventSender inner) : ILessonEventSender
    {
        public Task<Receipt> SendAsync(LessonCompleted lesson, CancellationToken cancellation = default) =>
            inner.SendAsync(lesson, cancellation);

        public Task<Receipt> SendAsync(RenderedEvent rendered, CancellationToken cancellation = default) =>
            inner.SendAsync(rendered, cancellation);
    }
}
