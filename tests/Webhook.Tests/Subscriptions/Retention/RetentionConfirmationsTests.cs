using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Cluster.Sweeps;
using Webhook.Tests.Sweeps;

namespace Webhook.Tests.Subscriptions.Retention;

/// <summary>Two nodes share a sweep of three pages.</summary>
public sealed class RetentionConfirmationsTests : IDisposable
{
    private static readonly DateTimeOffset Start = DateTimeOffset.UtcNow.AddDays(10);

    private readonly TempFolder _folder = new();
    private readonly SweepTable _sweeps;
    private readonly RetentionConfirmations _first;
    private readonly RetentionConfirmations _second;

    public RetentionConfirmationsTests()
    {
        _sweeps = new SweepTable(_folder.OpenDatabase(), new OpenSweepGate());
        _first = new RetentionConfirmations(_sweeps);
        _second = new RetentionConfirmations(_sweeps);
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_sweep_is_complete_only_when_every_page_is_even_if_the_last_page_finishes_first()
    {
        var slow = new TaskCompletionSource();
        await SweepAsync(Start, middlePage: slow.Task);
        Assert.True(await LastCompleteAsync() < Start);

        slow.SetResult();
        Assert.Equal(Start, await LastCompleteAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_page_that_failed_or_whose_node_crashed_keeps_only_its_own_sweep_from_counting(bool hasCrashed)
    {
        await SweepAsync(Start, Task.CompletedTask);
        Assert.Equal(Start, await LastCompleteAsync());

        await SweepAsync(Start.AddHours(6), hasCrashed ? null : Task.FromException(new TimeoutException()));
        Assert.Equal(Start, await LastCompleteAsync());

        await SweepAsync(Start.AddHours(12), Task.CompletedTask);
        Assert.Equal(Start.AddHours(12), await LastCompleteAsync());
    }

    [Fact]
    public async Task A_page_of_the_previous_sweep_does_not_fill_a_gap()
    {
        var slow = new TaskCompletionSource();
        await SweepAsync(Start, slow.Task);
        await SweepAsync(Start.AddHours(6), middlePage: null);
        slow.SetResult();
        Assert.True(await LastCompleteAsync() < Start);
    }

    [Fact]
    public async Task A_sweep_that_was_completed_with_a_wrong_clock_does_not_hide_later_failures()
    {
        await SweepAsync(Start.AddYears(10), Task.CompletedTask);
        Assert.Equal(Start.AddYears(10), await LastCompleteAsync());
        await SweepAsync(Start, middlePage: null);
        Assert.Equal(Start, await LastCompleteAsync());
    }

    private async Task SweepAsync(DateTimeOffset start, Task? middlePage)
    {
        await _first.StartAsync(start, default);
        _first.Add(new SweptPage("", "a", start, Task.CompletedTask));
        if (middlePage is not null)
        {
            // This node's clock is behind.
            _second.Add(new SweptPage("a", "b", start.AddSeconds(-30), middlePage));
        }

        _first.Add(new SweptPage("b", null, start, Task.CompletedTask));
    }

    private async Task<DateTimeOffset> LastCompleteAsync()
    {
        foreach (var node in new[] { _first, _second, _first })
        {
            await node.SaveAsync(default);
        }

        return await RetentionConfirmations.ReadLastCompleteAsync(_sweeps, default);
    }
}
