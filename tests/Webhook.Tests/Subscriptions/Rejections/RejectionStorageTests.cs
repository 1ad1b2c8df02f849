using LinqToDB.Data;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Cluster.Sweeps;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;
using Webhook.Messages;
using Webhook.Persistence;
using Webhook.Tests.Subscriptions.Listing;

namespace Webhook.Tests.Subscriptions.Rejections;

[HasSystemTests]
public sealed class RejectionStorageTests : IDisposable
{
    private const string Id = "customer-1";

    private static readonly DateTimeOffset Now = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);
    private static readonly RejectedEvent Invalid = new(null, RejectReason.Invalid, "event_id", Retryable: false, Now);

    private readonly TempFolder _folder = new();

    public static TheoryData<string> Providers => [.. DatabaseProvider.All];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task A_backfill_keeps_its_newest_rejections_and_displaces_no_final_one(string provider)
    {
        var table = TableIn(await AnyDatabase.OpenAsync(provider, _folder));
        await table.AddAsync([(Id, Invalid), .. Enumerable.Range(1, 160).Select(i => (Id, Retried(i)))], default);
        var retried = Retried(160) with { At = Now.AddHours(1) };
        await table.AddAsync([(Id, Retried(160)), (Id, retried)], default);
        Assert.Equal([retried, .. Enumerable.Range(61, 99).Reverse().Select(Retried), Invalid], await table.LatestAsync(Id, generation: null, 1_000, default));
    }

    [Fact]
    public async Task A_later_generation_does_not_see_the_rejections_of_an_earlier_one()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        var table = TableIn(database);
        await table.AddAsync([(Id, Invalid)], default);
        await new SubscriptionListTable(database).UpsertAsync([ListRows.Row(Id, generation: 2, 1, "Idle")]);
        await table.AddAsync([(Id, Full(1))], default);
        Assert.Equal([Full(1)], await table.LatestAsync(Id, generation: 2, 10, default));
    }

    [Fact]
    public async Task The_writer_stores_or_counts_every_rejection_through_an_outage_but_none_that_concerns_no_subscription()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        var table = TableIn(database);
        var isDown = true;
        using var directory = new SubscriptionDirectory(
            (_, _) => isDown ? throw new TimeoutException() : Task.FromResult<HashSet<string>>([$"subscription-{Id}"]));
        using var writer = new RejectionWriter(
            table, directory, new OnlyLessons(), new AcceptingSubscriptions(), TimeProvider.System,
            NullLogger<RejectionWriter>.Instance)
        {
            Buffer = new(maxBytes: 100_000)
        };
        writer.Add("unknown", Invalid);
        for (var i = 1; i <= 5_000; i++)
        {
            writer.Add(Id, Full(i));
            writer.Add(Id, Invalid with { EventId = $"typed-{i}", Type = "unselected" });
        }

        Assert.False(await writer.FlushAsync(default));
        isDown = false;
        Assert.True(await writer.FlushAsync(default));
        var stored = await table.LatestAsync(Id, generation: null, 1_000, default);
        var summary = (await new UnresolvedRejections(database).AddToAsync([ListRows.Row(Id, generation: 1, 1, "Idle")], default))[0].Rejected!;
        Assert.InRange(stored.Count, 101, 999);
        Assert.Equal((5_000, 5_000 - stored.Count, Full(1).At, Full(5_000).At), (summary.Count, summary.Untracked, summary.FirstAt, summary.LatestAt));
        Assert.Empty(await table.LatestAsync("unknown", generation: null, 10, default));
    }

    [Fact]
    public async Task A_flood_of_unselected_events_leaves_room_for_lessons_and_hides_no_event_that_was_once_accepted()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        var table = TableIn(database);
        using var directory = new SubscriptionDirectory((_, _) => Task.FromResult<HashSet<string>>([$"subscription-{Id}"]));
        using var writer = new RejectionWriter(
            table, directory, new OnlyLessons(), new AcceptingSubscriptions(), TimeProvider.System,
            NullLogger<RejectionWriter>.Instance);
        for (var i = 0; i < 100_000; i++)
        {
            writer.Add(Id, Invalid with { EventId = $"typed-{i}", Type = "unselected" });
        }

        writer.Add(Id, Full(1));
        writer.Add(Id, Full(2) with { Reason = RejectReason.NoSubscription, Field = "type", Type = "unselected" });
        Assert.True(await writer.FlushAsync(default));

        Assert.Equal([Full(1)], await table.LatestAsync(Id, generation: null, 10, default));
        var rows = await new UnresolvedRejections(database).AddToAsync([ListRows.Row(Id, generation: 1, 1, "Idle")], default);
        Assert.Equal((2, 1), (rows[0].Rejected!.Count, rows[0].Rejected!.Untracked));
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task A_rejection_of_another_type_with_the_same_id_neither_replaces_nor_resolves_a_lessons(string provider)
    {
        var table = TableIn(await AnyDatabase.OpenAsync(provider, _folder));
        var lesson = Full(1);
        var course = lesson with { Type = "course.completed", At = Now.AddMinutes(1) };
        await table.AddAsync([(Id, lesson)], default);
        await table.AddAsync([(Id, course with { Retryable = true }), (Id, course)], default);
        await table.AddAsync([(Id, course with { Reason = RejectReason.TooLarge })], default);
        Assert.Equal(3, (await table.ResolveAsync(Id, ["none"], null, default)).Remaining);

        await table.MarkAcceptedAsync(Id, course.Type, ["event-1"], DateTimeOffset.MaxValue, default);

        var stored = await table.LatestAsync(Id, generation: null, 10, default);
        Assert.Equal([lesson], stored.Where(rejected => !rejected.AcceptedLater));
    }

    [Fact]
    public async Task Rejections_expire_with_delivery_statements()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        var table = TableIn(database);
        await table.AddAsync([(Id, Invalid), (Id, Full(60))], default);
        var policy = new DeliveryPolicy(TimeSpan.FromMinutes(5), 3, 10, TimeSpan.FromDays(3), AllowHttp: false);
        var clock = new FakeTimeProvider(Now + policy.Statement + TimeSpan.FromSeconds(30));
        using var sweep = new ExpirySweep(
            Sweep.Rejections, table, RejectionTable.GetLifetime(policy), new SweepTable(database, new Sweeps.OpenSweepGate()),
            clock, NullLogger<ExpirySweep>.Instance);
        await sweep.RunOnceAsync(default);
        Assert.Equal([Full(60)], await table.LatestAsync(Id, generation: null, 10, default));
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task Another_node_finds_and_erases_rejections_by_keyed_hashes_of_the_learner(string provider)
    {
        var database = await AnyDatabase.OpenAsync(provider, _folder);
        await TableIn(database).AddAsync(
            [
                (Id, Full(1) with { Learner = new(" Zoë@Example.com", "learner-7") }), ("customer-2", Full(2) with { Learner = new("zoë@example.com", null) }),
                (Id, Full(3) with { Learner = new("ben@example.com", "learner-8") }), (Id, Full(4)),
            ],
            default);
        var (table, zoe) = (TableIn(database), new LearnerKey("ZOË@example.COM", null));
        Assert.Equal(["customer-1 event-1", "customer-2 event-2"], await FindAsync(table, zoe));
        Assert.Equal(["customer-1 event-1"], await FindAsync(table, new(null, "learner-7")));
        Assert.Empty(await FindAsync(table, new("learner-7", "LEARNER-7")));
        Assert.Equal([Full(1)], await table.SearchAsync(Id, generation: null, "no such id", [zoe], default));
        Assert.Empty(await table.SearchAsync(Id, generation: 2, "event", [zoe], default));
        Assert.Equal(1, await table.CountUnidentifiedAsync(zoe, null, null, null, default));
        Assert.Equal(2, await table.CountUnidentifiedAsync(new(null, "learner-7"), null, null, null, default));
        var stored = await database.ReadAsync(c => c.QueryToListAsync<string>($"SELECT email_hash FROM {RejectionTable.Name} WHERE email_hash IS NOT NULL"));
        Assert.All(stored, hash => Assert.Matches("^[0-9A-F]{32}$", hash));

        await table.EraseAsync([zoe], null, default);
        Assert.Equal([Full(4), Full(3)], await table.LatestAsync(Id, generation: null, 10, default));
        Assert.Empty(await table.LatestAsync("customer-2", generation: null, 10, default));
        Assert.Single(await FindAsync(table, new(null, "learner-8")));
        Assert.Equal(2, (await table.ResolveAsync(Id, ["none"], null, default)).Remaining);
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task The_previous_release_s_table_gets_the_new_columns_and_still_takes_its_rows(string provider)
    {
        var database = await AnyDatabase.OpenAsync(provider, _folder);
        var type = database.Engine.IdType;
        await database.ExecuteAsync(
            $"CREATE TABLE {RejectionTable.Name} (subscription {type} NOT NULL, reason varchar(32) NOT NULL, event_id {type} NOT NULL, field varchar(64) NOT NULL, "
                + "retryable int NOT NULL, generation int NOT NULL, rejected_at bigint NOT NULL, PRIMARY KEY (subscription, reason, event_id))", []);
        Assert.Contains(
            await SchemaCheck.FindProblemsAsync(database, [RejectionTable.Definition], default),
            problem => problem.Contains("email_hash", StringComparison.Ordinal));

        var (table, ann) = (TableIn(database), new LearnerKey("ann@example.com", null));
        await table.AddAsync([(Id, Full(1) with { Learner = ann })], default);
        await database.ExecuteAsync(
            $"INSERT INTO {RejectionTable.Name} (subscription, reason, event_id, field, retryable, generation, rejected_at) VALUES ('{Id}', 'Invalid', 'old', '', 0, 1, 1)",
            []);
        Assert.Empty(await SchemaCheck.FindProblemsAsync(database, [RejectionTable.Definition, HashKeys.Definition], default));
        Assert.Equal(["customer-1 event-1"], await FindAsync(table, ann));
        Assert.Equal(1, await table.CountUnidentifiedAsync(ann, null, null, null, default));
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task An_erasure_covers_only_the_named_subscription_or_many_learners_everywhere(string provider)
    {
        var table = TableIn(await AnyDatabase.OpenAsync(provider, _folder));
        var (ann, ben) = (new LearnerKey("ann@example.com", "7"), new LearnerKey("ben@example.com", "8"));
        await table.AddAsync(
            [
                (Id, Full(1) with { Learner = ann }), ("other", Full(2) with { Learner = ann }),
                ("other", Full(3) with { Learner = ben }), ("other", Full(4)),
            ],
            default);
        Assert.Equal(Id, Assert.Single(await table.FindAsync(ann, Id, default)).Key);
        Assert.Equal(0, await table.CountUnidentifiedAsync(ann, Id, null, null, default));

        await table.EraseAsync([ann], Id, default);
        Assert.Equal(["other event-2"], await FindAsync(table, ann));

        var unknown = Enumerable.Range(0, 600).Select(i => new LearnerKey(null, $"unknown-{i}"));
        var counts = await table.EraseEverywhereAsync([new(ann.Email, null), new(null, ann.Id), .. unknown, ben], default);
        Assert.Equal([1, .. new int[601], 1], counts);
        Assert.Equal([Full(4)], await table.LatestAsync("other", generation: null, 10, default));
    }

    [Fact]
    public async Task Hashes_under_a_lost_key_count_as_unknown_and_an_erasure_clears_them()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        var ann = new LearnerKey("ann@example.com", null);
        await TableIn(database).AddAsync([(Id, Full(1) with { Learner = ann })], default);
        var table = TableIn(database, Vaults.InMemory());
        await table.AddAsync([(Id, Full(2) with { Learner = ann })], default);
        Assert.Equal(["customer-1 event-2"], await FindAsync(table, ann));
        Assert.Equal(1, await table.CountUnidentifiedAsync(ann, null, null, null, default));
        await table.EraseAsync([ann], null, default);
        Assert.Empty(await FindAsync(TableIn(database), ann));
    }

    private static async Task<IEnumerable<string>> FindAsync(RejectionTable table, LearnerKey learner) =>
        (await table.FindAsync(learner, null, default)).SelectMany(of => of.Select(r => $"{of.Key} {r.EventId}"))
            .Order(StringComparer.Ordinal);

    private static RejectionTable TableIn(Database database, SecretVault? vault = null) =>
        new(database, new SubscriptionListTable(database), new HashKeys(database, vault ?? Vaults.Shared));

    private static RejectedEvent Retried(int number) => Full(number) with { Retryable = true };

    private static RejectedEvent Full(int number) => new($"event-{number}", RejectReason.OutboxFull, null, Retryable: false, Now.AddSeconds(number));

    private sealed class OnlyLessons : IRejectionScreen
    {
        public Task<HashSet<(string Subscription, string? Type)>> FindUnselectedAsync(
            IEnumerable<(string Subscription, string? Type)> pairs, CancellationToken cancellationToken) =>
            Task.FromResult(pairs.Where(pair => pair.Type is not null).ToHashSet());

        public void Passed(string subscriptionId, RejectedEvent rejected) => Assert.Null(rejected.Type);
    }
}
