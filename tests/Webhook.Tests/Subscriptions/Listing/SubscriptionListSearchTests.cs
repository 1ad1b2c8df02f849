using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Dashboard.Subscriptions;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.Listing;

public sealed class SubscriptionListSearchTests : IAsyncLifetime, IDisposable
{
    private static readonly DateTimeOffset Now = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    private readonly TempFolder _folder = new();
    private readonly Database _database;
    private readonly SubscriptionListTable _table;
    private readonly SubscriptionListSearch _search;

    public SubscriptionListSearchTests()
    {
        _database = _folder.OpenDatabase();
        _table = new SubscriptionListTable(_database);
        _search = new SubscriptionListSearch(_table);
    }

    public Task InitializeAsync() => DatabaseSchema.CreateAsync(_database, []);

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Paging_forwards_and_backwards_gives_the_same_order()
    {
        await _table.UpsertAsync([.. Enumerable.Range(0, 9).Select(i => Row($"id-{i}"))]);
        var second = await _search.PageAsync(new SubscriptionListFilter(), after: "id-2", before: null, 3);
        Assert.Equal(["id-3", "id-4", "id-5"], second.Select(r => r.Id));
        Assert.Equal(["id-0", "id-1", "id-2"], (await _search.PageAsync(new SubscriptionListFilter(), null, before: "id-3", 3)).Select(r => r.Id));
        Assert.Equal(["id-0"], (await _search.PageAsync(new SubscriptionListFilter(), null, before: "id-1", 3)).Select(r => r.Id));
        Assert.Empty(await _search.PageAsync(new SubscriptionListFilter(), after: "id-8", null, 3));
    }

    [Theory]
    [InlineData("hooks.example.com:8443")]
    [InlineData("HOOKS.example.com:8443/results")]
    [InlineData("hooks.example.com/results")]
    [InlineData("acme-\u200Bprod\u200B")]
    [InlineData("\uFEFFacme-prod")]
    [InlineData("shift 10:30")]
    public async Task A_search_finds_a_subscription_as_people_paste_it(string text)
    {
        var facts = new ListedFacts(IsEndpointWorking: true, 0, 0, default, default);
        await _table.UpsertAsync(
            [Row("other"), Row("acme-prod") with { Host = "hooks.example.com", Name = "Shift 10:30", Facts = facts }]);

        Assert.Equal(["acme-prod"], (await _search.PageAsync(new(Text: text), after: null, before: null, 10)).Select(r => r.Id));
    }

    [Fact]
    public async Task Longest_outages_come_first_and_exclude_inactive_subscriptions()
    {
        await _table.UpsertAsync(
        [
            Row("well"),
            Row("new") with { FailingSince = Now.AddMinutes(-1) },
            Row("old", phase: "Suspended", undelivered: 1) with { FailingSince = Now.AddDays(-1) },
            Row("paused", phase: "Paused") with { FailingSince = Now.AddDays(-9) },
        ]);
        Assert.Equal(["old", "new"], (await _search.FailingLongestAsync(5)).Select(r => r.Id));
        Assert.Equal(["old"], (await _search.FailingLongestAsync(1)).Select(r => r.Id));
        Assert.Equal(2, await _search.CountAsync(new SubscriptionListFilter(Failing: true)));
        var totals = await CountAsync(new DeliveryOptions());
        Assert.Equal((2, 1), ((totals with { Problems = await _search.CountProblemsAsync() }).Outages, totals.FailingPastRetries));
    }

    [Theory]
    [InlineData(true, "old,new")]
    [InlineData(false, "new,old")]
    public async Task Sorting_by_outage_starts_with_the_subscriptions_that_are_failing_now(bool isDescending, string first)
    {
        var working = new ListedFacts(IsEndpointWorking: true, 0, 0, new(0, null, null), new(null, null));
        await _table.UpsertAsync(
        [
            Row("healthy"),
            Row("new") with { FailingSince = Now.AddMinutes(-1) },
            Row("old", "Suspended") with { FailingSince = Now.AddDays(-1), Facts = working with { IsEndpointWorking = false } },
            Row("paused", "Paused") with { FailingSince = Now.AddDays(-9) },
            Row("cancelled", "Cancelled") with { FailingSince = Now },
            Row("recovered") with { FailingSince = Now.AddDays(-8), Facts = working },
        ]);

        var rows = await _search.SortedAsync(new(), new(SubscriptionListColumn.Failing, isDescending), skip: 0, limit: 2);

        Assert.Equal(first, string.Join(',', rows.Select(r => r.Id)));
    }

