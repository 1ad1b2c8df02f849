using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Cluster.Sweeps;
using Webhook.Domain;
using Webhook.Messages;
using Webhook.Persistence;
using Webhook.Tests.Subscriptions.Listing;

namespace Webhook.Tests.Subscriptions.Rejections;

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
    public async Task A_flood_keeps_its_newest_rejections_and_displaces_no_other_reason(string provider)
    {
        var table = TableIn(await AnyDatabase.OpenAsync(provider, _folder));
        await table.AddAsync([(Id, Invalid), .. Enumerable.Range(1, 160).Select(i => (Id, Full(i)))], default);
        var retried = Full(160) with { At = Now.AddHours(1) };
        await table.AddAsync([(Id, Full(160)), (Id, retried)], default);
        Assert.Equal([retried, .. Enumerable.Range(61, 99).Reverse().Select(Full), Invalid], await table.LatestAsync(Id, generation: null, 1_000, default));
    }

    [Fact]
    public async Task A_later_generation_does_not_see_the_rejections_of_an_earlier_one()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        var table = TableIn(database);
        await table.AddAsync([(Id, Invalid)], default);
        await new SubscriptionListTable(database).UpsertAsync([SubscriptionListTableTests.Row(Id, generation: 2, 1, "Idle")]);
        await table.AddAsync([(Id, Full(1))], default);
        Assert.Equal([Full(1)], await table.LatestAsync(Id, generation: 2, 10, default));
    }

    [Fact]
    public async Task The_writer_keeps_the_newest_rejections_through_an_outage_and_writes_none_for_unknown_subscriptions()
    {
        var table = TableIn(await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder));
        var isDown = true;
        using var directory = new SubscriptionDirectory((_, _) => isDown ? throw new TimeoutException() : Task.FromResult<HashSet<string>>([$"subscription-{Id}"]));
        using var writer = new RejectionWriter(table, directory, TimeProvider.System, NullLogger<RejectionWriter>.Instance);
        writer.Add("unknown", Invalid);
        for (var i = 1; i <= 5_000; i++)
        {
            writer.Add(Id, Full(i));
        }

        Assert.False(await writer.FlushAsync(default));
        isDown = false;
        await writer.StopAsync(default);
        Assert.Equal(Enumerable.Range(4_901, 100).Reverse().Select(Full), await table.LatestAsync(Id, generation: null, 1_000, default));
        Assert.Empty(await table.LatestAsync("unknown", generation: null, 10, default));
    }

    [Fact]
    public async Task Rejections_expire_with_delivery_statements()
    {
        var database = await AnyDatabase.OpenAsync(DatabaseProvider.Sqlite, _folder);
        var table = TableIn(database);
        await table.AddAsync([(Id, Invalid), (Id, Full(60))], default);
        var policy = new DeliveryPolicy(TimeSpan.FromMinutes(5), 3, 10, TimeSpan.FromDays(3), AllowHttp: false);
        var clock = new FakeTimeProvider(Now + policy.Statement + TimeSpan.FromSeconds(30));
        using var sweep = new ExpirySweep(Sweep.Rejections, table, RejectionTable.GetLifetime(policy), new SweepTable(database, new Sweeps.OpenSweepGate()), clock, NullLogger<ExpirySweep>.Instance);
        await sweep.RunOnceAsync(default);
        Assert.Equal([Full(60)], await table.LatestAsync(Id, generation: null, 10, default));
    }

    private static RejectionTable TableIn(Database database) => new(database, new SubscriptionListTable(database));

    private static RejectedEvent Full(int number) => new($"event-{number}", RejectReason.OutboxFull, null, Retryable: false, Now.AddSeconds(number));
}
