using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Clustering;

namespace Webhook.Tests.Clustering;

public sealed class PresenceTimerTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _clock = new();
    private readonly PresenceTimer<string> _timer;

    public PresenceTimerTests() => _timer = new PresenceTimer<string>(_clock);

    [Fact]
    public void Presence_is_measured_from_the_first_observation()
    {
        _timer.Observe(["a"]);
        _clock.Advance(Second);
        _timer.Observe(["a", "b"]);
        _clock.Advance(Second);
        Assert.Equal((2 * Second, Second, TimeSpan.Zero), (_timer.Elapsed("a"), _timer.Elapsed("b"), _timer.Elapsed("c")));
    }

    [Fact]
    public void Absence_resets_the_timer()
    {
        _timer.Observe(["a"]);
        _clock.Advance(Second);
        _timer.Observe([]);
        Assert.Equal(TimeSpan.Zero, _timer.Elapsed("a"));
        _timer.Observe(["a"]);
        _clock.Advance(Second);
        Assert.Equal(Second, _timer.Elapsed("a"));
    }
}
