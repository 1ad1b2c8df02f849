using System.Collections.Concurrent;
using System.Data.Common;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using MySqlConnector;
using Npgsql;
using Webhook.Harness.Databases;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

[HasSystemTests]
[Trait("Category", "Gate")]
public sealed class LessonOutboxTests(ServiceDatabases databases) : IClassFixture<ServiceDatabases>
{
    private readonly FakeLessonEventSender _cluster = new();

    [Theory]
    [InlineData(ServiceDatabases.Sqlite)]
    [InlineData(ServiceDatabases.PostgreSql)]
    [InlineData(ServiceDatabases.MariaDb)]
    public async Task Event_is_sent_after_commit_and_never_after_rollback(string kind)
    {
        var database = await databases.NewAsync(kind);
        await using var service = await ServiceInstance.StartAsync(database.Connect, _cluster);
        await using (var connection = await database.OpenAsync())
        await using (var transaction = await connection.BeginTransactionAsync())
        {
            await service.Outbox.AddAsync(Lessons.Sample("customer-1", "never"), transaction);
            await transaction.RollbackAsync();
        }

        var lessons = Enumerable.Range(0, 120).Select(i => Lessons.Sample("customer-1", $"event-{i}")).ToList();
        await database.CommitAsync(service.Outbox, lessons);
        await database.UntilHandedOverAsync();
        Assert.Equal(lessons.Select(LessonPayload.ToRendered), _cluster.Rendered);
    }

    [Theory]
    [InlineData(ServiceDatabases.Sqlite)]
    [InlineData(ServiceDatabases.PostgreSql)]
    [InlineData(ServiceDatabases.MariaDb)]
    public async Task Lease_of_a_crashed_instance_ends_although_the_clock_was_set_back(string kind)
    {
        var database = await databases.NewAsync(kind);
        var table = new OutboxTable(database.Connect);
        await table.TryLeaseAsync("crashed", default);
        await database.ExecuteAsync("UPDATE lesson_outbox SET expires_at = '2100-01-01 00:00:00' WHERE id = 0");
        Assert.True(await table.TryLeaseAsync("next", default));
        Assert.False(await table.TryLeaseAsync("standby", default));
    }

    [Theory]
    [InlineData(ServiceDatabases.PostgreSql)]
    [InlineData(ServiceDatabases.MariaDb)]
    public async Task Lease_of_an_instance_that_goes_silent_while_it_renews_ends_and_connections_keep_no_setting(string kind)
    {
        Linux.Require("socket filters");
        var isMySql = kind == ServiceDatabases.MariaDb;
        var direct = await (isMySql ? new SharedMariaDb().NewDatabaseAsync() : new SharedPostgres().NewDatabaseAsync());
        using var links = new DatabaseLinks(direct);
        // The same connection every time, which the driver does not reset.
        var own = $"{direct.ConnectionString};Maximum Pool Size=1;Command Timeout=60;{(isMySql ? "Connection Reset=false" : "No Reset On Close=true")}";
        var database = new ServiceDatabase(() => Connect(own));
        var timeouts = isMySql ? "SELECT CAST(@@wait_timeout AS char)" : "SHOW idle_in_transaction_session_timeout";
        var before = await database.ReadAsync(timeouts);
        await new LessonOutbox(database.Connect).CreateTableAsync();
        var silent = new OutboxTable(() => Connect(links.SingleHost.ConnectionString));
        await Eventually.TrueAsync(() => silent.TryLeaseAsync("silent", default), "the first instance gets the lease");

        var silence = links.First.SilenceAtAsync("UPDATE lesson_outbox");
        _ = silent.TryLeaseAsync("silent", default);
        await silence;

        var next = new OutboxTable(database.Connect);
        await Eventually.TrueAsync(() => next.TryLeaseAsync("next", default), "another instance gets the lease");
        Assert.Equal(before, await database.ReadAsync(timeouts));

        DbConnection Connect(string text) => isMySql ? new MySqlConnection(text) : new NpgsqlConnection(text);
    }

