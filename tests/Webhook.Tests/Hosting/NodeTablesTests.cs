using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Sweeps;
using Webhook.Domain;
using Webhook.Domain.Notifications;
using Webhook.Persistence;
using Webhook.Tests.Sweeps;

namespace Webhook.Tests.Hosting;

/// <summary>Runs the SQL of the node's small tables on each database. The tests of their features mostly use SQLite.</summary>
[HasSystemTests]
public sealed class NodeTablesTests : IDisposable
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly TempFolder _folder = new();

    public static TheoryData<string> Providers => [.. DatabaseProvider.All];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task Audit_entries_are_stored_once_found_by_exact_subscription_and_expire(string provider)
    {
        var table = new AuditTable(await AnyDatabase.OpenAsync(provider, _folder));
        AuditEntry[] entries = [Entry("a", 0), Entry("A", 1), Entry("a", 2)];
        await table.WriteAsync(entries, default);
        await table.WriteAsync(entries, default);
        Assert.Equal([entries[2], entries[0]], (await table.PageAsync("a", null, null, null, 10, default)).Changes);

        await table.DeleteBeforeAsync(Noon.AddHours(1), default);
        Assert.Equal([entries[2], entries[1]], (await table.PageAsync(null, null, null, null, 10, default)).Changes);

        static AuditEntry Entry(string subscription, int hours) =>
            new("Zoë 😀", "pause", subscription, null, AuditEntry.Done) { Id = AuditEntry.FirstIdAt(Noon.AddHours(hours)) };
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task A_full_batch_of_audit_entries_keeps_every_field_even_if_a_part_was_already_written(string provider)
    {
        var table = new AuditTable(await AnyDatabase.OpenAsync(provider, _folder));
        var entries = Enumerable.Range(0, 200).Select(i =>
            new AuditEntry("o'lee", "drop", i % 2 == 0 ? null : $"c-{i}", i % 3 == 0 ? null : "\\ @p0", AuditEntry.Unknown)
            {
                Id = AuditEntry.FirstIdAt(Noon) + i,
                Discarded = i % 5 == 0 ? null : $"#{i}",
            }).ToList();

        await table.WriteAsync(entries[..70], default);
        await table.WriteAsync(entries, default);

        Assert.Equal(entries, (await table.PageAsync(null, null, null, null, 500, default)).Changes.Reverse());
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task Revocation_stores_the_greater_of_the_next_number_and_the_seconds_since_2026(string provider)
    {
        var clock = new FakeTimeProvider(Noon);
        var links = new LinkRevocations(await AnyDatabase.OpenAsync(provider, _folder), clock, Changes.NeverRepeated());
        await links.RevokeAsync("a", default);
        Assert.Equal(43_200, await links.ReadAsync("a"));
        await links.RevokeAsync("a", default);
        Assert.Equal(43_201, await links.ReadAsync("a"));

        clock.Advance(TimeSpan.FromMinutes(1));
        await links.RecordInvitationAsync("a", default);
        Assert.Equal(43_201, await links.ReadAsync("a"));
        await links.RevokeAsync("a", default);
        Assert.Equal(43_260, await links.ReadAsync("a"));
        Assert.False(await links.WasInvitedAsync("A", default));
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task A_replay_is_written_and_deleted_only_by_its_latest_run(string provider)
    {
        var clock = new FakeTimeProvider(Noon);
        var table = new ReplayTable(await AnyDatabase.OpenAsync(provider, _folder), clock, Changes.NeverRepeated());
        var first = new StoredReplay { Subscription = "a", Id = "1", Run = 1, NodeUid = 7, Until = Noon.UtcTicks };
        var second = first with { Run = 2, NodeUid = 8, Reason = "Paused.", PositionOffset = int.MinValue };
        Assert.True(await table.TrySaveAsync(first));
        Assert.True(await table.TrySaveAsync(second));
        Assert.True(await table.TrySaveAsync(second));

        Assert.False(await table.TrySaveAsync(first));
        Assert.False(await table.TrySaveAsync(second with { NodeUid = 9 }));
        await table.DeleteAsync(first);
        Assert.Equal([second], await table.ListAsync("a", default));
        Assert.Empty(await table.ListAsync("A", default));

        await table.DeleteAsync(second);
        Assert.False(await table.TrySaveAsync(second));
        Assert.Empty(await table.ListAsync("a", default));

        // A later deletion removes the expired tombstone.
        clock.Advance(TimeSpan.FromHours(25));
        await table.DeleteAsync(first with { Id = "2" });
        Assert.True(await table.TrySaveAsync(second));
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task Sign_outs_can_be_written_again_and_are_deleted_once_they_have_expired(string provider)
    {
        var table = new SignOutTable(await AnyDatabase.OpenAsync(provider, _folder));
        var staff = new SignedOutSession("staff", IsStaff: true, Noon.AddHours(12));
        await table.WriteAsync(staff, Noon, default);
        await table.WriteAsync(staff with { ExpiresAt = Noon.AddHours(1) }, Noon, default);
        await table.WriteAsync(new SignedOutSession("customer", IsStaff: false, Noon.AddHours(1)), Noon, default);
        Assert.Equal([staff], await table.ListStaffAsync(Noon, default));
        Assert.True(await table.ContainsAsync("customer", default));

        await table.WriteAsync(staff, Noon.AddHours(1), default);
        Assert.False(await table.ContainsAsync("customer", default));
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task Outage_is_listed_with_its_subscription_until_it_is_deleted(string provider)
    {
        var database = await AnyDatabase.OpenAsync(provider, _folder);
        var list = new SubscriptionListTable(database);
        var outages = new CustomerOutageTable(database, list);
        await list.UpsertAsync([Row("a", Phase.Idle), Row("b", Phase.Suspended), Row("c", Phase.Idle)]);
        Assert.Equal([("b", null)], await ListAsync());

        var outage = new CustomerOutage(Noon, 2) { RecoveringSince = Noon.AddHours(1) };
        await outages.SaveAsync("a", new CustomerOutage(Noon, 1), default);
        await outages.SaveAsync("a", outage, default);
        Assert.Equal([("a", outage), ("b", null)], await ListAsync());

        await outages.SaveAsync("a", null, default);
        Assert.Equal([("b", null)], await ListAsync());

        async Task<List<(string, CustomerOutage?)>> ListAsync() =>
            [.. (await outages.PageAsync("", 10, Noon, default)).Select(row => (row.Subscription.Id, row.Known))];

        static SubscriptionListRow Row(string id, Phase phase) => new(id, "example.com", $"{phase}", 1, 0, null, 1, 1) { HasContact = true };
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task Exactly_one_node_claims_a_sweep(string provider)
    {
        var sweeps = new SweepTable(await AnyDatabase.OpenAsync(provider, _folder), new OpenSweepGate());
        var claims = await Task.WhenAll(
            Enumerable.Range(0, 4).Select(_ => Task.Run(() => sweeps.TryClaimAsync(Sweep.Audit, Noon, Noon.AddHours(1), default))));
        Assert.Single(claims, claim => claim is not null);
    }
}
