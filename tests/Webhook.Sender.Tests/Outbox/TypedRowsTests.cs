using System.Text;
using Microsoft.Extensions.Logging;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

[HasSystemTests]
public sealed class TypedRowsTests(ServiceDatabases databases) : IClassFixture<ServiceDatabases>
{
    private const string Assigned = "course.assigned";
    private const string Completed = "course.completed";

    private static readonly TimeSpan Keep = TimeSpan.FromDays(2);

    private readonly FakeLessonEventSender _cluster = new();

    [Fact]
    public async Task A_typed_event_is_sent_only_after_its_commit_and_a_bad_one_is_kept_with_all_its_wrong_fields()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite);
        await using var service = await ServiceInstance.StartAsync(database.Connect, _cluster);
        var good = TypedEvent.Create("a", "good", Completed, DateTimeOffset.UtcNow, new User("1", "Ann", ""), new { Id = 3 });
        await using (var connection = await database.OpenAsync())
        await using (var transaction = await connection.BeginTransactionAsync())
        {
            await service.Outbox.AddEventAsync(good with { EventId = "rolled-back" }, transaction);
        }

        await database.CommitEventsAsync(service.Outbox, TypedEvent.Create("a", "bad", "no name", default), good);
        await database.UntilHandedOverAsync();

        Assert.Equal(["bad", "good"], _cluster.Rendered.Select(e => e.EventId));
        Assert.Equal(good, _cluster.Rendered[1]);
        Assert.Matches("^Invalid.* type: .* timestamp: ", Assert.Single(await database.ReasonsAsync()));
    }

    [Fact]
    public async Task One_receipt_finishes_only_the_valid_rows_of_that_subscription_and_type_that_were_already_read()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        var outbox = new LessonOutbox(database.Connect);
        var foreign = $$"""{ "timestamp": "2026-03-01 10:30:00+0100", "type": "{{Assigned}}" }""";
        await database.CommitEventsAsync(
            outbox,
            [
                .. Enumerable.Range(1, 3).Select(i => Typed("a", $"bulk-{i}", Assigned)),
                new("a", "foreign", Encoding.UTF8.GetBytes(foreign)),
                new("a", "utf-16", Encoding.Unicode.GetBytes(foreign)),
                TypedEvent.Create("a", "invalid", Assigned, default),
                Typed("a", "other-type", Completed),
                Lesson("a", "lesson"),
                Typed("b", "other-customer", Assigned),
            ]);
        _cluster.Answer = e => e.EventId == "bulk-1" ? Unselected(e) : null;

        await using var service = await ServiceInstance.StartAsync(database.Connect, _cluster, Keep);
        await database.UntilHandedOverAsync();
        await database.CommitEventsAsync(outbox, Typed("a", "selected-since", Assigned));
        await database.UntilHandedOverAsync();

        Assert.Equal(
            ["bulk-1", "invalid", "lesson", "other-customer", "other-type", "selected-since"],
            _cluster.Rendered.Select(e => e.EventId).Order(StringComparer.Ordinal));
        Assert.Equal(
            ["bulk-1", "bulk-2", "bulk-3", "foreign", "utf-16"],
            await database.ReadAsync("SELECT event_id FROM lesson_outbox_kept WHERE NOT accepted ORDER BY id"));
        Assert.Single(await database.ReasonsAsync());
    }

    [Fact]
    public async Task Unselected_events_are_not_logged_and_each_unselected_lesson_is_sent()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite);
        _cluster.Answer = Unselected;
        var service = await ServiceInstance.StartAsync(database.Connect, _cluster);
        await using (service)
        {
            await database.CommitEventsAsync(service.Outbox, Typed("a", "typed", Assigned), Lesson("a", "1"), Lesson("a", "2"));
            await database.UntilHandedOverAsync();
        }

        Assert.Equal(3, _cluster.Rendered.Count);
        Assert.Empty(service.Log.Collector.GetSnapshot());
    }

    [Fact]
    public async Task Each_resent_row_is_sent_and_a_lost_selection_is_logged_once_with_its_type_and_the_way_to_retry()
    {
        var database = await databases.NewAsync(ServiceDatabases.Sqlite, Keep);
        RenderedEvent[] events =
        [
            Typed("a", "typed-1", Completed), Lesson("a", "lesson"), Typed("a", "in-backup", Completed),
            Typed("a", "typed-2", Completed),
        ];
        var service = await ServiceInstance.StartAsync(database.Connect, _cluster, Keep);
        await using (service)
        {
            await database.CommitEventsAsync(service.Outbox, events);
            await database.UntilHandedOverAsync();
            _cluster.Answer = e => e.EventId switch
            {
                "lesson" => new Accepted(e.SubscriptionId, e.EventId),
                "in-backup" => null,
                _ => Unselected(e),
            };

            await service.Outbox.ResendAsync(DateTimeOffset.UtcNow.AddHours(-1));
            await database.UntilHandedOverAsync();
        }

        Assert.Equal([.. events, .. events], _cluster.Rendered);
        var warning = Assert.Single(service.Log.Collector.GetSnapshot(), line => line.Level == LogLevel.Warning);
        Assert.Matches($"{Completed}.*outbox retry.*--subscription", warning.Message);
    }

    [Theory]
    [InlineData(ServiceDatabases.Sqlite)]
    [InlineData(ServiceDatabases.PostgreSql)]
    [InlineData(ServiceDatabases.MariaDb)]
    public async Task A_once_accepted_row_of_an_unselected_type_stays_rejected_until_it_is_accepted_again(string kind)
    {
        const string longAgo = "'2000-01-01 00:00:00'";
        var database = await databases.NewAsync(kind, Keep);
        var outbox = new LessonOutbox(database.Connect, new LessonOutboxOptions { KeepAccepted = Keep });
        await database.CommitEventsAsync(outbox, Typed("a", "accepted", Completed), Typed("a", "never", Assigned));
        await SendAsync(e => e.EventId == "never" ? Unselected(e) : null);

        // Another resend, as after a second restore, sends the rejected row again.
        for (var resend = 0; resend < 2; resend++)
        {
            await database.ExecuteAsync($"UPDATE lesson_outbox_kept SET received_at = {longAgo}");
            Assert.Equal(2, await outbox.ResendAsync(DateTimeOffset.UnixEpoch, ["a"]));
            await SendAsync(Unselected);
            Assert.Equal(["accepted"], await ReadRejectedAsync());
            Assert.Empty(await database.ReadAsync($"SELECT id FROM lesson_outbox_kept WHERE received_at = {longAgo}"));
        }

        // A retry comes too early, and after the keep period.
        await database.ExecuteAsync($"UPDATE lesson_outbox_kept SET received_at = {longAgo}");
        await KeptEventPurge.PurgeBatchAsync(new OutboxTable(database.Connect, Keep), usesCheckpoints: false, default);
        Assert.Equal(["accepted"], await database.KeptIdsAsync());
        Assert.Equal(1, await outbox.RetryAsync());
        await SendAsync(Unselected);
        Assert.Equal(["accepted"], await ReadRejectedAsync());

        Assert.Equal(1, await outbox.RetryAsync());
        await SendAsync(_ => null);
        Assert.Empty(await ReadRejectedAsync());
        Assert.Equal(["accepted"], _cluster.Rendered.Where(e => e.WasAccepted).Select(e => e.EventId).Distinct());

        Task<List<string>> ReadRejectedAsync() =>
            database.ReadAsync("SELECT event_id FROM lesson_outbox WHERE reason LIKE 'NoSubscription (type)%'");

        async Task SendAsync(Func<RenderedEvent, Receipt?> answer)
        {
            _cluster.Answer = answer;
            await using var service = await ServiceInstance.StartAsync(database.Connect, _cluster, Keep);
            await database.UntilHandedOverAsync();
        }
    }

    private static RenderedEvent Typed(string subscription, string id, string type) =>
        TypedEvent.Create(subscription, id, type, DateTimeOffset.UtcNow);

    private static RenderedEvent Lesson(string subscription, string id) =>
        LessonPayload.ToRendered(Lessons.Sample(subscription, id));

    private static Rejected Unselected(RenderedEvent e) =>
        new(e.SubscriptionId, e.EventId, RejectReason.NoSubscription, "type", "");
}
