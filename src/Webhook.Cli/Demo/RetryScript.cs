using Webhook.Cli.Sample;

namespace Webhook.Cli.Demo;

/// <summary>The plain demo. It tells three stories, one at a time: a delivery, an outage and a refusal.</summary>
internal sealed class RetryScript(DemoStage stage) : IDemoScript
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private const string Healthy = "healthy";
    private const string Down = "down";
    private const string Picky = "picky";
    private const string FirstLesson = "lesson-1";

    /// <summary>The default interval, for which <see cref="Interval"/> stands.</summary>
    private const int IntervalMinutes = 5;

    private const int Retries = 3;
    private const int SilentIntervals = 2;

    private readonly List<string> _problems = [];

    /// <summary>Completes once the latest receipt is printed. The endpoint waits for it, to keep the output in order.</summary>
    private TaskCompletionSource _receipt = new();

    public async Task RunAsync(CancellationToken cancellation)
    {
        await stage.Cluster.StartAsync(cancellation);
        await stage.SubscribeAsync([Healthy, Down, Picky], cancellation);
        stage.Ledger.IsShown = _ => true;
        stage.Ledger.ExplainPost = ExplainPost;
        await ShowDeliveryAsync(cancellation);
        await ShowOutageAsync(cancellation);
        await ShowRefusalAsync(cancellation);
    }

    public IReadOnlyList<string> Report()
    {
        Console.WriteLine();
        Console.WriteLine(stage.Ledger.Totals);
        var duplicates = stage.Ledger.Entries.Where(e => e.Deliveries > 1)
            .Select(e => $"{e.Subscription}/{e.EventId} was delivered {e.Deliveries} times.");
        return [.. _problems, .. stage.Ledger.DescribeMissing(), .. duplicates];
    }

    private async Task ShowDeliveryAsync(CancellationToken cancellation)
    {
        stage.Log.PrintHeading("1. A learner completes a lesson");
        var request = "";
        stage.Endpoint.Handle(Healthy, async context =>
        {
            await _receipt.Task.WaitAsync(cancellation);
            request = await RequestText.ReadAsync(context.Request, context.RequestAborted);
            return 200;
        });
        stage.Log.Print($"A service sends the event {FirstLesson} for the customer \"{Healthy}\".");
        await SendAsync(Healthy, 1, cancellation);
        await stage.Cluster.WaitUntilAsync(() => stage.Ledger.IsSettled, cancellation);
        stage.Log.Print("The customer's endpoint received this request:");
        Console.WriteLine();
        Console.WriteLine(request);
    }

    private async Task ShowOutageAsync(CancellationToken cancellation)
    {
        stage.Log.PrintHeading("2. The endpoint is down: three retries, then silence");
        RespondWith(Down, _ => 503, cancellation);
        await SendAsync(Down, 1, cancellation);
        await stage.Cluster.WaitUntilAsync(
            async () => (await stage.GetAsync(Down, cancellation)).GetProperty("phase").GetString() == "Suspended", cancellation);
        stage.Log.Print("state", $"{Down}: suspended; the event stays queued", "cyan");

        await Task.Delay(SilentIntervals * Interval, cancellation);
        var posts = stage.Ledger.Entries.Single(e => e.Subscription == Down).Posts;
        if (posts == 1 + Retries)
        {
            stage.Log.Print("silence", $"{Down}: no POST for {SilentIntervals * IntervalMinutes} minutes", "cyan");
        }
        else
        {
            _problems.Add($"{Down} got {posts} POSTs instead of {1 + Retries}.");
        }

        stage.Log.Print("The endpoint is fixed, and a new event restarts delivery.");
        RespondWith(Down, _ => 200, cancellation);
        await SendAsync(Down, 2, cancellation);
        await stage.Cluster.WaitUntilAsync(() => stage.Ledger.IsSettled, cancellation);
    }

    private async Task ShowRefusalAsync(CancellationToken cancellation)
    {
        stage.Log.PrintHeading("3. A refused event does not block the queue");
        // The story can end only if the second lesson overtakes the first.
        RespondWith(Picky, id => id != FirstLesson || HasPicky(e => e.Deliveries > 0) ? 200 : 422, cancellation);
        await SendAsync(Picky, 1, cancellation);
        await stage.Cluster.WaitUntilAsync(() => HasPicky(e => e.Posts > 0), cancellation);
        await SendAsync(Picky, 2, cancellation);
        await stage.Cluster.WaitUntilAsync(() => HasPicky(e => e.Deliveries > 0), cancellation);
        stage.Log.Print($"The customer fixes the bug that refused {FirstLesson}.");
        await stage.Cluster.WaitUntilAsync(() => stage.Ledger.IsSettled, cancellation);

        bool HasPicky(Func<LedgerEntry, bool> condition) =>
            stage.Ledger.Entries.Any(e => e.Subscription == Picky && condition(e));
    }

    private static string? ExplainPost(LedgerEntry entry)
    {
        var retry = entry.Posts - 1;
        return entry switch
        {
            { Subscription: Down, Deliveries: 0, Posts: 1 } => "first attempt",
            { Subscription: Down, Deliveries: 0 } => $"retry {retry} of {Retries}, at minute {retry * IntervalMinutes}",
            { Subscription: Picky, Deliveries: 0 } => $"refused, deferred for {IntervalMinutes} minutes",
            { Subscription: Picky, EventId: FirstLesson } => $"retried after {IntervalMinutes} minutes",
            { Subscription: Picky } => $"did not wait for {FirstLesson}",
            _ => null,
        };
    }

    private void RespondWith(string subscription, Func<string, int> statusFor, CancellationToken cancellation) =>
        stage.Endpoint.Handle(subscription, async context =>
        {
            await _receipt.Task.WaitAsync(cancellation);
            return statusFor(DemoEndpoint.EventIdOf(context));
        });

    private async Task SendAsync(string subscription, int lesson, CancellationToken cancellation)
    {
        _receipt = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await stage.Sender.SendAsync(SampleCustomers.CreateEvent(subscription, $"lesson-{lesson}"), cancellation);
        _receipt.SetResult();
    }
}
