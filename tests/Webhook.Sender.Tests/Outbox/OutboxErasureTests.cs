using System.Data.Common;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using MySqlConnector;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

[HasSystemTests]
[Trait("Category", "Gate")]
public sealed class OutboxErasureTests(ServiceDatabases databases) : IClassFixture<ServiceDatabases>
{
    private const string Id = @"CORP\ann";

    private static readonly TimeSpan Keep = TimeSpan.FromDays(2);
    private static readonly User Ann = new(Id, "Änn \"},\" \0 😀", " Ann@Example.com");

    /// <summary>Learners who resemble Ann, or whose events mention her.</summary>
    private static readonly User[] Others =
    [
        new(@"corp\ann", "ann@example.com", "joann@example.com"),
        new("2", Id, "änn@example.com") { ExtUid = Id },
        new("3", "", "") { CustomFields = new CustomFields().Add("email", "ann@example.com").Add("id", Id) },
    ];

    public static TheoryData<string> Kinds => [ServiceDatabases.Sqlite, ServiceDatabases.PostgreSql, ServiceDatabases.MariaDb];

    public static TheoryData<string, bool> KindsAndWays
    {
        get
        {
            var data = new TheoryData<string, bool>();
            foreach (var kind in Kinds)
            {
                data.Add(kind, false);
                data.Add(kind, true);
            }

            return data;
        }
    }

    [Theory]
    [MemberData(nameof(KindsAndWays))]
    public async Task Erasure_deletes_the_learners_events_from_both_tables_and_nothing_else(string kind, bool usesSql)
    {
        var database = await databases.NewAsync(kind, Keep);
        // As in a tool that does not know the service's options.
        var outbox = new LessonOutbox(database.Connect, new LessonOutboxOptions { KeepAccepted = TimeSpan.Zero });
        var table = new OutboxTable(database.Connect, Keep);
        await table.TryLeaseAsync("lease", default);
        var others = Others.Select(user => EventOf("other", user)).ToList();
        await database.CommitAsync(
            outbox,
            [
                EventOf("resent", Ann),
                EventOf("kept", Ann),
                EventOf("former-address", Ann with { Email = "lee@example.com" }),
                .. others
            ]);
        await table.RemoveAsync((await table.ReadAsync(PollRange.Beginning, [], default)).Select(ReceiptOf), default);
        await table.Kept!.ResendAsync(DateTimeOffset.UnixEpoch, new HashSet<string> { "resent" }, default);
        var truncated = Ann with { CustomFields = new CustomFields().Add("notes", new string('€', 100_000)) };
        await database.CommitAsync(outbox, [EventOf("unsent", Ann), EventOf("rejected", truncated), .. others]);
        await database.ExecuteAsync("UPDATE lesson_outbox SET reason = 'TooLarge', expires_at = '2100-01-01 00:00:00' WHERE subscription_id = 'rejected'");

        await EraseAsync("ANN@example.com ", "", expected: 4);
        Assert.Equal(["former-address", "other", "other", "other"], await SubscriptionsInAsync(database, "lesson_outbox_kept"));
        await EraseAsync("", Id, expected: 1);
        Assert.Equal(["other", "other", "other"], await SubscriptionsInAsync(database, "lesson_outbox_kept"));
        Assert.Equal(["", "other", "other", "other"], await SubscriptionsInAsync(database, "lesson_outbox"));

        async Task EraseAsync(string email, string id, int expected)
        {
            if (usesSql)
            {
                await RunSqlAsync(database, kind, email, id);
            }
            else
            {
                Assert.Equal(expected, await outbox.EraseLearnerAsync(email, id));
            }
        }
    }

