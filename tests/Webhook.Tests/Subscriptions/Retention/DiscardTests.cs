using System.Data.Common;
using System.Text;
using LinqToDB.Data;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Persistence;
using Webhook.Tests.Subscriptions.History;

namespace Webhook.Tests.Subscriptions.Retention;

/// <summary>What stays in the journal after a subscription is created again without its events.</summary>
public sealed class DiscardTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_responses_to_discarded_events_are_deleted_and_an_earlier_event_with_the_same_id_stays()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        using var journal = new SimulatedJournal(database, "a");
        journal.Write(new EventAccepted("e2", journal.Now, """{"user":{"id":"earlier"}}"""u8.ToArray()) { Number = 1 });
        journal.Deliver(journal.Held);
        journal.Now += TimeSpan.FromHours(1);
        Refuse(journal, journal.Accept(2)[0]);
        await journal.FlushAsync();
        Assert.Equal((1, 1), (await CountAsync(database, "Unknown user"), await CountAsync(database, "learner-")));

        journal.Create();
        await journal.DeleteDiscardedAsync();

        Assert.Equal((0, 0), (await CountAsync(database, "Unknown user"), await CountAsync(database, "learner-")));
        Assert.Equal(1, await CountAsync(database, "earlier"));
    }

    [Fact]
    public async Task A_removal_deletes_every_earlier_record_and_leaves_a_sound_journal()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        using var journal = new SimulatedJournal(database, "a");
        journal.Deliver(journal.Accept(2));
        journal.Now += TimeSpan.FromDays(4);
        await journal.SweepAsync();
        journal.Deliver(journal.Accept(2));
        Refuse(journal, journal.Accept(1)[0]);
        journal.Write(new SubscriptionCreated(2, new(RemovalRules.Url, null, 1, null, null, null), journal.Now));
        journal.Write(new SubscriptionCancelled(journal.Now) { RetainedFrom = journal.Now });

        await journal.DeleteDiscardedAsync();

        Assert.Equal(2, await database.ReadAsync(connection => connection.ExecuteAsync<long>("SELECT COUNT(*) FROM journal")));
        var report = await journal.VerifyAsync();
        Assert.Empty(report.Damage.Concat(report.Warnings));
    }

    [Fact]
    public async Task Both_payloads_of_an_event_that_version_0_3_replayed_are_deleted()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        using var journal = new SimulatedJournal(database, "a");
        var delivered = journal.Accept(1)[0];
        journal.Deliver(delivered);
        journal.Now += TimeSpan.FromHours(1);
        journal.Write(new DeliveredEventReplayed(delivered.EventId, journal.Now, delivered.Payload));
        await journal.FlushAsync();
        Assert.Equal(2, await CountAsync(database, "learner-"));

        journal.Create();
        await journal.DeleteDiscardedAsync();

        Assert.Equal(0, await CountAsync(database, "learner-"));
    }

    [Fact]
    public async Task An_erasure_can_find_a_discarded_event_until_its_response_is_gone()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        using var journal = new SimulatedJournal(database, "a");
        Refuse(journal, journal.Accept(1)[0]);
        journal.Create();
        await database.WriteAsync(connection => connection.ExecuteAsync(
            "CREATE TRIGGER stop BEFORE UPDATE ON journal WHEN OLD.manifest = 'er1' BEGIN SELECT RAISE(ABORT, 'stop'); END"));

        await Assert.ThrowsAnyAsync<DbException>(journal.DeleteDiscardedAsync);

        Assert.Equal((1, 1), (await CountAsync(database, "Unknown user"), await CountAsync(database, "learner-")));
    }

    [Fact]
    public async Task A_response_to_a_previous_owners_event_does_not_outlive_the_payload_by_which_an_erasure_finds_it()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        using var journal = new SimulatedJournal(database, "a");
        var expired = journal.Accept(1)[0];
        journal.Now += TimeSpan.FromHours(5);
        var recent = journal.Accept(1)[0];
        Refuse(journal, expired);
        Refuse(journal, recent);
        journal.Deliver(expired, recent);
        journal.Create();
        await journal.FlushAsync();
        Assert.Equal((2, 2), (await CountAsync(database, "Unknown user"), await CountAsync(database, "learner-")));

        journal.Now = SimulatedJournal.Start.AddDays(3).AddHours(7);
        await journal.SweepAsync();

        Assert.Equal((1, 1), (await CountAsync(database, "Unknown user"), await CountAsync(database, "learner-")));
        Assert.Equal(1, await CountAsync(database, "learner-2"));
    }

    private static void Refuse(SimulatedJournal journal, QueuedEvent e)
    {
        var attempt = new AttemptRecord(
            e.EventId, e.PayloadRecord, journal.Now, 0, Outcome.Refused, 422, null, "Unknown user ann@example.com", false);
        journal.Write(new EventRefused(attempt, Deferral: null, ResetsRetries: false, journal.Now));
    }

    private static ValueTask<int> CountAsync(Database database, string text) =>
        new JournalReader(database).ReadAsync(new("a", 1, long.MaxValue) { Containing = Encoding.UTF8.GetBytes(text) })
            .CountAsync();
}
