using LinqToDB;
using LinqToDB.Data;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.Listing;

[HasSystemTests]
public sealed class CustomerListTests : IDisposable
{
    private static readonly DateTimeOffset At = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    private static readonly SubscriptionListRow Plain = ListRows.Row("plain", 1, 1, "Idle") with
    {
        Facts = new ListedFacts(IsEndpointWorking: true, 0, 0, default, default),
    };

    private static readonly SubscriptionListRow Detailed = Plain with
    {
        Id = "hr",
        Phase = "Paused",
        Customer = "acme",
        Name = string.Concat(Enumerable.Repeat("🏭", 100)),
        PausedBy = Pauses.From(byOperator: false, byCustomer: true),
        CustomerPausedAt = At,
        EventTypes = EventTypeList.Create([.. Enumerable.Range(100, 98).Select(i => $"{new string('t', 61)}{i}"), "a_b", "c.d"]),
        Facts = Plain.Facts! with { Filter = new FilterFacts(10, At, At) { LeftOutTypes = ["a_b"], FailingTypes = ["c.d"] } },
    };

    private readonly TempFolder _folder = new();
    private Database _database = null!;
    private SubscriptionListSearch _search = null!;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Filters_match_whole_customers_and_types_in_their_exact_case(string provider)
    {
        await OpenAsync(
            provider, Plain, Detailed, Plain with { Id = "_operations" },
            Plain with { Id = "other", Customer = "Acme", EventTypes = ["A_b", "a-b", "a_b.c", "lesson.completed"] },
            Plain with { Id = "single", Customer = "acme-2", EventTypes = ["c.d"] });

        Assert.Equal([Detailed], await _search.PageAsync(new() { Customer = "acme" }, null, null, 10));
        Assert.Equal(["hr"], await ListAsync(new() { Type = "a_b" }));
        Assert.Equal(["hr", "single"], await ListAsync(new() { Type = "c.d" }));
        Assert.Equal(["other", "plain"], await ListAsync(new() { Type = "lesson.completed" }));
        Assert.Equal(0, await _search.CountUncheckedAsync(new() { Type = "a_b" }));
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task A_page_of_one_customer_is_read_through_the_index_that_a_migration_adds(string provider)
    {
        await OpenAsync(
            provider, [.. Enumerable.Range(0, 1_000).Select(i => Plain with { Id = $"s{i}", Customer = $"c{i % 300}" })]);
        var table = provider == DatabaseProvider.MySql ? " ON webhook_subscriptions" : "";
        await ExecuteAsync($"DROP INDEX {SubscriptionListTable.CustomerIndex}{table}");
        await DatabaseSchema.CreateAsync(_database, [SubscriptionListTable.Definition]);
        await DatabaseSchema.CreateAsync(_database, [SubscriptionListTable.Definition]);

        await using var connection = await _database.OpenAsync();
        connection.InlineParameters = true;
        var rows = connection.GetTable<SubscriptionListRecord>();
        var query = new SubscriptionListFilter { Customer = "c7" }
            .Apply(RowConditions.From(rows, new DeliveryOptions(), At), rows.Select(r => r.Id))
            .Select(r => r.Row).OrderBy(r => r.Id).Take(101).ToSqlQuery().Sql;
        var (explain, column) = provider switch
        {
            DatabaseProvider.Sqlite => ("EXPLAIN QUERY PLAN", "detail"),
            DatabaseProvider.PostgreSql => ("EXPLAIN", "QUERY PLAN"),
            _ => ("EXPLAIN", "key"),
        };
        var plan = await connection.QueryToListAsync(row => $"{row[column]}", $"{explain} {query}");

        Assert.Contains(SubscriptionListTable.CustomerIndex, string.Join('\n', plan), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_bulk_pause_includes_a_customers_pause_and_a_bulk_resume_leaves_it_out()
    {
        await OpenAsync(
            DatabaseProvider.Sqlite, Plain, Detailed,
            Detailed with { Id = "both", PausedBy = Pauses.From(byOperator: true, byCustomer: true) },
            Plain with { Id = "operator", Phase = "Paused", PausedBy = Pauses.From(Phase.Paused) });

        Assert.Equal(["hr", "plain"], await ListAsync(new() { Scope = SubscriptionScope.Pausable }));
        Assert.Equal(["both", "operator"], await ListAsync(new() { Scope = SubscriptionScope.Resumable }));
    }

    // old data: 0.22
    [Fact]
    public async Task A_row_that_the_previous_release_rewrote_keeps_its_problems_but_not_its_former_details()
    {
        await OpenAsync(DatabaseProvider.Sqlite, Detailed);
        await ExecuteAsync("UPDATE webhook_subscriptions SET sequence_number = 2, facts_sequence = 2");

        var row = Assert.Single(await _search.PageAsync(new(), null, null, 10));
        Assert.Equal((null, null, null, null), (row.Customer, row.Name, row.EventTypes, row.CustomerPausedAt));
        Assert.Equal([PauseOwner.Operator], row.PausedBy);
        Assert.Equal(new FilterFacts(10, At, At), row.Facts!.Filter);
        Assert.Empty(await ListAsync(new() { Customer = "acme" }));
        Assert.Empty(await ListAsync(new() { Type = "a_b" }));
        Assert.Equal(1, await _search.CountUncheckedAsync(new() { Type = "a_b" }));
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Pages_can_look_up_and_search_names_and_customers(string provider)
    {
        await OpenAsync(provider, Plain);
        var table = new SubscriptionListTable(_database);
        var names = new ListedNames(table);
        Assert.Equal(default, await names.FindSettingsInUseAsync(default));

        await table.UpsertAsync([Detailed with { Name = "Ärzte & HR 100%" }]);

        Assert.Equal(new SettingsInUse(true, true, true), await names.FindSettingsInUseAsync(default));
        Assert.Equal(new() { ["hr"] = "Ärzte & HR 100%" }, await names.ReadAsync(["hr", "plain", "unknown", "hr"], default));
        foreach (var text in (string[])["ACM", "Ärzte", "ärzte acme", "%"])
        {
            Assert.Equal(["hr"], await ListAsync(new(Text: text)));
        }
    }

    private async Task OpenAsync(string provider, params SubscriptionListRow[] rows)
    {
        _database = await AnyDatabase.OpenAsync(provider, _folder);
        var table = new SubscriptionListTable(_database);
        await table.UpsertAsync(rows);
        _search = new SubscriptionListSearch(table);
    }

    private Task ExecuteAsync(string sql) => _database.WriteAsync(connection => connection.ExecuteAsync(sql));

    private async Task<IEnumerable<string>> ListAsync(SubscriptionListFilter filter) =>
        (await _search.PageAsync(filter, after: null, before: null, 10)).Select(row => row.Id);
}
