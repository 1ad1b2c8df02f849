using Npgsql;
using Webhook.Harness.Databases;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

public sealed class RowSecurityTests
{
    [Fact]
    public async Task Nothing_reports_success_for_hidden_rows_and_the_guides_SQL_admits_only_the_relay()
    {
        await using var server = await PostgresServer.StartNewAsync();
        var owner = new ServiceDatabase(() => new NpgsqlConnection(server.ConnectionString));
        var relay = new ServiceDatabase(() => new NpgsqlConnection($"{server.ConnectionString};Username=relay;Password=relay"));
        var options = new LessonOutboxOptions { KeepAccepted = TimeSpan.FromDays(2) };
        var outbox = new LessonOutbox(relay.Connect, options);
        await new LessonOutbox(owner.Connect, options).CreateTableAsync();
        await owner.CommitAsync(outbox, Lessons.Sample("a", "event-1"));
        await owner.ExecuteAsync("""
            CREATE ROLE relay LOGIN PASSWORD 'relay'; CREATE ROLE anon; CREATE ROLE authenticated;
            GRANT ALL ON lesson_outbox, lesson_outbox_kept TO anon, authenticated;
            """);
        await owner.ExecuteAsync(Repository.Read("docs", "samples", "outbox", "supabase.sql"));
        var denied = await Assert.ThrowsAsync<PostgresException>(
            () => owner.ExecuteAsync("SET ROLE anon; SELECT * FROM lesson_outbox"));
        Assert.Equal(PostgresErrorCodes.InsufficientPrivilege, denied.SqlState);
        await using (var service = await StartRelayAsync())
        {
            await owner.UntilHandedOverAsync();
            Assert.Equal(0, service.Log.Collector.Count);
        }

        await owner.ExecuteAsync("CREATE POLICY tenant ON lesson_outbox_kept AS RESTRICTIVE USING (subscription_id = 'b')");
        await AssertRefusedAsync();
        await owner.ExecuteAsync("DROP POLICY tenant ON lesson_outbox_kept; ALTER POLICY relay ON lesson_outbox_kept TO anon");
        await AssertRefusedAsync();
        await using (var service = await StartRelayAsync())
        {
            await Eventually.TrueAsync(() => service.Log.Collector.Count > 0, "the dispatcher warns");
            Assert.Contains("Row-level security", service.Log.Collector.GetSnapshot()[0].Message, StringComparison.Ordinal);
        }

        await owner.ExecuteAsync("ALTER POLICY relay ON lesson_outbox_kept TO relay");
        Assert.Equal(1, await outbox.EraseLearnerAsync(id: "1"));

        Task<ServiceInstance> StartRelayAsync() =>
            ServiceInstance.StartAsync(relay.Connect, new FakeLessonEventSender(), options.KeepAccepted);

        async Task AssertRefusedAsync()
        {
            Func<Task>[] operations =
            [
                () => outbox.EraseLearnerAsync(id: "1"),
                () => outbox.ResendAsync(DateTimeOffset.MinValue),
                () => outbox.RetryAsync(),
            ];
            foreach (var operation in operations)
            {
                var error = await Assert.ThrowsAsync<InvalidOperationException>(operation);
                Assert.Matches("Row-level security.*lesson_outbox_kept", error.Message);
            }
        }
    }
}
