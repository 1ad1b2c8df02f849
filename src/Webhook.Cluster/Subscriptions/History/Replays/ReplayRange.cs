namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Selects the events delivered in a time range, and parked and filtered events accepted in it.</summary>
/// <param name="Since">The inclusive start.</param>
/// <param name="Until">The exclusive end.</param>
/// <param name="OnlyFiltered">Whether to replay only filtered events, as after correcting a filter.</param>
public sealed record ReplayRange(DateTimeOffset Since, DateTimeOffset Until, bool OnlyFiltered = false)
{
    public bool Includes(DateTimeOffset? time) => time >= Since && time < Until;
}