    [Theory]
    [InlineData(ServiceDatabases.Sqlite)]
    [InlineData(ServiceDatabases.PostgreSql)]
    [InlineData(ServiceDatabases.MariaDb)]
    public async Task Full_or_unresponsive_subscriptions_keep_their_order_and_do_not_block_others(string kind)
    {
        var database = await databases.NewAsync(kind);
        var isStuck = true;
        _cluster.Answer = e => isStuck && e.SubscriptionId == "full" ? new Rejected("full", e.EventId, RejectReason.OutboxFull, null, "It is full.") : null;
        string[] stuck = ["full", "silent"];
        await using (var service = await ServiceInstance.StartAsync(database.Connect, new SilentSender(_cluster, e => isStuck && e.SubscriptionId == "silent")))
        {
            await database.CommitAsync(service.Outbox, stuck.SelectMany(id => Enumerable.Range(0, 1_100).Select(i => Lessons.Sample(id, $"event-{i}"))));
            await database.CommitAsync(service.Outbox, Enumerable.Range(0, 500).Select(i => Lessons.Sample($"customer-{i % 50}", $"event-{i}")));
            await Eventually.TrueAsync(() => _cluster.Rendered.Count(e => !stuck.Contains(e.SubscriptionId)) == 500, "the others' events arrive");
        }

        isStuck = false;
        await using (await ServiceInstance.StartAsync(database.Connect, _cluster))
        {
            await database.UntilHandedOverAsync();
        }

        // On a busy machine, stopping can resend events that already had receipts.
        Assert.All(_cluster.Rendered.Where(e => e.SubscriptionId != "full").GroupBy(e => e.SubscriptionId), ofOne =>
            Assert.Equal(ofOne.Select(NumberOf).Distinct().Order(), ofOne.Select(NumberOf).Distinct()));
        // The first event was already attempted.
        Assert.Equal(Enumerable.Range(0, 1_100).Prepend(0), _cluster.Rendered.Where(e => e.SubscriptionId == "full").Select(NumberOf));
    }

    [Theory]
    [InlineData(ServiceDatabases.Sqlite)]
    [InlineData(ServiceDatabases.PostgreSql)]
    [InlineData(ServiceDatabases.MariaDb)]
    public async Task Rejected_event_does_not_fail_its_transaction_and_is_logged_once_and_kept_for_30_days(string kind)
    {
        var database = await databases.NewAsync(kind);
        _cluster.Answer = e => e.SubscriptionId == "nobody"
            ? new Rejected("nobody", e.EventId, RejectReason.NoSubscription, null, "")
            : null;
        var lesson = Lessons.Sample("customer-1", "event-1");
        LessonCompleted[] wrong =
        [
            lesson with { Lesson = new Lesson("1", "") },
            lesson with { EventId = "zoë@example.com" },
            lesson with { EventId = new string('a', 200) },
            lesson with { SubscriptionId = null! },
            lesson with { ReportCardUrl = "日本" },
            lesson with { Lesson = new Lesson("1", new string('a', 70_000)) },
            lesson with { Lesson = new Lesson("1", new string('a', 3_000_000)) },
        ];
        using var refused = new MetricCollector<long>(null, Tracing.SourceName, "webhook.outbox.refused");
        await using (var service = await ServiceInstance.StartAsync(database.Connect, _cluster))
        {
            await database.CommitAsync(service.Outbox, [.. wrong, lesson with { SubscriptionId = "nobody" }, lesson]);
            await database.UntilHandedOverAsync();
            await Eventually.TrueAsync(() => service.Log.Collector.Count == wrong.Length + 1, "each rejection is logged");
            Assert.Equal(wrong.Length, service.Log.Collector.GetSnapshot().Count(line => line.Level == LogLevel.Warning));
            Assert.DoesNotContain(
                service.Log.Collector.GetSnapshot(), line => line.Message.Contains("report_card_url", StringComparison.Ordinal));
        }

        Assert.Equal(
            [
                "Invalid (lesson.title): ", "Invalid (event_id): ", "Invalid (event_id): ", "Invalid (subscription_id): ",
                "Invalid (report_card_url): ", "TooLarge: ", "TooLarge: ",
            ],
            (await database.ReasonsAsync()).Select(reason => reason[..(reason.IndexOf(": ", StringComparison.Ordinal) + 2)]));
        Assert.True(refused.GetMeasurementSnapshot().Count >= wrong.Length);
        var in30Days = DateTimeOffset.UtcNow.AddDays(30);
        Assert.Equal(wrong.Length, await database.CountExpiringAsync(in30Days.AddHours(-1), in30Days.AddHours(1)));

        await using (var service = await ServiceInstance.StartAsync(database.Connect, _cluster))
        {
            await database.CommitAsync(service.Outbox, lesson with { EventId = "event-2" });
            await database.UntilHandedOverAsync();
            Assert.Equal(0, service.Log.Collector.Count);
            Assert.Equal(wrong.Length, (await database.ReasonsAsync()).Count);
        }

        await database.ExecuteAsync("UPDATE lesson_outbox SET expires_at = '2000-01-01 00:00:00' WHERE reason IS NOT NULL");
        await using (await ServiceHost.StartAsync(database.Connect, _cluster))
        {
            await Eventually.TrueAsync(async () => await database.ReasonsAsync() is [], "the service deletes the expired rows");
        }
    }

