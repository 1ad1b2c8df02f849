using LinqToDB.Data;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.History;

/// <summary>The histories that <c>StatementPropertyTests</c> does not generate.</summary>
public sealed class StatementScanTests : IAsyncLifetime, IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly Database _database;
    private readonly SimulatedJournal _journal;

    public StatementScanTests()
    {
        _database = _folder.OpenDatabase();
        _journal = new SimulatedJournal(_database, "a");
    }

    public Task InitializeAsync() => SchemaCreationService.CreateAsync(_database, CancellationToken.None);

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose()
    {
        _journal.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Events_lost_in_a_failover_are_unknown_in_exactly_one_statement()
    {
        for (var day = 1; day <= 5; day++)
        {
            _journal.Now = Day(day * 4);
            await _journal.SweepAsync();
            var highest = _journal.State.LastRecord;
            _journal.Deliver(_journal.Accept(1));
            if (day % 2 == 1)
            {
                await _journal.FailOverAsync(highest);
            }
        }

        for (var sweeps = 0; sweeps < 2; sweeps++)
        {
            Assert.Equal(["1 unknown", "2 delivered", "3 unknown"], await ReadAsync(0, 14));
            Assert.Equal(["4 delivered", "5 unknown"], await ReadAsync(14, 30));
            _journal.Now = Day(30);
            await _journal.SweepAsync();
        }
    }

    [Fact]
    public async Task An_event_whose_delivery_was_lost_in_a_failover_is_unknown_but_a_dropped_one_is_removed()
    {
        _journal.Now = Day(1);
        var dropped = _journal.Accept(1).Single();
        _journal.Write(new EventDropped(dropped.EventId, _journal.Now));
        await _journal.DeleteDiscardedAsync();
        var delivered = _journal.Accept(1);
        var highest = _journal.State.LastRecord;
        _journal.Deliver(delivered);

        await _journal.FailOverAsync(highest);

        Assert.Equal(["1 removed", "2 unknown"], await ReadAsync(0, 2));
    }

    [Fact]
    public async Task Expired_events_are_left_out_and_a_long_parked_event_does_not_expire_newer_ones()
    {
        var parked = _journal.Accept(1)[0];
        _journal.Park(parked);
        _journal.Deliver(_journal.Accept(2));
        _journal.Now = Day(80);
        await _journal.SweepAsync();
        _journal.Deliver(_journal.Accept(1));
        _journal.Now = Day(100);
        await _journal.SweepAsync();
        Assert.Equal(["1 parked", "4 delivered"], await ReadAsync(0, 100));

        _journal.Replay(parked);
        _journal.Deliver(_journal.Held);
        _journal.Deliver(_journal.Accept(1));
        foreach (var day in new[] { 104, 110, 169 })
        {
            _journal.Now = Day(day);
            await _journal.SweepAsync();
            Assert.Equal(["4 delivered", "5 delivered"], await ReadAsync(79, day));
        }
    }

    [Fact]
    public async Task A_sweep_during_the_download_loses_no_line()
    {
        for (var i = 0; i < 300; i++)
        {
            _journal.Deliver(_journal.Accept(1));
        }

        _journal.Now = Day(5);
        var lines = await _journal.ReadStatementAsync(Day(0), Day(5), afterFirstLine: _journal.SweepAsync);
        Assert.Equal(Enumerable.Range(1, 300).Select(number => $"{number} delivered"), Format(lines));
    }

    [Fact]
    public async Task A_sweep_during_the_download_loses_no_line_behind_an_older_queued_event()
    {
        // The queued event keeps the watermark low, so the missing events leave no gap.
        _journal.Accept(1);
        for (var i = 0; i < 50; i++)
        {
            _journal.Deliver(_journal.Accept(1));
        }

        _journal.Now = Day(5);
        var lines = await _journal.ReadStatementAsync(Day(0), Day(5), afterFirstLine: _journal.SweepAsync);
        Assert.Equal(["1 undelivered", .. Enumerable.Range(2, 50).Select(number => $"{number} delivered")], Format(lines));
    }

    [Fact]
    public async Task Summaries_that_0_5_0_stored_out_of_order_are_read()
    {
        // Event 1 was parked until day 30. Its record became the summary of that day, ahead of the older ones.
        for (var day = 0; day <= 40; day++)
        {
            _journal.Now = Day(day);
            _journal.Deliver(_journal.Accept(1));
        }

        await _journal.DeleteRecordsAsync(1, 63);
        _journal.Store(2, new EventsSummarized([Summary(1) with { DeliveredAt = Day(30) }, Summary(31)], Day(0)));
        foreach (var first in new[] { 2, 9, 16, 23, 30 })
        {
            _journal.Store(2 * first, new EventsSummarized([.. Enumerable.Range(first, Math.Min(7, 31 - first)).Select(Summary)], Day(first - 1)));
        }

        Assert.Equal(Enumerable.Range(1, 41).Select(number => $"{number} delivered"), await ReadAsync(0, 41));
        Assert.Equal(["31 delivered", "32 delivered"], await ReadAsync(30, 32));

        static EventSummary Summary(int number) => new(number, $"e{number}") { AcceptedAt = Day(number - 1), DeliveredAt = Day(number - 1) };
    }

    [Fact]
    public async Task A_short_range_reads_neither_older_summaries_nor_the_records_in_between()
    {
        _journal.Deliver(_journal.Accept(1));
        _journal.Now = Day(4);
        await _journal.SweepAsync();
        for (var day = 4; day < 50; day++)
        {
            _journal.Now = Day(day);
            _journal.Deliver(_journal.Accept(1));
        }

        await _journal.FlushAsync();
        // Reading any of these records would throw.
        await _database.WriteAsync(c => c.ExecuteAsync("UPDATE journal SET message = x'00' WHERE sequence_number < 60"));
        Assert.Equal(["43 delivered"], await ReadAsync(45, 46));
    }

    [Fact]
    public async Task Replays_of_filtered_events_are_looked_up_once_and_not_for_each_record()
    {
        const int Events = 200;
        var queries = 0;
        var counted = Database.Open(
            DatabaseProvider.Sqlite, $"Data Source={_folder.File}", () => Interlocked.Increment(ref queries));
        using var journal = new SimulatedJournal(counted, "filtered");
        for (var number = 1; number <= Events; number++)
        {
            journal.Write(new EventAccepted($"e{number}", journal.Now, "{}"u8.ToArray()) { Number = number, IsFiltered = true });
        }

        var lines = await journal.ReadStatementAsync(Day(0), Day(1));

        Assert.Equal(Events, lines.Count);
        Assert.InRange(queries, 1, Events);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Late_outcomes_are_found_without_reading_the_records_in_between(bool isSwept)
    {
        var (dropped, late) = (_journal.Accept(1)[0], _journal.Accept(1)[0]);
        _journal.Write(new EventDropped(dropped.EventId, _journal.Now));
        var filtered = new EventAccepted("e3", _journal.Now, "{}"u8.ToArray()) { Number = 3, IsFiltered = true };
        _journal.Write(filtered);
        var unread = DeliverWeekly(fromDay: 8);
        _journal.Deliver(late);
        unread.AddRange(DeliverWeekly(fromDay: 48));
        _journal.Write(new DeliveredEventReplayed("e3", _journal.Now, filtered.Payload) { AcceptedAt = Day(0), Number = 3 });
        _journal.Now += TimeSpan.FromHours(5);
        _journal.Deliver(_journal.Held);
        await _journal.FlushAsync();
        if (isSwept)
        {
            _journal.Now += TimeSpan.FromDays(4);
            await _journal.SweepAsync();
        }

        // Reading any of these records would throw.
        var corrupted = 0;
        await _database.WriteAsync(async connection => corrupted = await connection.ExecuteAsync(
            $"UPDATE journal SET message = x'00' WHERE sequence_number IN ({string.Join(", ", unread)})"));
        Assert.Equal(unread.Count, corrupted);
        Assert.Equal(["1 removed", "2 delivered", "3 delivered"], await ReadAsync(0, 1));
    }

    /// <summary>Delivers five events, each of which will get a summary of its own. Returns the fourth event's record.</summary>
    private List<long> DeliverWeekly(int fromDay)
    {
        var records = new List<long>();
        for (var week = 0; week < 5; week++)
        {
            _journal.Now = Day(fromDay + (8 * week));
            // Follow-ups that are close together share a range.
            _journal.SkipRecords(1_000);
            _journal.Deliver(_journal.Accept(1));
            records.Add(_journal.State.LastRecord - 1);
        }

        return [records[3]];
    }

    private static DateTimeOffset Day(int day) => SimulatedJournal.Start.AddDays(day);

    private static List<string> Format(List<StatementLine> lines) =>
        [.. lines.OrderBy(line => line.Event.Number).Select(line => $"{line.Event.Number} {line.State}")];

    private async Task<List<string>> ReadAsync(int sinceDay, int untilDay) => Format(await _journal.ReadStatementAsync(Day(sinceDay), Day(untilDay)));
}
