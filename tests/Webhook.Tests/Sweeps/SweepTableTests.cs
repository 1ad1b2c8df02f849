using Webhook.Cluster.Sweeps;

namespace Webhook.Tests.Sweeps;

public sealed class SweepTableTests : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromHours(6);

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Sweep_is_due_even_if_a_node_with_a_wrong_clock_claimed_it_years_ahead()
    {
        var sweeps = new SweepTable(_folder.OpenDatabase());
        var now = DateTimeOffset.UtcNow;
        Assert.True(await IsTakenAsync(now.AddYears(10)));
        Assert.True(await IsTakenAsync(now));
        Assert.False(await IsTakenAsync(now + (Interval / 2)));
        Assert.True(await IsTakenAsync(now + Interval));

        async Task<bool> IsTakenAsync(DateTimeOffset at) =>
            await sweeps.TryClaimAsync(Sweep.Audit, at, at + Interval, CancellationToken.None) is not null;
    }
}
