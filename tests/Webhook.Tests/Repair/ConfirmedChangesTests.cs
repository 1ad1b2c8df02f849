using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Repair;

namespace Webhook.Tests.Repair;

public sealed class ConfirmedChangesTests : IDisposable
{
    private readonly FakeTimeProvider _clock = new();
    private readonly Repeater<string> _texts = new();
    private readonly Repeater<Version> _versions = new();
    private readonly RepairRounds _rounds = new();
    private readonly FakeLoggerProvider _logs = new();
    private readonly LoggerFactory _logging;
    private readonly ConfirmedChanges _changes;

    public ConfirmedChangesTests()
    {
        _logging = new LoggerFactory([_logs]);
        _changes = new(_rounds, _clock, _logging) { MaxBytes = 10_000 };
    }

    public void Dispose()
    {
        _changes.Dispose();
        _logging.Dispose();
        _logs.Dispose();
    }

    [Fact]
    public async Task The_end_of_a_round_is_logged_once_under_the_released_category()
    {
        _changes.Add(_texts, "change");
        _rounds.Begin();

        await FinishAsync();
        await _changes.RunOnceAsync(default);
        await _changes.RunOnceAsync(default);

        Assert.Equal("Webhook.Cluster.Security.ConfirmedChanges", Assert.Single(_logs.Collector.GetSnapshot()).Category);
    }

    [Fact]
    public async Task Changes_of_the_last_hour_are_repeated_and_older_ones_are_reported_as_forgotten()
    {
        var oldAt = _clock.GetUtcNow();
        _changes.Add(_texts, "old");
        await AdvanceAsync(minutes: 1);
        _changes.Add(_texts, "recent");
        await AdvanceAsync(minutes: 59);

        _rounds.Begin();
        Assert.True(_rounds.Status.IsRepairing);

        Assert.Equal(oldAt, await FinishAsync());
        Assert.Equal(["recent"], _texts.Repeated);
        Assert.Equal(["old"], _texts.Forgotten);
    }

    [Fact]
    public async Task A_repeated_change_is_remembered_for_another_hour_and_its_expiry_does_not_change_the_status()
    {
        _changes.Add(_texts, "change");
        await AdvanceAsync(minutes: 59);
        _rounds.Begin();
        await FinishAsync();

        await AdvanceAsync(minutes: 59);
        Assert.Empty(_texts.Forgotten);
        await AdvanceAsync(minutes: 1);

        Assert.Equal(["change"], _texts.Forgotten);
        Assert.Equal(default, _rounds.Status.Unrepairable);
    }

    [Fact]
    public async Task A_change_whose_write_fails_is_kept_and_retried_and_holds_up_no_other_kind()
    {
        _texts.Result = Task.FromException(new TimeoutException());
        _changes.Add(_texts, "stuck");
        _changes.Add(_versions, new Version(1, 0));
        _rounds.Begin();

        await AdvanceAsync(minutes: 120);
        await RunUntilAsync(() => _texts.Repeated.Count > 1 && !_versions.Repeated.IsEmpty);
        Assert.True(_rounds.Status.IsRepairing);

        _texts.Result = Task.CompletedTask;
        Assert.Equal(default, await FinishAsync());
    }

    [Fact]
    public async Task A_write_that_overlaps_a_change_of_server_is_repeated()
    {
        var write = new TaskCompletionSource();
        _texts.Result = write.Task;
        await _changes.WriteAsync(_texts, () =>
        {
            _rounds.Begin();
            return Task.FromResult<string?>("overlapping");
        });
        await RunUntilAsync(() => _texts.Repeated.Count == 1);

        _rounds.Begin();
        write.SetResult();

        await FinishAsync();
        Assert.Equal(2, _texts.Repeated.Count);
    }

    [Fact]
    public async Task A_flood_of_one_kind_pushes_out_only_its_own_oldest_changes_and_that_is_reported()
    {
        _changes.Add(_texts, "erasure");
        await AdvanceAsync(minutes: 1);
        for (var i = 0; i < 1_000; i++)
        {
            _changes.Add(_versions, new Version(i, 0));
        }

        _rounds.Begin();

        Assert.Equal(_clock.GetUtcNow(), await FinishAsync());
        Assert.Equal(["erasure"], _texts.Repeated);
        Assert.InRange(_versions.Repeated.Count, 1, 100);
        Assert.Contains(new Version(999, 0), _versions.Repeated);
    }

    private Task AdvanceAsync(int minutes)
    {
        _clock.Advance(TimeSpan.FromMinutes(minutes));
        return _changes.RunOnceAsync(default);
    }

    private async Task<DateTimeOffset> FinishAsync()
    {
        await RunUntilAsync(() => !_rounds.Status.IsRepairing);
        return _rounds.Status.Unrepairable.LastChange;
    }

    private Task RunUntilAsync(Func<bool> condition) => Eventually.TrueAsync(
        async () =>
        {
            await _changes.RunOnceAsync(default);
            return condition();
        },
        "the changes are repeated");

    private sealed class Repeater<T> : IRepeater<T>
    {
        public ConcurrentQueue<T> Repeated { get; } = [];

        public List<T> Forgotten { get; } = [];

        public Task Result { get; set; } = Task.CompletedTask;

        public Task RepeatAsync(IReadOnlyList<T> changes, CancellationToken cancellationToken)
        {
            Repeated.Enqueue(Assert.Single(changes));
            return Result;
        }

        public void Forget(T change) => Forgotten.Add(change);
    }
}
