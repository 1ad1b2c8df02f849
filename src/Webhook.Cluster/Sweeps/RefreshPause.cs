namespace Webhook.Cluster.Sweeps;

/// <summary>Spaces out the automatic refreshes of an expensive query, by a multiple of its duration.</summary>
internal sealed class RefreshPause(int factor = 9)
{
    private TimeSpan _previous;

    /// <summary>Goes by the faster of the last two queries, so that a single stall does not stop the refreshes.</summary>
    public TimeSpan After(TimeSpan duration)
    {
        var usual = duration < _previous ? duration : _previous;
        _previous = duration;
        return factor * usual;
    }
}
