namespace Webhook.Domain;

/// <summary>What a waiting subscription keeps while it is unloaded, so that it retries as if it had stayed in memory.</summary>
/// <param name="DueAt">When its next attempt is due.</param>
/// <param name="Throttle">The throttling and the failed probes, which are not persisted.</param>
public sealed record UnloadedState(DateTimeOffset DueAt, Throttle Throttle)
{
    /// <summary>Whether the timer for <see cref="DueAt"/> has fired, whatever the wall clock says.</summary>
    public bool IsDue { get; init; }
}