    [Theory]
    [MemberData(nameof(KindsAndWays))]
    public async Task Erasure_finds_typed_events_by_their_user_and_never_by_their_data(string kind, bool usesSql)
    {
        var database = await databases.NewAsync(kind, Keep);
        var outbox = new LessonOutbox(database.Connect);
        var table = new OutboxTable(database.Connect, Keep);
        await table.TryLeaseAsync("lease", default);
        var mention = new { Id, Email = "ann@example.com" };
        object?[] data =
        [
            null, mention, new { User = mention }, "not an object", new { Notes = new string('€', 100_000) },
            new { Course = new { Unit = mention, Lesson = mention, Data = mention, CustomFields = mention } },
        ];
        var ann = new[] { Ann, Ann with { CustomFields = new CustomFields().Add("a", "b").Add("data", "c") } };
        var others = EventsOf("other", [.. Others, null]);
        RenderedEvent[] events = [.. EventsOf("ann", ann), .. others, .. EventsOf("former", [Ann with { Email = "" }])];
        await database.CommitEventsAsync(outbox, events);
        await table.RemoveAsync((await table.ReadAsync(PollRange.Beginning, [], default)).Select(ReceiptOf), default);
        await database.CommitEventsAsync(outbox, events);

        await EraseAsync("ann@example.com", "", others.Count + data.Length);
        await EraseAsync("", Id, others.Count);

        List<RenderedEvent> EventsOf(string subscription, User?[] users) =>
        [
            .. from user in users
               from fields in data
               select TypedEvent.Create(subscription, "event-1", "course.completed", DateTimeOffset.UnixEpoch, user, fields),
        ];

        async Task EraseAsync(string email, string id, int remaining)
        {
            await (usesSql ? RunSqlAsync(database, kind, email, id) : outbox.EraseLearnerAsync(email, id));
            var kept = await SubscriptionsInAsync(database, "lesson_outbox_kept");
            Assert.Equal((remaining, others.Count), (kept.Count, kept.Count(subscription => subscription == "other")));
            Assert.Equal(["", .. kept], await SubscriptionsInAsync(database, "lesson_outbox"));
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Erasure_reads_every_batch_of_every_database_even_without_a_table_of_kept_events(string kind)
    {
        ServiceDatabase[] both = [await databases.NewAsync(kind), await databases.NewAsync(ServiceDatabases.Sqlite)];
        await using var services = new ServiceCollection().AddLessonOutbox(both[0].Connect).AddLessonOutbox(both[1].Connect)
            .BuildServiceProvider();
        var outbox = services.GetRequiredService<LessonOutbox>();
        await both[0].CommitAsync(
            outbox, [.. Enumerable.Repeat(EventOf("other", Others[0]), OutboxDatabase.BatchSize), EventOf("last", Ann)]);
        await both[1].CommitAsync(outbox, EventOf("first", Ann));

        Assert.Equal(2, await outbox.EraseLearnerAsync(email: "Ann Lee <ann@example.com>"));
        Assert.Equal(OutboxDatabase.BatchSize, (await SubscriptionsInAsync(both[0], "lesson_outbox")).Count);
        Assert.Empty(await SubscriptionsInAsync(both[1], "lesson_outbox"));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Later_passes_find_rows_that_have_moved_and_do_not_read_old_kept_rows_again(string kind)
    {
        var database = await databases.NewAsync(kind, Keep);
        var table = new OutboxTable(database.Connect, Keep);
        string[] subscriptions = ["old", "received", "resent", "renumbered", "first"];
        await database.CommitAsync(new LessonOutbox(database.Connect), subscriptions.Select(name => EventOf(name, Ann)));
        await table.RemoveAsync((await table.ReadAsync(PollRange.Beginning, [], default)).Select(ReceiptOf), default);
        await database.ExecuteAsync(
            """
            UPDATE lesson_outbox_kept SET received_at = '2020-01-01 00:00:00' WHERE subscription_id <> 'received';
            UPDATE lesson_outbox_kept SET id = -id WHERE subscription_id = 'renumbered';
            CREATE TABLE hidden AS SELECT * FROM lesson_outbox_kept WHERE subscription_id <> 'first';
            DELETE FROM lesson_outbox_kept WHERE subscription_id <> 'first'
            """);
        var hasMoved = false;
        var eraser = new OutboxTable(database.Connect, Keep, OpenAsync).Eraser;

        Assert.Equal(4, (await eraser.EraseAsync(new LearnerFilter(null, Id), subscriptionId: null, default)).Erased);

        // No outbox writes a row like this one. It only shows which rows were read.
        Assert.Equal(["old"], await SubscriptionsInAsync(database, "lesson_outbox_kept"));
        Assert.Empty(await SubscriptionsInAsync(database, "lesson_outbox"));

        // Rows with lower ids appear as soon as the first pass has deleted its row.
        async Task OpenAsync(DbConnection connection, CancellationToken cancellation)
        {
            if (!hasMoved && await database.KeptIdsAsync() is [])
            {
                hasMoved = true;
                await database.ExecuteAsync(
                    """
                    INSERT INTO lesson_outbox_kept SELECT * FROM hidden WHERE subscription_id <> 'resent';
                    INSERT INTO lesson_outbox (id, subscription_id, event_id, payload)
                      SELECT id, subscription_id, event_id, payload FROM hidden WHERE subscription_id = 'resent'
                    """);
            }

            await connection.OpenAsync(cancellation);
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Related_events_of_both_tables_are_listed_and_stay_until_they_are_erased_as_advised(string kind)
    {
        var database = await databases.NewAsync(kind, Keep);
        var (outbox, table) = (new LessonOutbox(database.Connect), new OutboxTable(database.Connect, Keep));
        var withoutAddress = Ann with { Email = "" };
        await database.CommitEventsAsync(
            outbox, Review("a", "kept-same-id", withoutAddress), Review("b", "kept-mention", null, "ann@example.com"),
            Review("a", "own", Ann, "ann@example.com"));
        await table.RemoveAsync((await table.ReadAsync(PollRange.Beginning, [], default)).Select(ReceiptOf), default);
        await database.CommitEventsAsync(
            outbox, Review("a", "same-id", withoutAddress), Review("a", "mention", Others[0], "Ask ANN@example.com."),
            Review("A", "other-customer", withoutAddress), Review("a", "longer-address", null, "joann@example.com"));

        var result = await outbox.EraseAsync("ann@example.com");

        Assert.Equal(1, result.Erased);
        Assert.Equal(
            [new("b", "kept-mention", null), new("a", "kept-same-id", Id), new("a", "mention", null), new("a", "same-id", Id)],
            result.Related.OrderBy(e => e.EventId).ToList<RelatedOutboxEvent>());
        result = await outbox.EraseAsync("ann@example.com", withMentions: true);
        Assert.Equal((2, 0), (result.Erased, result.Related.Count));
        Assert.Equal(2, (await outbox.EraseAsync(id: Id, subscriptionId: "a")).Erased);
        Assert.Empty(await database.KeptIdsAsync());
        Assert.Equal(["A", "a"], await SubscriptionsInAsync(database, "lesson_outbox"));
        await Assert.ThrowsAsync<ArgumentException>("withMentions", () => outbox.EraseAsync(id: Id, withMentions: true));
        await Assert.ThrowsAsync<ArgumentException>("subscriptionId", () => outbox.EraseAsync(id: Id, subscriptionId: ""));

        static RenderedEvent Review(string subscription, string eventId, User? user, string? note = null) =>
            TypedEvent.Create(subscription, eventId, "review.due", DateTimeOffset.UtcNow, user, new { note });
    }

    [Fact]
    public async Task An_event_with_the_learners_id_is_listed_even_if_SQLite_has_its_subscription_as_a_blob()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite);
        var outbox = new LessonOutbox(database.Connect);
        await database.CommitAsync(outbox, EventOf("a", Ann), EventOf("a", Ann with { Email = "" }) with { EventId = "same-id" });
        await database.ExecuteAsync("UPDATE lesson_outbox SET subscription_id = CAST(subscription_id AS blob)");

        var result = await outbox.EraseAsync("ann@example.com");

        Assert.Equal((1, new RelatedOutboxEvent("a", "same-id", Id)), (result.Erased, Assert.Single(result.Related)));
    }

    [Fact]
    [SystemTest]
    public async Task Event_that_gets_its_receipt_during_the_erasure_is_not_kept()
    {
        var database = await databases.NewAsync(ServiceDatabases.PostgreSql, Keep);
        var outbox = new LessonOutbox(database.Connect);
        await database.CommitAsync(outbox, EventOf("customer-1", Ann));
        var sent = (await new OutboxTable(database.Connect).ReadAsync(PollRange.Beginning, [], default)).ConvertAll(ReceiptOf);
        await using var connection = await database.OpenAsync();
        await using var dispatcher = await connection.BeginTransactionAsync();
        await using var keep = OutboxDatabase.CreateCommand(connection, dispatcher, KeptTable.Keep(SqlDialect.PostgreSql, sent), []);
        Assert.Equal(1, await keep.ExecuteNonQueryAsync());

        var erasing = outbox.EraseLearnerAsync(id: Id);
        await Eventually.TrueAsync(
            async () => erasing.IsCompleted
                || await database.ReadAsync(
                    "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'") is not [],
            "the erasure is waiting for the dispatcher");
        await dispatcher.CommitAsync();

        Assert.Equal(1, await erasing);
        Assert.Empty(await SubscriptionsInAsync(database, "lesson_outbox_kept"));
    }

    private static LessonCompleted EventOf(string subscription, User user) =>
        new(subscription, "event-1", user, new Lesson(Id, "A lesson"), DateTimeOffset.UnixEpoch);

    private static SentEvent ReceiptOf(StoredEvent stored) => new(stored, new Accepted(stored.Event.SubscriptionId, stored.Event.EventId));

    private static Task<List<string>> SubscriptionsInAsync(ServiceDatabase database, string table) =>
        database.ReadAsync($"SELECT subscription_id FROM {table} ORDER BY id");

    private static Task RunSqlAsync(ServiceDatabase database, string kind, string email, string id)
    {
        var sql = Repository.Read("docs", "samples", "outbox", $"erase-{kind.ToLowerInvariant()}.sql")
            .Replace("ann@example.com", email, StringComparison.Ordinal);
        var literal = $"'{(kind == ServiceDatabases.MariaDb ? id.Replace(@"\", @"\\", StringComparison.Ordinal) : id)}'";
        return new ServiceDatabase(Connect).ExecuteAsync(Regex.Replace(sql, "''(?= AS id)|(?<=@id = )''", _ => literal));

        DbConnection Connect()
        {
            var connection = database.Connect();
            connection.ConnectionString += connection is MySqlConnection ? ";AllowUserVariables=true" : "";
            return connection;
        }
    }
}
