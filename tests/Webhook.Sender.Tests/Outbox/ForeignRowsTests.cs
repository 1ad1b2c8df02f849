using System.Text;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

/// <summary>Rows that another program has inserted, which <c>AddAsync</c> has not cleaned.</summary>
[HasSystemTests]
public sealed class ForeignRowsTests(ServiceDatabases databases) : IClassFixture<ServiceDatabases>
{
    private const string Indented = """
        {
          "completed_at": "2026-03-01 09:30:00 UTC",
          "lesson": { "id": 1, "title": "T" },
          "user": { "id": 7, "name": "Ann" }
        }
        """;

    public static TheoryData<string> Kinds => [ServiceDatabases.Sqlite, ServiceDatabases.PostgreSql, ServiceDatabases.MariaDb];

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Bad_rows_are_rejected_with_a_reason_and_block_no_other(string kind)
    {
        var database = await databases.NewAsync(kind);
        await InsertAsync(database, "a", "empty", Bytes(""));
        await InsertAsync(database, "a", "broken", Bytes("{"));
        await InsertAsync(database, "a", "two\nlines", Bytes(Indented));
        await InsertAsync(database, "", "", Bytes(Indented));
        await InsertAsync(database, "a", "huge", Bytes(Indented + new string(' ', 1 << 20)));
        await InsertAsync(database, "a", "good", Bytes(Indented));
        var sender = new FakeLessonEventSender();

        await using var service = await ServiceInstance.StartAsync(database.Connect, sender);
        await database.UntilHandedOverAsync();

        var reasons = (await database.ReasonsAsync()).Select(reason => reason.Split(' ', ':')[0]);
        Assert.Equal(["Invalid", "Invalid", "Invalid", "Invalid", "TooLarge"], reasons);
        Assert.Contains(sender.Rendered, sent => sent.EventId == "good");
        await Eventually.TrueAsync(
            () => service.Log.Collector.GetSnapshot().Any(line => line.Message.Contains("lines", StringComparison.Ordinal)),
            "the id with a line break is logged");
        Assert.DoesNotContain(service.Log.Collector.GetSnapshot(), line => line.Message.Contains('\n', StringComparison.Ordinal));
    }

    [Fact]
    public async Task Every_mix_of_SQLite_types_is_read_excluded_and_erased_alike()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite);
        object[] ids = [42, "42", Bytes("42")];
        object[] payloads = [Indented, Bytes(Indented), 5, 1.5, ""];
        foreach (var (id, payload) in ids.SelectMany(id => payloads.Select(payload => (id, payload))))
        {
            await InsertAsync(database, id, id, payload);
        }

        var table = new OutboxTable(database.Connect);
        var events = (await table.ReadAsync(PollRange.Beginning, [], default)).ConvertAll(stored => stored.Event);

        Assert.Equal(Enumerable.Repeat(("42", "42"), 15), events.Select(read => (read.SubscriptionId, read.EventId)));
        Assert.Equal(6, events.Count(read => EventCheck.Check(read).Fault is null));
        Assert.Empty(await table.ReadAsync(PollRange.Beginning, ["42"], default));
        Assert.Equal(6, await new LessonOutbox(database.Connect).EraseLearnerAsync(id: "7"));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_read_of_many_huge_payloads_is_bounded_and_starts_with_the_oldest(string kind)
    {
        var database = await databases.NewAsync(kind);
        await InsertAsync(database, "a", "huge", new byte[300_000], count: 70);

        var events = await new OutboxTable(database.Connect).ReadAsync(PollRange.Beginning, [], default);

        Assert.InRange(events.Sum(stored => stored.Event.Payload.Length), 1, OutboxTable.MaxBytesPerRead);
        Assert.Equal(Enumerable.Range(1, events.Count), events.Select(stored => (int)stored.Id));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Erasure_finds_a_learner_however_the_id_is_written(string kind)
    {
        var database = await databases.NewAsync(kind);
        string[] users = ["\"id\": 7", "\"id\": 7.0", "\"\\u0069d\": \"7\"", $"\"a\": \"{new string('x', 300_000)}\", \"id\": 7"];
        foreach (var user in users)
        {
            await InsertAsync(database, "a", "erased", Bytes($"{{ \"user\": {{ {user} }} }}"));
        }

        await InsertAsync(database, "a", "other", Bytes("""{ "lesson": { "id": 7 }, "user": { "id": 70 } }"""));

        Assert.Equal(users.Length, await new LessonOutbox(database.Connect).EraseLearnerAsync(id: "7"));
        Assert.Equal(["other"], await database.ReadAsync("SELECT event_id FROM lesson_outbox"));
    }

    [Fact]
    public async Task Row_0_stays_the_lease_after_an_update_of_all_rows()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite);
        var table = new OutboxTable(database.Connect);
        await table.TryLeaseAsync("first", default);

        await database.ExecuteAsync("UPDATE lesson_outbox SET reason = NULL, expires_at = NULL");

        Assert.Empty(await table.ReadAsync(PollRange.Beginning, [], default));
        Assert.True(await table.TryLeaseAsync("second", default));
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static async Task InsertAsync(ServiceDatabase database, object subscription, object id, object payload, int count = 1)
    {
        await using var connection = await database.OpenAsync();
        await using var insert = OutboxDatabase.CreateCommand(
            connection, null, "INSERT INTO lesson_outbox (subscription_id, event_id, payload) VALUES (@s, @e, @p)",
            [("s", subscription), ("e", id), ("p", payload)]);
        for (var i = 0; i < count; i++)
        {
            await insert.ExecuteNonQueryAsync();
        }
    }
}
