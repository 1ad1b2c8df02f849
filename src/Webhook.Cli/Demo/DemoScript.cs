using System.Text.Json;

namespace Webhook.Cli.Demo;

/// <summary>
/// The demo's scenario. Of four endpoints, one is healthy, one fails briefly, one has a long outage and one refuses an event.
/// </summary>
internal sealed class DemoScript(ApiConnection api, DemoSender sender, DemoEndpoint endpoint, DemoLedger ledger)
{
    private const string Healthy = "healthy";
    private const string Flaky = "flaky";
    private const string Down = "down";
    private const string Picky = "picky";

    private const int Lessons = 3;

    /// <summary>The expected number of POSTs for each event that needs retries. All other events take one POST.</summary>
    private static readonly IReadOnlyDictionary<(string Subscription, string EventId), (int Min, int Max)> ExpectedPosts =
        new Dictionary<(string, string), (int, int)>
        {
            [(Flaky, "lesson-1")] = (3, 3),
            // The first attempt, three retries, and one more attempt when a new event ends the suspension.
            [(Down, "lesson-1")] = (5, 5),
            // These events serve as probes after each failure.
            [(Down, "lesson-2")] = (1, 5),
            [(Down, "lesson-3")] = (1, 5),
            // Four refusals, then the replay. The first refusal may not count, because lesson-1 was just delivered.
            [(Picky, "lesson-2")] = (5, 6),
        };

    private readonly Dictionary<string, string> _shown = [];
    private bool _wokeDown;
    private bool _replayed;

    public async Task RunAsync(CancellationToken cancellation)
    {
        ledger.Print(
            $"Sender is process {sender.ProcessId}. "
            + $"The retry interval is {DemoNode.Interval.TotalSeconds} s instead of 5 minutes.");
        var failuresLeft = 2;
        endpoint.RespondWith(Flaky, eventId => eventId == "lesson-1" && Interlocked.Decrement(ref failuresLeft) >= 0 ? 500 : 200);
        endpoint.RespondWith(Down, _ => 503);
        endpoint.RespondWith(Picky, eventId => eventId == "lesson-2" ? 422 : 200);
        string[] subscriptions = [Healthy, Flaky, Down, Picky];
        foreach (var subscription in subscriptions)
        {
            await api.PutAsync($"/v1/subscriptions/{subscription}", new { callback_url = endpoint.UrlOf(subscription) });
        }

        foreach (var subscription in subscriptions)
        {
            for (var i = 1; i <= Lessons; i++)
            {
                await sender.SendAsync(subscription, $"lesson-{i}");
            }
        }

        while (!_wokeDown || !_replayed || !ledger.AllArrived)
        {
            cancellation.ThrowIfCancellationRequested();
            foreach (var subscription in subscriptions)
            {
                await WatchAsync(subscription);
            }

            await Task.Delay(100, cancellation);
        }
    }

    /// <summary>Describes every difference from the expected outcome.</summary>
    public IEnumerable<string> Deviations()
    {
        string[] subscriptions = [Healthy, Flaky, Down, Picky];
        var expected = subscriptions.SelectMany(s =>
            Enumerable.Range(1, s == Down ? Lessons + 1 : Lessons).Select(i => (s, $"lesson-{i}")));
        return ledger.DeviationsFrom(expected.Select(e => (e, ExpectedPosts.GetValueOrDefault(e, (1, 1)))));
    }

    private async Task WatchAsync(string subscription)
    {
        var view = await api.GetAsync($"/v1/subscriptions/{subscription}");
        var (phase, parked) = (view.GetProperty("phase").GetString()!, view.GetProperty("parked").GetInt32());
        Show(subscription, Describe(view, phase, parked));
        if (subscription == Down && phase == "Suspended" && !_wokeDown)
        {
            _wokeDown = true;
            endpoint.RespondWith(Down, _ => 200);
            ledger.Print($"{Down} is fixed; a new event ends the suspension:", "bold");
            await sender.SendAsync(Down, "lesson-4");
        }

        if (subscription == Picky && parked > 0 && !_replayed)
        {
            _replayed = true;
            endpoint.RespondWith(Picky, _ => 200);
            ledger.Print($"{Picky} is fixed; replaying the parked event:", "bold");
            await api.PostAsync($"/v1/subscriptions/{Picky}/replay", new { all = true });
        }
    }

    private static string? Describe(JsonElement view, string phase, int parked)
    {
        var retry = view.GetProperty("retry");
        return phase switch
        {
            // Retry number 0 is a short backoff, which does not count towards the retry limit.
            "Waiting" when retry.GetProperty("number").GetInt32() == 0 => $"retrying shortly: {retry.GetProperty("last_error")}",
            "Waiting" =>
                $"retrying in {DemoNode.Interval.TotalSeconds} s (retry {retry.GetProperty("number")} of "
                + $"{retry.GetProperty("of")}): {retry.GetProperty("last_error")}",
            "Suspended" =>
                $"suspended with {view.GetProperty("undelivered")} events queued until new data arrives",
            _ when parked > 0 => "1 event is parked after repeated refusals; the others were delivered",
            _ when view.GetProperty("next_due_at").ValueKind == JsonValueKind.String && phase == "Idle" =>
                $"1 refused event is deferred until {view.GetProperty("next_due_at").GetDateTimeOffset():HH:mm:ss.ff} UTC",
            _ when view.GetProperty("undelivered").GetInt32() == 0 && view.GetProperty("delivered").GetInt64() > 0 =>
                "all events delivered",
            _ => null,
        };
    }

    private void Show(string subscription, string? state)
    {
        if (state is not null && _shown.GetValueOrDefault(subscription) != state)
        {
            _shown[subscription] = state;
            ledger.Print($"state      {subscription}: {state}", "cyan");
        }
    }
}
