using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Dashboard;

namespace Webhook.Tests.Dashboard;

public sealed class LiveUpdatesTests
{
    private readonly FakeTimeProvider _clock = new();
    private readonly LiveUpdates _live;

    public LiveUpdatesTests()
    {
        _live = new LiveUpdates(_clock);
        _live.Switch(isOn: false);
    }

    [Fact]
    public void Work_in_progress_refreshes_the_page_only_for_about_a_minute_after_ones_own_action()
    {
        Assert.Equal(0, SecondsOfRefreshes(onRefresh: _live.FollowAction));

        _live.OnAction();
        Assert.InRange(SecondsOfRefreshes(onRefresh: _live.FollowAction), 60, 70);
    }

    [Fact]
    public void A_page_comes_to_rest_soon_after_an_action_that_has_no_work_in_progress()
    {
        _live.OnAction();
        Assert.InRange(SecondsOfRefreshes(onRefresh: () => { }), 3, 10);
    }

    [Fact]
    public void Switching_off_stops_following_an_action_but_leaves_time_for_a_retry()
    {
        _live.Switch(isOn: true);
        _live.OnAction();
        _live.RefreshBriefly();
        _live.Switch(isOn: false);
        Assert.InRange(SecondsOfRefreshes(onRefresh: _live.FollowAction), 3, 10);
    }

    private int SecondsOfRefreshes(Action onRefresh)
    {
        var seconds = 0;
        for (onRefresh(); _live.IsRefreshing && seconds < 600; seconds++)
        {
            onRefresh();
            _clock.Advance(TimeSpan.FromSeconds(1));
        }

        return seconds;
    }
}
