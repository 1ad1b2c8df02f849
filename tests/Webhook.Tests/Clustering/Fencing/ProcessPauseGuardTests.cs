using LinqToDB.Data;
using Webhook.Cluster.Clustering;
using Webhook.Persistence;

namespace Webhook.Tests.Clustering;

public sealed class ProcessPauseGuardTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_statement_after_a_pause_ends_the_process_before_it_runs()
    {
        var time = new JumpingTime();
        var ended = new TaskCompletionSource<TimeSpan>();
        using var guard = new ProcessPauseGuard(Limit, time, ended.SetResult);
        var database = Database.Open(DatabaseProvider.Sqlite, $"Data Source={_folder.File}", guard.ThrowIfPaused);
        await using var connection = database.Connect();
        await connection.ExecuteAsync("CREATE TABLE t (n integer)");
        time.Jump(TimeSpan.FromSeconds(11));
        await Assert.ThrowsAsync<InvalidOperationException>(() => connection.ExecuteAsync("INSERT INTO t VALUES (1)"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => database.SqliteWrites.RunAsync(_ => Assert.Fail("It wrote."), CancellationToken.None));
        Assert.InRange(await ended.Task, TimeSpan.FromSeconds(11), TimeSpan.FromSeconds(20));
        await using var unguarded = _folder.OpenDatabase().Connect();
        Assert.Equal(0, await unguarded.ExecuteAsync<int>("SELECT count(*) FROM t"));
    }

    [Fact]
    public async Task Pause_terminates_the_process_even_without_database_activity()
    {
        var time = new JumpingTime();
        var ended = new TaskCompletionSource<TimeSpan>();
        using var guard = new ProcessPauseGuard(Limit, time, ended.SetResult);
        time.Jump(TimeSpan.FromSeconds(11));
        await ended.Task.WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Throws<InvalidOperationException>(guard.ThrowIfPaused);
    }

    [Fact]
    public async Task Pause_right_after_the_clock_was_read_is_detected()
    {
        // The clock is read once in the constructor and once by the first check.
        var time = new JumpingTime { AfterReads = (2, TimeSpan.FromSeconds(11)) };
        var ended = new TaskCompletionSource<TimeSpan>();
        using var guard = new ProcessPauseGuard(Limit, time, ended.SetResult);
        Assert.InRange(await ended.Task.WaitAsync(TimeSpan.FromSeconds(10)), TimeSpan.FromSeconds(11), TimeSpan.FromSeconds(20));
        Assert.Throws<InvalidOperationException>(guard.ThrowIfPaused);
    }

    [Fact]
    public void Pause_below_the_limit_is_ignored()
    {
        var time = new JumpingTime();
        using var guard = new ProcessPauseGuard(Limit, time, _ => Assert.Fail("It ended."));
        time.Jump(TimeSpan.FromSeconds(9));
        guard.ThrowIfPaused();
    }

    /// <summary>A clock that moves only by jumps, so that a real stall adds nothing to a pause.</summary>
    private sealed class JumpingTime : TimeProvider
    {
        private long _now;
        private int _reads;

        /// <summary>The read after which the clock jumps, and by how much.</summary>
        public (int Reads, TimeSpan By) AfterReads { get; init; }

        public override long GetTimestamp()
        {
            var now = Volatile.Read(ref _now);
            if (Interlocked.Increment(ref _reads) == AfterReads.Reads)
            {
                Jump(AfterReads.By);
            }

            return now;
        }

        public void Jump(TimeSpan by) => Interlocked.Add(ref _now, (long)(by.TotalSeconds * TimestampFrequency));
    }
}
