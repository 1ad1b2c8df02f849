using LinqToDB.Data;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.Listing;

public sealed class ProblemQueryTests : IDisposable
{
    private static readonly DateTimeOffset Now = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);
    private static readonly DeliveryOptions Delivery = new();
    private static readonly DeliveryPolicy Policy = new(Delivery.Interval, Delivery.Retries, Delivery.OutboxLimit, TimeSpan.FromDays(3), false);

    private readonly TempFolder _folder = new();

    public static TheoryData<string> Providers => [.. DatabaseProvider.All];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task The_filters_the_counts_and_the_order_agree_with_the_status_rules(string provider)
    {
        var database = await AnyDatabase.OpenAsync(provider, _folder);
        var table = new SubscriptionListTable(database);
        var random = Generators.CreateRandom(26);
        await table.UpsertAsync([.. Enumerable.Range(100, 400).Select(i => RandomRow($"s-{i}", random))]);
        // old data: 0.8 updates a row without its facts.
        await database.WriteAsync(connection => connection.ExecuteAsync("UPDATE webhook_subscriptions SET sequence_number = 2 WHERE id LIKE 's-1%'"));
        await database.WriteAsync(connection =>
            connection.ExecuteAsync("UPDATE webhook_subscriptions SET facts_sequence = NULL WHERE id LIKE '%7'"));
        // old data: 0.22 updates a row with its facts, but without its details.
        await database.WriteAsync(connection => connection.ExecuteAsync(
            "UPDATE webhook_subscriptions SET sequence_number = 3, facts_sequence = 3 WHERE id LIKE 's-2%'"));

        var search = new SubscriptionListSearch(table, null, Delivery, new FakeTimeProvider(Now));
        var rows = (await search.SortedAsync(new(), SubscriptionListOrder.By(SubscriptionListColumn.Status), 0, 500))
            .Select(row => StatusRules.AddTo(row, Policy, Now))
            .ToList();
        Assert.DoesNotContain(rows, row => row.Record == 2 && (row.Facts is not null || row.Status == StatusRules.Healthy));
        Assert.DoesNotContain(rows, row => row.Record == 3 && (row.Facts is null || row.Status == StatusRules.Healthy));
        var worst = rows.Select(row => row.Problems is [var first, ..] ? (int)first.Kind : int.MaxValue).ToList();
        Assert.Equal(worst.Order(), worst);

        var counts = await search.CountProblemsAsync();
        // Rejections and replays are in other tables.
        foreach (var name in ProblemQuery.Names.Except(["rejected", "replay_stopped"]))
        {
            var expected = rows.Where(row => IsSelected(row, name)).Select(row => row.Id).Order(StringComparer.Ordinal).ToList();
            Assert.NotEmpty(expected);
            Assert.Equal(expected, (await search.PageAsync(new(Problem: name), after: null, before: null, 500)).Select(row => row.Id));
            Assert.Equal((name, expected.Count), (name, counts[name]));
        }

        var totals = await new SubscriptionListCounter(table, Delivery, new FakeTimeProvider(Now)).CountAsync();
        var nearlyFull = rows.Where(row => row.Phase != "Cancelled" && !IsSelected(row, "queue_full"))
            .Count(row => row.Undelivered + row.Parked >= 8_000 || row.Facts?.HeldBytes >= 0.8 * DeliveryPolicy.MaxBytes);
        Assert.Equal((counts["queue_full"], counts["behind"], nearlyFull), (totals.Full, totals.Behind, totals.NearlyFull));
        Assert.Equal(nearlyFull, await search.CountAsync(new(NearlyFull: true)));
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task A_NUL_character_in_a_filter_is_no_database_fault(string provider)
    {
        var table = new SubscriptionListTable(await AnyDatabase.OpenAsync(provider, _folder));
        await table.UpsertAsync([new SubscriptionListRow("acme", "example.com", "Idle", 0, 0, null, 1, 1)]);
        var search = new SubscriptionListSearch(table);

        Assert.Single(await search.PageAsync(new(Text: "ac\0me"), after: "\0", before: null, 10));
        Assert.Empty(await search.PageAsync(new() { Customer = "a\0", Type = "b\0" }, after: null, before: null, 10));
    }

    private static bool IsSelected(SubscriptionListRow row, string name) => name switch
    {
        ProblemQuery.Any => row.Problems.Count > 0,
        ProblemQuery.None => row.Status == StatusRules.Healthy,
        StatusRules.Unknown => row.Status == name,
        _ => row.Problems.Any(problem => StatusRules.NameOf(problem.Kind) == name),
    };

    private static SubscriptionListRow RandomRow(string id, Random random)
    {
        var phase = Pick("Idle", "Waiting", "Suspended", "Paused", "Cancelled");
        return new(id, "example.com", phase, Pick(0, 3, 7_999, Delivery.OutboxLimit), Pick(0, 2), null, 1, 1)
        {
            FailingSince = Pick<DateTimeOffset?>(null, Now.AddSeconds(-3), Now.AddHours(-3)),
            OldestQueuedAt = Pick(Now, Now.AddHours(-4), Now.AddHours(-5)),
            Facts = new ListedFacts(
                Pick(false, true),
                Pick(0, 1),
                Pick(0, 13_421_772, 13_421_773, DeliveryPolicy.MaxBytes),
                new(Pick(0, StatusRules.MinLeftOut - 1, StatusRules.MinLeftOut), Now, Pick<DateTimeOffset?>(null, Now)),
                new(Pick<DateTimeOffset?>(null, Now.AddDays(29), Now.AddDays(31)), Pick<DateTimeOffset?>(null, Now.AddDays(-1)))),
        };

        T Pick<T>(T usual, params T[] others) => random.Next(3) > 0 ? usual : others[random.Next(others.Length)];
    }
}