    [Theory]
    [InlineData(ServiceDatabases.PostgreSql)]
    [InlineData(ServiceDatabases.MariaDb)]
    public async Task No_statement_waits_for_an_open_transaction_of_the_service(string kind)
    {
        var database = await databases.NewAsync(kind);
        var outbox = new LessonOutbox(database.Connect);
        var timeout = TimeSpan.FromSeconds(20);
        await using var connection = await database.OpenAsync();
        await using var import = await connection.BeginTransactionAsync();
        await outbox.AddAsync(Lessons.Sample("import", "event-1"), import);
        await outbox.CreateTableAsync().WaitAsync(timeout);

        await using (var service = await ServiceInstance.StartAsync(database.Connect, _cluster))
        {
            for (var round = 0; round < 3; round++)
            {
                await database.CommitAsync(
                    outbox, Enumerable.Range(0, 20).Select(i => Lessons.Sample($"customer-{i}", $"event-{round}")));
                await database.CommitAsync(outbox, Enumerable.Repeat(Lessons.Sample("customer-1", "not an id"), 20));
                await outbox.AddAsync(Lessons.Sample("import", $"event-{round + 2}"), import);
                await database.UntilHandedOverAsync();
            }

            Assert.False(await new OutboxTable(database.Connect).TryLeaseAsync("standby", default).WaitAsync(timeout));
            Assert.Equal(60, (await database.ReasonsAsync()).Count);
            foreach (var id in await database.ReadAsync("SELECT id FROM lesson_outbox WHERE reason IS NOT NULL"))
            {
                await database.ExecuteAsync($"UPDATE lesson_outbox SET expires_at = '2000-01-01 00:00:00' WHERE id = {id}");
            }

            await service.Table.DeleteExpiredAsync(CancellationToken.None).WaitAsync(timeout);
            Assert.Empty(await database.ReasonsAsync());
        }

        await import.CommitAsync();
        await using (await ServiceInstance.StartAsync(database.Connect, _cluster))
        {
            await database.UntilHandedOverAsync();
        }

        Assert.Equal(4, _cluster.Rendered.Count(e => e.SubscriptionId == "import"));
    }

    [Fact]
    [SystemTest]
    public async Task Each_registered_database_gets_its_table_and_its_own_dispatcher()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddFakeLogging();
        builder.Services.AddSingleton<ILessonEventSender>(_cluster);
        var all = new Dictionary<string, ServiceDatabase>();
        foreach (var kind in new[] { ServiceDatabases.Sqlite, ServiceDatabases.PostgreSql, ServiceDatabases.MariaDb })
        {
            all[kind] = await databases.NewAsync(kind);
            await all[kind].ExecuteAsync("DROP TABLE lesson_outbox");
            builder.Services.AddLessonOutbox(all[kind].Connect);
        }

