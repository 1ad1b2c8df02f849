namespace Webhook.Domain;

/// <summary>Compares a stored time with a clock that may have been set back since the time was stored.</summary>
public static class StoredTime
{
    /// <summary>Allows for nodes whose clocks differ, so that one does not cut short the wait that another began.</summary>
    private static readonly TimeSpan MaxSkew = TimeSpan.FromMinutes(3);

    /// <summary>
    /// Whether <paramref name="dueAt"/> has passed, or is further ahead than a wait of <paramref name="maxWait"/> can explain.
    /// </summary>
    public static bool IsDue(DateTimeOffset dueAt, TimeSpan maxWait, DateTimeOffset now) =>
        HasElapsed(maxWait - (dueAt - now), maxWait);

    /// <summary>
    /// Whether <paramref name="wait"/> has passed since <paramref name="start"/>, or the start is in the future.
    /// </summary>
    public static bool HasElapsed(DateTimeOffset start, TimeSpan wait, DateTimeOffset now) => HasElapsed(now - start, wait);

    private static bool HasElapsed(TimeSpan elapsed, TimeSpan wait) =>
        elapsed >= wait || -elapsed > (wait < MaxSkew ? wait : MaxSkew);
}
