using System.Text.Json;
using Webhook.Cli.Sample;

namespace Webhook.Cli.Demo;

/// <summary>
/// The plain demo. Of four endpoints, one is healthy, one fails briefly, one has a long outage and one refuses an event.
/// </summary>
internal sealed class RetryScript(DemoStage stage) : IDemoScript
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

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

    private static readonly string[] Subscriptions = [Healthy, Flaky, Down, Picky];

    private readonly Dictionary<string, string> _shown = [];
    private bool _wokeDown;
    private bool _replayed;

    public async Task RunAsync(CancellationToken cancellation)
    {
        await stage.Cluster.StartAsync(cancellation);
        await stage.SubscribeAsync(Subscriptions, cancellation);
        stage.Ledger.IsShown = _ => true;
        await ShowRequestAsync(cancellation);
        stage.Log.Print($"More events follow. {Flaky} fails twice, {Down} has an outage, and {Picky} refuses one event:", "bold");
        var failuresLeft = 2;
        stage.Endpoint.RespondWith(Flaky, id => id == "lesson-1" && Interlocked.Decrement(ref failuresLeft) >= 0 ? 500 : 200);
        stage.Endpoint.RespondWith(Down, _ => 503);
        stage.Endpoint.RespondWith(Picky, id => id == "lesson-2" ? 422 : 200);
        foreach (var subscription in Subscriptions)
        {
            for (var i = subscription == Healthy ? 2 : 1; i <= Lessons; i++)
            {
                await SendAsync(subscription, i, cancellation);
            }
        }

        await stage.Cluster.WaitUntilAsync(
            async () =>
            {
                foreach (var subscription in Subscriptions)
                {
                    await WatchAsync(subscription, cancellation);
                }

                return _wokeDown && _replayed && stage.Ledger.IsSettled;
            },
            cancellation);
    }

    public IReadOnlyList<string> Report()
    {
        var entries = stage.Ledger.Entries
            .OrderBy(e => e.Subscription, StringComparer.Ordinal).ThenBy(e => e.EventId, StringComparer.Ordinal).ToList();
        var rows = entries.ConvertAll(e => new[]
        {
            e.Subscription, e.EventId, e.Receipt ?? "none", $"{e.Posts}",
            e.DeliveredAt is { } at ? $"{(at - e.SentAt).TotalSeconds:0.00} s" : "",
            !e.IsAccepted ? "not accepted"
            : e.Deliveries switch { 0 => "LOST", 1 => "delivered", _ => "delivered more than once" },
        });
        var table = new TextTable(["subscription", "event", "receipt", "POSTs", "delivered after", "result"], rows);
        stage.Log.PrintBlock(table.Print);
        Console.WriteLine(stage.Ledger.Totals);
        return
        [
            .. from e in entries
               let posts = ExpectedPosts.GetValueOrDefault((e.Subscription, e.EventId), (Min: 1, Max: 1))
               where !e.IsAccepted || e.Deliveries != 1 || e.Posts < posts.Min || e.Posts > posts.Max
               select $"{e.Subscription}/{e.EventId} should have been accepted and delivered once. Receipt: "
                   + $"{e.Receipt ?? "none"}, deliveries: {e.Deliveries}, POSTs: {e.Posts}, expected POSTs: "
                   + $"{(posts.Min == posts.Max ? $"{posts.Max}" : $"{posts.Min} to {posts.Max}")}.",
        ];
    }

    private async Task ShowRequestAsync(CancellationToken cancellation)
    {
        var request = "";
        stage.Endpoint.Handle(Healthy, async context =>
        {
            request = await RequestText.ReadAsync(context.Request, context.RequestAborted);
            return 200;
        });
        stage.Log.Print("A learner completes a lesson, and a service sends the event over Akka remoting:", "bold");
        await SendAsync(Healthy, 1, cancellation);
        await stage.Cluster.WaitUntilAsync(() => stage.Ledger.IsSettled, cancellation);
        stage.Log.Print("The customer's endpoint received this request:", "bold");
        stage.Log.PrintBlock(() => Console.WriteLine(request));
    }

    private Task SendAsync(string subscription, int lesson, CancellationToken cancellation) =>
        stage.Sender.SendAsync(SampleCustomers.CreateEvent(subscription, $"lesson-{lesson}"), cancellation);

    private async Task WatchAsync(string subscription, CancellationToken cancellation)
    {
        var view = await stage.GetAsync(subscription, cancellation);
        var (phase, parked) = (view.GetProperty("phase").GetString()!, view.GetProperty("parked").GetInt32());
        Show(subscription, Describe(view, phase, parked));
        if (subscription == Down && phase == "Suspended" && !_wokeDown)
        {
            _wokeDown = true;
            stage.Endpoint.RespondWith(Down, _ => 200);
            stage.Log.Print($"{Down} is fixed; a new event ends the suspension:", "bold");
            await SendAsync(Down, Lessons + 1, cancellation);
        }

        if (subscription == Picky && parked > 0 && !_replayed)
        {
            _replayed = true;
            stage.Endpoint.RespondWith(Picky, _ => 200);
            stage.Log.Print($"{Picky} is fixed; replaying the parked event:", "bold");
            await stage.PostAsync(Picky, "replay", new { all = true }, cancellation);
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
                $"retrying in {Interval.TotalSeconds} s (retry {retry.GetProperty("number")} of "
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
            stage.Log.Print("state", $"{subscription}: {state}", "cyan");
        }
    }
}
