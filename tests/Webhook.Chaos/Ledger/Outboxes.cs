using Webhook.Chaos.Fleet;
using Webhook.Harness.Waiting;

namespace Webhook.Chaos.Ledger;

/// <summary>Watches the senders' outboxes, which nothing tells to resend.</summary>
/// <param name="fleet">Lists the outboxes.</param>
/// <param name="senders">The outboxes' processes.</param>
/// <param name="hasCheckpoints">False if the nodes run another build, which may predate checkpoints.</param>
internal sealed class Outboxes(NodeFleet fleet, IReadOnlyList<SenderProcess> senders, bool hasCheckpoints)
{
    /// <returns>What is wrong; null if every outbox became current in time.</returns>
    public async Task<string?> WaitUntilCurrentAsync(CancellationToken cancellation)
    {
        try
        {
            await WaitForStatusAsync("current", cancellation);
            return null;
        }
        catch (TimeoutException e)
        {
            return e.Message;
        }
    }

    /// <summary>Waits until an empty database has rejected events of each outbox, and has its checkpoint.</summary>
    public async Task WaitForRejectionsAsync(DateTimeOffset since, CancellationToken cancellation)
    {
        await WaitForStatusAsync("incomplete", cancellation);
        await Eventually.TrueAsync(
            () => senders.All(sender => sender.ReadLedger().Any(entry => entry.At > since && entry.Result == LedgerEntry.NoSubscription)),
            () => "the empty database rejects each outbox's events",
            NodeFleet.HealTimeout,
            cancellation);
    }

    private Task WaitForStatusAsync(string status, CancellationToken cancellation)
    {
        List<string?> found = [];
        return !hasCheckpoints ? Task.CompletedTask : Eventually.TrueAsync(
            async () =>
            {
                await Task.Delay(TimeSpan.FromMilliseconds(250), cancellation);
                found = await fleet.TryGetAsync("/v1/outboxes", cancellation) is { } list
                    ? [.. list.GetProperty("outboxes").EnumerateArray().Select(outbox => outbox.GetProperty("status").GetString())]
                    : [];
                return found.Count == senders.Count && found.TrueForAll(s => s == status);
            },
            () => $"{senders.Count} outboxes are {status}; found: {string.Join(", ", found)}",
            NodeFleet.HealTimeout,
            cancellation);
    }
}
