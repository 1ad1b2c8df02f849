using LinqToDB.Data;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.History;

public sealed class JournalReaderTests(JournalReaderTests.Journal journal) : IClassFixture<JournalReaderTests.Journal>
{
    private readonly Database _database = journal.Database;

    [Theory]
    [InlineData(1, long.MaxValue, null, false, "2,3,4,5,6,7,8,9,10")]
    [InlineData(1, long.MaxValue, null, true, "10,9,8,7,6,5,4,3,2")]
    [InlineData(3, 7, null, false, "3,4,5,6,7")]
    [InlineData(3, 7, null, true, "7,6,5,4,3")]
    [InlineData(1, long.MaxValue, "even", false, "2,4,6,8,10")]
    [InlineData(1, 9, "odd", true, "9,7,5,3")]
    [InlineData(11, long.MaxValue, null, false, "")]
    [InlineData(5, 4, null, false, "")]
    public async Task Records_come_in_order_within_the_range_by_manifest_and_without_deleted_ones(
        long from, long to, string? manifest, bool descending, string expected)
    {
        var query = new JournalQuery("a", from, to, manifest is null ? null : [manifest]) { Descending = descending };
        foreach (var pageSize in new[] { 1, 2, 3, 100 })
        {
            foreach (var variant in new[] { query, query with { IsSparse = true }, query with { Paging = Paging.BySize } })
            {
                var rows = await new JournalReader(_database, pageSize).ReadAsync(variant).ToListAsync();
                Assert.All(rows, row => Assert.Equal("one"u8.ToArray(), row.Message));
                Assert.Equal(expected, string.Join(',', rows.Select(row => row.Record)));
            }
        }
    }

    [Theory]
    [InlineData(1, 3, null, "1 full, 3 full, 3 full, 2")]
    [InlineData(3, 3, null, "3 full, 3 full, 3 full")]
    [InlineData(1, 200, 1_000, "1 full, 2 full, 4 full, 2")]
    [InlineData(2, 200, 12, "2 full, 3 full, 3 full, 1")]
    [InlineData(7, 200, 1, "7 full, 1 full, 1 full")]
    public async Task Pages_stay_within_their_limits_of_records_and_bytes(int first, int max, int? targetBytes, string expected)
    {
        // Nine records of three bytes each.
        var query = new JournalQuery("a", 1, long.MaxValue) { Paging = new(first, max, targetBytes) };
        var pages = await new JournalReader(_database).PagesAsync(query, CancellationToken.None).ToListAsync();
        Assert.Equal(expected, string.Join(", ", pages.Select(page => $"{page.Rows.Count}{(page.IsFull ? " full" : "")}")));
    }

    [Fact]
    public async Task An_unknown_subscription_has_no_records() =>
        Assert.Null(await new JournalReader(_database).FirstAsync(new("nobody", 1, long.MaxValue)));

    [Theory]
    [InlineData(1, 0, 1)]
    [InlineData(1, 4, 3)]
    [InlineData(5, 4, 5)]
    [InlineData(1, 99, 10)]
    public async Task Search_by_time_skips_older_records_and_tolerates_an_hour_of_clock_skew(long from, int hour, long first)
    {
        // Record n was written at hour n. The binary search stops within one page of the target.
        var found = await new JournalReader(_database, pageSize: 1).FindFirstSinceAsync("a", from, Journal.Begin.AddHours(hour));
        Assert.Equal(first, found);
    }

    [Fact]
    public async Task Search_for_the_end_of_a_period_omits_no_record_of_that_period()
    {
        var reader = new JournalReader(_database, pageSize: 1);
        for (var hour = 0; hour <= 12; hour++)
        {
            var time = Journal.Begin.AddHours(hour);
            Assert.Equal(Math.Clamp(hour - 1, 2, 8), await reader.FindLastBeforeAsync("a", new RecordRange(3, 8), time, default));
            Assert.InRange(await reader.FindLastUntilAsync("a", 1, time, default), Math.Min(hour, 10), hour + 2);
        }
    }

    [Fact]
    public async Task Journal_without_timestamps_is_read_from_the_start() =>
        Assert.Equal(1, await new JournalReader(_database, pageSize: 1).FindFirstSinceAsync("c", 1, Journal.Begin.AddHours(99)));

    [Fact]
    public async Task Sparse_records_are_found_in_any_window()
    {
        Assert.Equal([4, 6, 8, 10], await ReadAsync("a", 3, descending: false));
        Assert.Empty(await ReadAsync("nobody", 1, descending: false));
        // At both edges of a window, and beyond empty windows.
        Assert.Equal([1, 10_000, 10_001, 45_000], await ReadAsync("far", 1, descending: false));
        Assert.Equal([45_000, 10_001, 10_000, 1], await ReadAsync("far", 1, descending: true));

        async Task<List<long>> ReadAsync(string id, long from, bool descending) =>
            await new JournalReader(_database, pageSize: 2)
                .ReadAsync(new(id, from, long.MaxValue, ["even"]) { IsSparse = true, Descending = descending })
                .Select(r => r.Record).ToListAsync();
    }

    /// <summary>A read-only journal.</summary>
    public sealed class Journal : IAsyncLifetime, IDisposable
    {
        public static readonly DateTimeOffset Begin = new(2026, 1, 2, 0, 0, 0, TimeSpan.Zero);

        private readonly TempFolder _folder = new();

        public Database Database { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            await using var node = await TestNode.StartAsync(_folder.Path);
            await node.AddAsync("a", 10);
            await node.AddAsync("b", 1);
            await node.AddAsync("c", 3);
            await node.AddAsync("far", 4);
            Database = node.Database;
            using var connection = Database.Connect();
            await connection.ExecuteAsync(
                "UPDATE journal SET manifest = CASE sequence_number % 2 WHEN 0 THEN 'even' ELSE 'odd' END WHERE persistence_id = 'subscription-a'");
            await connection.ExecuteAsync(
                $"UPDATE journal SET created = {Begin.UtcTicks} + sequence_number * {TimeSpan.TicksPerHour} WHERE persistence_id = 'subscription-a'");
            await connection.ExecuteAsync("UPDATE journal SET created = 0 WHERE persistence_id = 'subscription-c'");
            await connection.ExecuteAsync(
                "UPDATE journal SET sequence_number = CASE sequence_number WHEN 1 THEN 1 WHEN 2 THEN 10000 WHEN 3 THEN 10001 ELSE 45000 END, manifest = 'even' WHERE persistence_id = 'subscription-far'");
            await connection.ExecuteAsync("UPDATE journal SET deleted = 1 WHERE persistence_id = 'subscription-a' AND sequence_number = 1");
        }

        public Task DisposeAsync() => Task.CompletedTask;

        public void Dispose() => _folder.Dispose();
    }
}
