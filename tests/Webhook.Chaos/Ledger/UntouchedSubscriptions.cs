using Webhook.Chaos.Endpoints;
using Webhook.Chaos.Faults;
using Webhook.Chaos.Fleet;
using Webhook.Harness.Waiting;

namespace Webhook.Chaos.Ledger;

/// <summary>
/// Subscriptions that have one event queued when a fault begins. Any later event or API request would wake a subscription that
/// the cluster has forgotten, so from then on only their endpoints are consulted.
/// </summary>
internal sealed class UntouchedSubscriptions(NodeFleet fleet, MisbehavingEndpoints endpoints)
{
    private static readonly string EventId = LedgerEntry.IdOf(0);
    private static readonly TimeSpan FirstAttemptTimeout = TimeSpan.FromMinutes(2);

    private int _created;

    /// <summary>Creates new subscriptions for a fault: enough that each node is likely to run several.</summary>
    public async Task<IReadOnlyList<string>> CreateAsync(FaultKind kind, CancellationToken cancellation)
    {
        // A graceful shutdown waits for stalled requests, which would distort its measured time.
        var behaviours = Behaviours.Untouched.Where(b => kind != FaultKind.Terminate || b != Behaviour.Stalled);
        List<string> ids = [.. behaviours.SelectMany(b => Enumerable.Repeat(b, fleet.Nodes.Count + 1)).Select(b => Behaviours.SubscriptionId(b, _created++))];
        await Task.WhenAll(ids.Select(id => fleet.CreateSubscriptionAsync(id, endpoints.UrlOf(id), cancellation)));
        return ids;
    }

    /// <summary>Sends each subscription its event, and returns once the endpoints have seen the first attempts.</summary>
    public async Task QueueEventsAsync(IReadOnlyList<string> ids, CancellationToken cancellation)
    {
        await Task.WhenAll(ids.Select(id => fleet.SendAsync(PostIntegrityCheck.CreateLesson(id, EventId, DateTimeOffset.UtcNow), cancellation)));
        await Eventually.TrueAsync(
            () => ids.All(id => endpoints.WasAttempted(id, EventId)),
            () => "each untouched subscription has made its first attempt",
            FirstAttemptTimeout,
            cancellation);
    }

    /// <returns>Whether all events were delivered by the deadline.</returns>
    public async Task<bool> WaitForDeliveryAsync(IReadOnlyList<string> ids, DateTimeOffset deadline, CancellationToken cancellation)
    {
        try
        {
            await Eventually.TrueAsync(
                () => ids.All(id => endpoints.HasReceived(id, EventId)),
                () => "all events are delivered",
                deadline - DateTimeOffset.UtcNow,
                cancellation);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }
}
