using Webhook.Chaos.Endpoints;
using Webhook.Chaos.Faults;
using Webhook.Chaos.Fleet;
using Webhook.Chaos.Report;
using Webhook.Harness.Waiting;

namespace Webhook.Chaos.Ledger;

/// <summary>Keeps the direct sender's events queued during a fault, because a delivered event can no longer be lost.</summary>
internal sealed class DirectTraffic(NodeFleet fleet, MisbehavingEndpoints endpoints, DirectSender sender)
{
    private static readonly TimeSpan PlacementInterval = TimeSpan.FromSeconds(1);

    public void StartQueueing() => endpoints.SetFaultActive(true);

    /// <returns>The next event of each down subscription. Its delivery shows that the subscription has written again.</returns>
    public IReadOnlyList<EventKey> StopQueueing()
    {
        endpoints.SetFaultActive(false);
        return [.. DirectSubscriptions.Down.Select(sender.NextEvent)];
    }

    /// <summary>Sends each quiet subscription an event that the standby will lack, and follows the shards until the primary crashes.</summary>
    public async Task<LagTraffic> SendDuringLagAsync(IReadOnlyDictionary<string, string> placement, Func<bool> hasCrashed, CancellationToken cancellation)
    {
        var events = sender.SendToQuiet();
        var placements = placement.ToHashSet();
        while (!hasCrashed())
        {
            placements.UnionWith(await fleet.PlacementAsync(DirectSubscriptions.Down, cancellation));
            await Task.Delay(PlacementInterval, cancellation);
        }

        return new LagTraffic(events, placements);
    }

    /// <returns>What was not delivered by the deadline; null if everything was.</returns>
    public async Task<string?> WaitForDeliveryAsync(IReadOnlyList<EventKey> events, DateTimeOffset deadline, CancellationToken cancellation)
    {
        try
        {
            await Eventually.TrueAsync(() => !Missing().Any(), () => "all events are delivered", deadline - DateTimeOffset.UtcNow, cancellation);
            return null;
        }
        catch (TimeoutException)
        {
            return $"Not delivered within {FaultRecord.UntouchedTimeout.TotalSeconds:0} s: {string.Join(", ", Missing())}.";
        }

        IEnumerable<EventKey> Missing() => events.Where(e => !endpoints.HasReceived(e.Subscription, e.EventId));
    }
}

/// <summary>The direct traffic while an asynchronous standby lagged.</summary>
/// <param name="Events">The quiet subscriptions' events.</param>
/// <param name="Placements">Subscriptions, each with every node on which it was seen.</param>
internal sealed record LagTraffic(IReadOnlyList<EventKey> Events, IReadOnlyCollection<KeyValuePair<string, string>> Placements)
{
    /// <summary>The direct subscriptions that ran on one of the nodes.</summary>
    public IReadOnlyList<string> SubscriptionsOn(IEnumerable<string> nodes) =>
        DirectSubscriptions.InShardsOf(Placements.Where(p => nodes.Contains(p.Value)).Select(p => p.Key));
}