    [Fact]
    public async Task An_outage_counts_by_its_duration_in_any_active_phase_until_nothing_is_queued()
    {
        SubscriptionListRow[] rows = [Row("waiting", "Waiting", undelivered: 40), Row("just-woken", undelivered: 40), Row("all-dropped")];
        await _table.UpsertAsync([.. rows.Select(row => row with { FailingSince = Now.AddMinutes(-16) })]);
        Assert.Equal(2, (await CountAsync(new DeliveryOptions())).FailingPastRetries);
    }

    [Theory]
    [InlineData("ACME", "Acme-1,globex-1")]
    [InlineData(" hooks.acme ", "globex-1")]
    [InlineData("(Acme), globex", "globex-1")]
    [InlineData(",", "")]
    [InlineData("1 1 1 1 1 1 1 1 1 nobody", "")]
    [InlineData("50%", "")]
    [InlineData("_", "a_1")]
    [InlineData("", "Acme-1,a_1,globex-1")]
    public async Task Search_matches_each_word_in_id_or_host_case_insensitively_without_wildcards(string text, string found)
    {
        await _table.UpsertAsync([Row("Acme-1"), Row("globex-1", host: "hooks.acme.example"), Row("a_1")]);
        var filter = new SubscriptionListFilter(Text: text);
        Assert.Equal(found, string.Join(',', (await _search.PageAsync(filter, null, null, 10)).Select(r => r.Id)));
        Assert.Equal(found.Split(',', StringSplitOptions.RemoveEmptyEntries).Length, await _search.CountAsync(filter));
    }

    [Theory]
    [InlineData("render.test", null, "a,b")]
    [InlineData(" Render.Test:8443 ", null, "a,b")]
    [InlineData("https://render.test/hooks?token=1", null, "a,b")]
    [InlineData(null, "<https://render.test/hooks?token=1>", "a,b")]
    [InlineData(null, "https://render.test/ b", "b")]
    [InlineData("bücher.test", null, "ascii,unicode")]
    [InlineData("xn--bcher-kva.test", null, "ascii,unicode")]
    [InlineData("[::1]", null, "ipv6")]
    [InlineData("render", null, "")]
    [InlineData("not a host", null, "")]
    [InlineData(null, "https://", "")]
    public async Task A_host_or_a_pasted_URL_matches_only_that_exact_host(string? host, string? text, string found)
    {
        await _table.UpsertAsync(
        [
            Row("a", host: "render.test"), Row("b", host: "render.test"), Row("c", host: "hooks.surrender.test"),
            Row("d", host: "eu.render.test"), Row("ascii", host: "xn--bcher-kva.test"), Row("unicode", host: "bücher.test"),
            Row("ipv6", host: "[::1]"),
        ]);

        var rows = await _search.PageAsync(new SubscriptionListFilter(Text: text, Host: host), null, null, 10);

        Assert.Equal(found, string.Join(',', rows.Select(r => r.Id)));
    }

    [Fact]
    public async Task Filters_are_combined()
    {
        await _table.UpsertAsync([Row("a", "Suspended", 5, 0), Row("b", "Suspended", 5, 1), Row("c", "Idle", 9, 1), Row("d", "Suspended", 0, 1)]);
        Assert.Equal(2, await _search.CountAsync(new SubscriptionListFilter("Suspended", WithParked: true)));
        Assert.Equal(["b"], (await _search.PageAsync(new SubscriptionListFilter("Suspended", MinEvents: 6), null, null, 10)).Select(r => r.Id));
    }

    [Fact]
    public async Task Full_subscription_is_not_also_counted_as_nearly_full()
    {
        await _table.UpsertAsync([Row("a", "Paused", 9_999, 1), Row("b", "Idle", 9_000, 2)]);
        var totals = await CountAsync(new DeliveryOptions());
        Assert.Equal((1, 1), (totals.Full, totals.NearlyFull));
    }

    [Fact]
    public async Task Queue_that_is_full_of_parked_events_is_not_draining()
    {
        await _table.UpsertAsync([Row("a", "Idle", 10_000), Row("b", "Idle", 0, 10_000), Row("c", "Idle", 5)]);
        var totals = await CountAsync(new DeliveryOptions());
        Assert.Equal(1, totals.Phases["Idle"].Draining);
    }

