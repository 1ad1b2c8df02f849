using System.Collections.Concurrent;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain;
using static Webhook.Tests.Subscriptions.Listing.ListRows;

namespace Webhook.Tests.Subscriptions.Listing;

public sealed class SubscriptionListWriterTests
{
    private readonly ConcurrentQueue<SubscriptionListRow[]> _batches = new();

    [Fact]
    public async Task Only_the_newest_row_of_each_subscription_is_written()
    {
        using var writer = Writer(Write);
        writer.Update(Row("a", 1, 1, "Paused"));
        writer.Update(Row("a", 1, 2, "Idle"));
        writer.Update(Row("a", 1, 3, "Waiting"));
        await writer.StartAsync(CancellationToken.None);
        await Eventually.TrueAsync(() => !_batches.IsEmpty, "written");
        await writer.StopAsync(CancellationToken.None);
        Assert.Equal("Waiting", Assert.Single(_batches.Single()).Phase);
    }

    [Fact]
    public async Task A_batch_holds_at_most_500_rows_and_nothing_is_left_out()
    {
        using var writer = Writer(Write);
        await writer.StartAsync(CancellationToken.None);
        for (var i = 0; i < 1234; i++)
        {
            writer.Update(Row($"{i}", 1, 1, "Idle"));
        }

        await Eventually.TrueAsync(() => _batches.Sum(b => b.Length) == 1234, "all written");
        Assert.All(_batches, b => Assert.InRange(b.Length, 1, 500));
    }

    [Fact]
    public async Task Rows_are_kept_during_an_outage_without_overwriting_newer_rows()
    {
        var failures = 0;
        using var writer = Writer(rows =>
        {
            // The outage lasts until the newer row arrives.
            if (rows.Any(r => r.Record == 2))
            {
                return Write(rows);
            }

            Interlocked.Increment(ref failures);
            return Task.FromException(new IOException("The disk is full."));
        });
        writer.Update(Row("a", 1, 1, "Idle"));
        writer.Update(Row("b", 1, 1, "Idle"));
        await writer.StartAsync(CancellationToken.None);
        await Eventually.TrueAsync(() => Volatile.Read(ref failures) > 0, "failed once");
        Assert.NotEqual(TimeSpan.Zero, writer.Lag);
        writer.Update(Row("a", 1, 2, "Waiting"));
        await Eventually.TrueAsync(() => writer.Lag == TimeSpan.Zero, "written after all");
        Assert.Equal(["a 2", "b 1"], _batches.SelectMany(b => b).Select(r => $"{r.Id} {r.Record}").Order());
    }

    [Fact]
    public async Task Row_updated_during_a_write_is_written_afterwards()
    {
        var gate = new TaskCompletionSource();
        using var writer = Writer(async rows =>
        {
            await Write(rows);
            await gate.Task;
        });
        writer.Update(Row("a", 1, 1, "Idle"));
        await writer.StartAsync(CancellationToken.None);
        await Eventually.TrueAsync(() => !_batches.IsEmpty, "the first is being written");
        writer.Update(Row("a", 1, 2, "Waiting"));
        var stopped = writer.StopAsync(CancellationToken.None);
        gate.SetResult();
        await stopped;
        Assert.Equal(["Idle", "Waiting"], _batches.SelectMany(b => b).Select(r => r.Phase));
    }

    [Fact]
    public async Task Rejected_row_does_not_block_other_rows()
    {
        using var writer = Writer(rows => rows.Any(r => r.Id == "bad") ? Task.FromException(new SqliteException("string or blob too big", 18)) : Write(rows));
        await writer.StartAsync(CancellationToken.None);
        string[] ids = ["a", "bad", "b", "c", "d"];
        Array.ForEach(ids, id => writer.Update(Row(id, 1, 1, "Idle")));
        await Eventually.TrueAsync(() => _batches.Sum(b => b.Length) == 4, "the others are written");
        Assert.DoesNotContain(_batches.SelectMany(b => b), r => r.Id == "bad");
    }

    [Fact]
    public async Task Pending_rows_are_flushed_on_shutdown()
    {
        using var writer = Writer(Write);
        await writer.StartAsync(CancellationToken.None);
        writer.Update(Row("first", 1, 1, "Idle"));
        await Eventually.TrueAsync(() => !_batches.IsEmpty, "it writes");
        writer.Update(Row("last", 1, 1, "Idle"));
        await writer.StopAsync(CancellationToken.None);
        Assert.Equal(["first", "last"], _batches.SelectMany(b => b).Select(r => r.Id));
    }

    private static SubscriptionListWriter Writer(Func<IReadOnlyCollection<SubscriptionListRow>, Task> write) =>
        new((rows, _) => write(rows), TimeProvider.System, NullLogger<SubscriptionListWriter>.Instance);

    private Task Write(IReadOnlyCollection<SubscriptionListRow> rows)
    {
        _batches.Enqueue([.. rows]);
        return Task.CompletedTask;
    }
}