        using var host = builder.Build();
        var outbox = host.Services.GetRequiredService<LessonOutbox>();
        await outbox.CreateTableAsync();
        await host.StartAsync();
        await all[ServiceDatabases.PostgreSql].ExecuteAsync("DROP TABLE lesson_outbox");
        await using var failing = all[ServiceDatabases.PostgreSql].Connect();
        await Eventually.TrueAsync(
            () => host.Services.GetFakeLogCollector().GetSnapshot().Any(line => line.Message.Contains(failing.Database, StringComparison.Ordinal)),
            "the log names the failing database");
        await SendAsync(ServiceDatabases.Sqlite);
        await SendAsync(ServiceDatabases.MariaDb);
        await outbox.CreateTableAsync();
        await SendAsync(ServiceDatabases.PostgreSql);
        await host.StopAsync();
        Assert.Equal([ServiceDatabases.Sqlite, ServiceDatabases.MariaDb, ServiceDatabases.PostgreSql], _cluster.Rendered.Select(e => e.EventId));

        async Task SendAsync(string kind)
        {
            await all[kind].CommitAsync(outbox, Lessons.Sample("customer-1", kind));
            await all[kind].UntilHandedOverAsync();
        }
    }

    [Fact]
    [SystemTest]
    public async Task One_instance_dispatches_and_another_takes_over_when_it_stops()
    {
        var database = await databases.NewAsync(ServiceDatabases.PostgreSql);
        var (first, second) = (new FakeLessonEventSender(), new FakeLessonEventSender());
        // The holder leaves event-2 in the table, where the standby could find it.
        await using var holder = await ServiceInstance.StartAsync(
            database.Connect, new SilentSender(first, e => e.EventId == "event-2"),
            times: DispatchTimes.Default with { SilenceLimit = TimeSpan.FromHours(1) });
        await database.CommitAsync(holder.Outbox, Lessons.Sample("customer-1", "event-1"));
        await database.UntilHandedOverAsync();
        // An instance that does not get the lease tries to insert row 0.
        await database.ExecuteAsync("""
            CREATE TABLE attempts (id bigint);
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO attempts VALUES (0); RETURN NEW; END';
            CREATE TRIGGER note BEFORE INSERT ON lesson_outbox FOR EACH ROW WHEN (NEW.id = 0) EXECUTE FUNCTION note()
            """);

        await using var standby = await ServiceHost.StartAsync(database.Connect, second);
        await database.CommitAsync(standby.Outbox, Lessons.Sample("customer-1", "event-2"));
        await database.ExecuteAsync("DELETE FROM attempts");
        await Eventually.TrueAsync(
            async () => (await database.ReadAsync("SELECT id FROM attempts")).Count >= 2, "the standby asks for the lease twice");
        Assert.Empty(second.Rendered);

        await holder.DisposeAsync();
        await database.UntilHandedOverAsync();
        Assert.Equal(["event-1"], first.Rendered.Select(e => e.EventId));
        Assert.Equal(["event-2"], second.Rendered.Select(e => e.EventId));
    }

    [Theory]
    [InlineData(ServiceDatabases.Sqlite)]
    [InlineData(ServiceDatabases.PostgreSql)]
    [InlineData(ServiceDatabases.MariaDb)]
    public async Task Instances_that_start_together_may_all_create_the_table(string kind)
    {
        var database = await databases.NewAsync(kind);
        await database.ExecuteAsync("DROP TABLE lesson_outbox");
        await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => Task.Run(() => new LessonOutbox(database.Connect).CreateTableAsync())));
        await using var service = await ServiceInstance.StartAsync(database.Connect, _cluster);
        await database.CommitAsync(service.Outbox, Lessons.Sample("customer-1", "event-1"));
        await database.UntilHandedOverAsync();
    }

    [Fact]
    public async Task Hosted_dispatcher_logs_a_missing_table_once_and_then_sends()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite);
        await database.ExecuteAsync("DROP TABLE lesson_outbox");
        var statements = new ConcurrentQueue<string>();
        await using var service = await ServiceHost.StartAsync(Connect, _cluster);
        // The dispatcher runs this query after each failure.
        await Eventually.TrueAsync(
            () => statements.Count(sql => sql == SqlDialect.Sqlite.FindWrongPayloadTypes) >= 3,
            "the dispatcher has failed three times");

        await service.Outbox.CreateTableAsync();
        await database.CommitAsync(service.Outbox, Lessons.Sample("customer-1", "event-1"));
        await database.UntilHandedOverAsync();

        await Eventually.TrueAsync(
            () => service.Log.Exists(line => line.Message.Contains("available again", StringComparison.Ordinal)),
            "the recovery is logged");
        Assert.Equal(LogLevel.Warning, Assert.Single(service.Log, line => line.Level != LogLevel.Information).Level);
        Assert.Contains("LessonOutbox.CreateTableAsync", service.Log[0].Message, StringComparison.Ordinal);

        DbConnection Connect()
        {
            var connection = (SqliteConnection)database.Connect();
            connection.Open();
            SQLitePCL.raw.sqlite3_trace(connection.Handle, (object _, string sql) => statements.Enqueue(sql), null);
            return connection;
        }
    }

    [Fact]
    public async Task Standby_instance_also_logs_each_outage()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite);
        await using var first = await ServiceInstance.StartAsync(database.Connect, _cluster);
        await database.CommitAsync(first.Outbox, Lessons.Sample("customer-1", "event-1"));
        await database.UntilHandedOverAsync();
        var isAway = true;
        await using var second = await ServiceInstance.StartAsync(() => isAway ? throw new IOException("It is away.") : database.Connect(), _cluster);
        await Eventually.TrueAsync(() => second.Log.Collector.Count == 1, "the outage is logged");
        isAway = false;
        await Eventually.TrueAsync(() => second.Log.Collector.Count == 2, "its end is logged");
        isAway = true;
        await Eventually.TrueAsync(() => second.Log.Collector.Count == 3, "the next outage is logged");
    }

    [Fact]
    public async Task Instance_without_receipts_gives_the_lease_to_another_instance()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite);
        var times = DispatchTimes.Default with { SilenceLimit = TimeSpan.FromSeconds(1) };
        await using var cutOff = await ServiceInstance.StartAsync(database.Connect, new SilentSender(_cluster, _ => true), times: times);
        await database.CommitAsync(cutOff.Outbox, Lessons.Sample("customer-1", "event-1"));
        await Eventually.TrueAsync(() => cutOff.Log.Collector.Count == 1, "the first instance offers the lease");
        Assert.True(cutOff.LacksReceipts);

        await using var connected = await ServiceInstance.StartAsync(database.Connect, _cluster, times: times);
        await database.UntilHandedOverAsync();
        Assert.False(connected.LacksReceipts);
        Assert.Contains("No receipts", Assert.Single(cutOff.Log.Collector.GetSnapshot()).Message, StringComparison.Ordinal);
    }

    private static int NumberOf(RenderedEvent e) => int.Parse(e.EventId.Split('-')[1], System.Globalization.CultureInfo.InvariantCulture);

    /// <summary>Simulates a <see cref="LessonEventSender"/> that never gets a receipt for some events.</summary>
    private sealed class SilentSender(ILessonEventSender cluster, Func<RenderedEvent, bool> isSilent) : ILessonEventSender
    {
        public Task<Receipt> SendAsync(LessonCompleted lesson, CancellationToken cancellation = default) => throw new NotSupportedException();

        public async Task<Receipt> SendAsync(RenderedEvent rendered, CancellationToken cancellation = default)
        {
            if (isSilent(rendered))
            {
                await Task.Delay(Timeout.Infinite, cancellation);
            }

            return await cluster.SendAsync(rendered, cancellation);
        }
    }
}
