namespace Webhook.Cluster.Dashboard;

/// <summary>Decides whether the pages in one browser tab refresh on their timers. Users can turn that off (WCAG 2.2.2).</summary>
internal sealed class LiveUpdates(TimeProvider clock)
{
    /// <summary>Long enough for lists, which lag behind a change, and for the parts of a page that pause between reads.</summary>
    private static readonly TimeSpan BriefPeriod = TimeSpan.FromSeconds(6);

    /// <summary>A busy subscription never comes to rest.</summary>
    private static readonly TimeSpan MaxFollowPeriod = TimeSpan.FromMinutes(1);

    private readonly long _start = clock.GetTimestamp();
    private TimeSpan _refreshUntil;
    private TimeSpan _followUntil;

    public event Action? Switched;

    public bool IsOn { get; private set; } = true;

    public bool IsRefreshing => IsOn || Now < _refreshUntil;

    private TimeSpan Now => clock.GetElapsedTime(_start);

    public void Switch(bool isOn)
    {
        IsOn = isOn;
        // A brief refresh continues, because a part of the page may be waiting for its retry.
        _followUntil = TimeSpan.Zero;
        Switched?.Invoke();
    }

    /// <summary>Call this for as long as a part of the page has not loaded, or an awaited result is missing.</summary>
    public void RefreshBriefly() => _refreshUntil = Now + BriefPeriod;

    /// <summary>The user has changed something, so the page must show the result.</summary>
    public void OnAction()
    {
        _followUntil = Now + MaxFollowPeriod;
        RefreshBriefly();
    }

    /// <summary>Call this while the page shows work in progress that the user's latest action may have started.</summary>
    public void FollowAction()
    {
        if (Now < _followUntil)
        {
            RefreshBriefly();
        }
    }
}
