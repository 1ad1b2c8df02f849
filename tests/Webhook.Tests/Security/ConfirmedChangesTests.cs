using System.Collections.Concurrent;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Security;

namespace Webhook.Tests.Security;

public sealed class ConfirmedChangesTests : IDisposable
{
    private readonly FakeTimeProvider _clock = new();
    private readonly Repeater<string> _texts = new();
    private readonly Repeater<Version> _versions = new();
    private readonly ConfirmedChanges _changes;

    public ConfirmedChangesTests() => _changes = new(_clock, NullLogger<ConfirmedChanges>.Instance) { MaxBytes = 10_000 };

    public void Dispose() => _changes.Dispose();

    [Fact]
    public async Task Changes_of_the_last_hour_are_repeated_and_older_ones_are_reported_as_forgotten()
    {
        var oldAt = _clock.GetUtcNow();
        _changes.Add(_texts, "old");
        await AdvanceAsync(minutes: 1);
        _changes.Add(_texts, "recent");
        await AdvanceAsync(minutes: 59);

        _changes.RepeatAll();
        Assert.True(_changes.Status.IsRepeating);

        Assert.Equal(oldAt, (await FinishAsync()).ForgottenUntil);
        Assert.Equal(["recent"], _texts.Repeated);
        Assert.Equal(["old"], _texts.Forgotten);
    }

    [Fact]
    public async Task A_repeated_change_is_remembered_for_another_hour_and_its_expiry_does_not_change_the_status()
    {
        _changes.Add(_texts, "change");
        await AdvanceAsync(minutes: 59);
        _changes.RepeatAll();
        await FinishAsync();

        await AdvanceAsync(minutes: 59);
        Assert.Empty(_texts.Forgotten);
        await AdvanceAsync(minutes: 1);

        Assert.Equal(["change"], _texts.Forgotten);
        Assert.Null(_changes.Status.ForgottenUntil);
    }

    [Fact]
    public async Task A_change_whose_write_fails_is_kept_and_retried_and_holds_up_no_other_kind()
    {
        _texts.Result = Task.FromException(new TimeoutException());
        _changes.Add(_texts, "stuck");
        _changes.Add(_versions, new Version(1, 0));
        _changes.RepeatAll();

        await AdvanceAsync(minutes: 120);
        await RunUntilAsync(() => _texts.Repeated.Count > 1 && !_versions.Repeated.IsEmpty);
        Assert.True(_changes.Status.IsRepeating);

        _texts.Result = Task.CompletedTask;
        Assert.Null((await FinishAsync()).ForgottenUntil);
    }

    [Fact]
    public async Task A_write_that_overlaps_a_change_of_server_is_repeated()
    {
        var write = new TaskCompletionSource();
        _texts.Result = write.Task;
        var round = _changes.Round;
        _changes.RepeatAll();
        _changes.Add(_texts, "overlapping", writtenIn: round);
        await RunUntilAsync(() => _texts.Repeated.Count == 1);

        _changes.RepeatAll();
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

        _changes.RepeatAll();

        Assert.Equal(_clock.GetUtcNow(), (await FinishAsync()).ForgottenUntil);
        Assert.Equal(["erasure"], _texts.Repeated);
        Assert.InRange(_versions.Repeated.Count, 1, 100);
        Assert.Contains(new Version(999, 0), _versions.Repeated);
    }

    private Task AdvanceAsync(int minutes)
    {
        _clock.Advance(TimeSpan.FromMinutes(minutes));
        return _changes.RunOnceAsync(default);
    }

    private async Task<RepeatStatus> FinishAsync()
    {
        await RunUntilAsync(() => !_changes.Status.IsRepeating);
        return _changes.Status;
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