    [Fact]
    public async Task Cancelled_subscription_counts_as_neither_nearly_full_nor_backlog()
    {
        await _table.UpsertAsync([Row("a", "Cancelled", 9_999, 1), Row("b", "Idle", 9_000, 2)]);
        Assert.Equal(["b"], (await _search.PageAsync(new SubscriptionListFilter(MinEvents: 9_000), null, null, 10)).Select(r => r.Id));
        var totals = await CountAsync(new DeliveryOptions());
        Assert.Equal((1, 9_000, 2), (totals.NearlyFull, totals.Undelivered, totals.Parked));
    }

    [Fact]
    public async Task Nearly_full_and_overdue_subscriptions_are_counted()
    {
        await _table.UpsertAsync(
        [
            Row("full", "Paused", 7, 1), Row("not-full", "Paused", 7),
            Row("overdue", "Waiting") with { DueAt = Now.AddMinutes(-2) },
            Row("due-just-now", "Waiting") with { DueAt = Now.AddSeconds(-30) },
            Row("not-due", "Waiting") with { DueAt = Now.AddMinutes(2) },
            Row("idle", "Idle") with { DueAt = Now.AddMinutes(-2) },
        ]);
        var totals = await CountAsync(new DeliveryOptions { OutboxLimit = 10 });
        Assert.Equal((1, 2), (totals.NearlyFull, totals.Overdue));
    }

    [Fact]
    public async Task Bulk_action_reaches_each_subscription_once_and_reports_rejections()
    {
        await _table.UpsertAsync([.. Enumerable.Range(0, 610).Select(i => Row($"id-{i}", i < 600 ? "Idle" : "Paused"))]);
        var reached = new ConcurrentBag<string>();
        var run = new BulkRun(_search, id =>
        {
            reached.Add(id);
            return Task.FromResult(id.EndsWith('4') ? new CommandRejected(CommandError.Conflict, null, "Not this one.") : null);
        });
        await run.RunAsync(new SubscriptionListFilter("Idle"), CancellationToken.None);
        Assert.Equal((600, 600), (reached.Count, reached.Distinct().Count()));
        var (error, times, ids) = Assert.Single(run.ListErrors(maxIds: 2));
        Assert.Equal((540, 60, "Not this one.", 60), (run.Done, run.Rejected, error, times));
        Assert.Equal(["id-104", "id-114"], ids);
    }

    [Fact]
    public async Task Stopped_bulk_action_counts_the_changes_in_flight_and_starts_no_others()
    {
        await _table.UpsertAsync([.. Enumerable.Range(0, 100).Select(i => Row($"id-{i:000}"))]);
        using var stop = new CancellationTokenSource();
        var replies = new TaskCompletionSource<CommandRejected?>();
        var started = 0;
        var run = new BulkRun(_search, _ =>
        {
            Interlocked.Increment(ref started);
            return replies.Task;
        });
        var running = run.RunAsync(new SubscriptionListFilter(), stop.Token);
        await Eventually.TrueAsync(() => Volatile.Read(ref started) == 32, "all workers wait for a reply");

        await stop.CancelAsync();
        replies.SetResult(null);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        Assert.Equal((32, 32), (started, run.Done));
    }

    [Theory]
    [InlineData("pause", "deferred,parked,running,suspended,waiting")]
    [InlineData("resume", "deferred,paused,suspended,waiting")]
    [InlineData("replay", "parked")]
    public async Task Bulk_action_selects_only_the_subscriptions_that_it_can_change(string name, string selected)
    {
        var facts = new ListedFacts(IsEndpointWorking: true, 0, 0, new(0, null, null), new(null, null));
        SubscriptionListRow[] rows =
        [
            Row("running"), Row("parked", parked: 1), Row("paused", "Paused"), Row("waiting", "Waiting"),
            Row("suspended", "Suspended"), Row("cancelled", "Cancelled", parked: 1),
        ];
        await _table.UpsertAsync(
            [.. rows.Select(row => row with { Facts = facts }), Row("deferred") with { Facts = facts with { Deferred = 1 } }]);

        var filter = BulkAction.All.Single(action => action.Name == name).NarrowFilter(new());

        Assert.Equal(selected, string.Join(',', (await _search.PageAsync(filter, null, null, 10)).Select(r => r.Id)));
    }

    private Task<SubscriptionTotals> CountAsync(DeliveryOptions delivery) =>
        new SubscriptionListCounter(_table, delivery, new FakeTimeProvider(Now)).CountAsync();

    private static SubscriptionListRow Row(string id, string phase = "Idle", int undelivered = 0, int parked = 0, string host = "example.com") =>
        new(id, host, phase, undelivered, parked, null, 1, 1);
}
