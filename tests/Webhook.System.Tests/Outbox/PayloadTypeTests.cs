using Microsoft.Extensions.Logging;
using Webhook.Messages;

namespace Webhook.Tests.Outbox;

public sealed class PayloadTypeTests(ServiceDatabases databases) : IClassFixture<ServiceDatabases>
{
    [Theory]
    [InlineData(ServiceDatabases.PostgreSql, "lesson_outbox", "jsonb", "bytea")]
    [InlineData(ServiceDatabases.PostgreSql, "lesson_outbox", "text", "bytea")]
    [InlineData(ServiceDatabases.PostgreSql, "lesson_outbox_kept", "json", "bytea")]
    [InlineData(ServiceDatabases.MariaDb, "lesson_outbox", "json", "mediumblob")]
    [InlineData(ServiceDatabases.MariaDb, "lesson_outbox", "text", "mediumblob")]
    public async Task The_log_names_a_payload_column_that_cannot_work(string kind, string table, string type, string expected)
    {
        var keep = TimeSpan.FromDays(2);
        var database = await databases.NewAsync(kind, keep);
        await database.ExecuteAsync($"ALTER TABLE {table} DROP payload; ALTER TABLE {table} ADD payload {type} NOT NULL");
        await database.ExecuteAsync("""
            INSERT INTO lesson_outbox (subscription_id, event_id, payload) VALUES ('a', 'event-1',
              '{"user": {"id": 1, "name": ""}, "lesson": {"id": 1, "title": "T"}, "completed_at": "2026-03-01T09:30:00Z"}')
            """);

        await using var service = await ServiceInstance.StartAsync(database.Connect, new FakeLessonEventSender(), keep);

        await Eventually.TrueAsync(() => Errors().Count > 0, "an error is logged");
        Assert.Matches($@"{table}\.payload .* {expected}", Assert.Single(Errors()));

        List<string> Errors() =>
            [.. service.Log.Collector.GetSnapshot().Where(line => line.Level == LogLevel.Error).Select(line => line.Message)];
    }
}
