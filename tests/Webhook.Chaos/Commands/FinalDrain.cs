using System.Text.Json;
using Webhook.Chaos.Endpoints;
using Webhook.Chaos.Fleet;
using Webhook.Chaos.Ledger;
using Webhook.Chaos.Report;
using Webhook.Harness.Waiting;

namespace Webhook.Chaos.Commands;

/// <summary>After the last fault, repairs the endpoints, stops the senders and waits for their subscriptions' queues to empty.</summary>
internal sealed class FinalDrain(
    NodeFleet fleet, MisbehavingEndpoints endpoints, IReadOnlyList<SenderProcess> senders, DirectSender direct,
    IReadOnlyList<string> subscriptions, Progress progress)
{
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(120);

    public async Task<(IReadOnlyList<HeldEvent> Held, IReadOnlyList<string> Failures)> RunAsync(CancellationToken cancellation)
    {
        List<string> failures = [];
        if (await fleet.HealedAsync(cancellation) is null)
        {
            failures.Add($"The cluster did not heal within {NodeFleet.HealTimeout.TotalSeconds:0} s of the last fault.");
        }

        endpoints.Repair();
        progress.Log("Stopping the senders and draining the queues");
        var drained = await Task.WhenAll(senders.Select(s => s.StopAsync()).Append(direct.StopAsync()));
        if (drained.Contains(false))
        {
            failures.Add($"A sender did not get all its receipts within {SenderProcess.DrainTimeout.TotalSeconds:0} s.");
        }

        IReadOnlyList<HeldEvent> held = [];
        try
        {
            await Eventually.TrueAsync(async () =>
            {
                held = await HeldAsync(cancellation);
                return held.All(h => h.Parked);
            }, () => "all queues are empty", DeliveryTimeout, cancellation);
        }
        catch (TimeoutException)
        {
            progress.Log($"{held.Count(h => !h.Parked)} events are still queued {DeliveryTimeout.TotalSeconds:0} s after the endpoints were repaired", "red");
        }

        return (held, failures);
    }

    private async Task<IReadOnlyList<HeldEvent>> HeldAsync(CancellationToken cancellation)
    {
        var held = new List<HeldEvent>();
        foreach (var subscription in subscriptions)
        {
            var view = await fleet.TryGetAsync($"/v1/subscriptions/{subscription}", cancellation);
            foreach (var state in new[] { "undelivered", "parked" })
            {
                if (view is null || view.Value.GetProperty(state).GetInt32() > 0)
                {
                    held.AddRange(await PagesAsync(subscription, state, cancellation));
                }
            }
        }

        return held;
    }

    private async Task<List<HeldEvent>> PagesAsync(string subscription, string state, CancellationToken cancellation)
    {
        var found = new List<HeldEvent>();
        for (long? after = null; ;)
        {
            var page = await fleet.TryGetAsync(
                $"/v1/subscriptions/{subscription}/events?state={state}&limit=1000{(after is null ? "" : $"&after={after}")}",
                cancellation);
            if (page is not { } events)
            {
                // No node responded. A placeholder event marks the subscription as stranded.
                return [new HeldEvent(subscription, LedgerEntry.IdOf(0), Parked: false)];
            }

            found.AddRange(
                events.GetProperty("events").EnumerateArray()
                    .Select(e => new HeldEvent(subscription, e.GetProperty("event_id").GetString()!, state == "parked")));
            if (events.GetProperty("next") is not { ValueKind: JsonValueKind.Number } next)
            {
                return found;
            }

            after = next.GetInt64();
        }
    }
}
