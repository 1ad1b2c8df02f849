using Microsoft.Extensions.Diagnostics.HealthChecks;
using Webhook.Delivery;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Tests.Delivery.Transformations;

namespace Webhook.Tests.Delivery;

public sealed class PostQueueTests
{
    private static readonly PostRequest Request = Posting.Request(new Uri("http://host.test/"));

    [Fact]
    public async Task POST_beyond_the_limit_starts_when_a_permit_is_free()
    {
        using var poster = new WaitingPoster();
        using var queue = CreateQueue(poster, TimeProvider.System);
        var first = Posting.Begin(queue, Request, Posting.Now);
        var second = Posting.Begin(queue, Request, Posting.Now);
        await Eventually.TrueAsync(() => poster.Begun == 1, "the first began");
        Assert.False(second.Completion.IsCompleted);
        poster.Release();
        Assert.NotNull(await first.Completion);
        poster.Release();
        Assert.NotNull(await second.Completion.WaitAsync(TimeSpan.FromSeconds(10)));
    }

    [Fact]
    public async Task A_POST_is_withdrawn_only_before_it_begins()
    {
        using var poster = new WaitingPoster();
        using var queue = CreateQueue(poster, TimeProvider.System);
        var first = Posting.Begin(queue, Request, Posting.Now);
        var second = Posting.Begin(queue, Request, Posting.Now);
        Assert.False(first.Post.Withdraw());
        Assert.True(second.Post.Withdraw());
        Assert.Null(await second.Completion);
        poster.Release();
        Assert.NotNull(await first.Completion.WaitAsync(TimeSpan.FromSeconds(10)));
        Assert.Equal(1, poster.Begun);
    }

    [Fact]
    public async Task POST_that_waits_for_its_transformation_holds_no_permit_and_can_be_withdrawn()
    {
        var scheduler = new TransformationScheduler();
        var poster = new ScriptedPoster(Delivered, Delivered, Delivered);
        using var queue = CreateQueue(poster, TimeProvider.System, scheduler);
        await using var other = await CostlyEvaluation.StartAsync(scheduler);
        var costly = Request with { Settings = Request.Settings with { Transformation = CostlyEvaluation.Expression } };
        var cheap = Request with { Settings = Request.Settings with { Transformation = "@" } };
        var withdrawn = Posting.Begin(queue, costly, Posting.Now);
        var kept = Posting.Begin(queue, costly, Posting.Now);

        Assert.NotNull(await Posting.Begin(queue, cheap, Posting.Now).Completion.WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.True(withdrawn.Post.Withdraw());
        Assert.Null(await withdrawn.Completion);
        Assert.Equal(1, poster.Made);

        other.Finish();
        Assert.NotNull(await kept.Completion.WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.Equal(2, poster.Made);
    }

    [Fact]
    public async Task Shutdown_aborts_in_flight_POSTs_with_an_unknown_outcome()
    {
        using var poster = new WaitingPoster();
        var queue = CreateQueue(poster, TimeProvider.System);
        var post = Posting.Begin(queue, Request, Posting.Now);
        queue.Dispose();
        Assert.Null(await post.Completion.WaitAsync(TimeSpan.FromSeconds(10)));
    }

    [Fact]
    public async Task Unexpected_exception_is_a_failed_attempt()
    {
        using var queue = CreateQueue(new BrokenPoster(), TimeProvider.System);
        var result = await Posting.Begin(queue, Request, Posting.Now).Completion.WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(Outcome.Failed, result!.Outcome);
        Assert.Contains("DivideByZeroException", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_POST_starts_after_the_process_was_paused()
    {
        var poster = new ScriptedPoster(Delivered);
        using var queue = CreateQueue(poster, TimeProvider.System, throwIfPaused: () => throw new InvalidOperationException());
        await Posting.Begin(queue, Request, Posting.Now).Completion.WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(0, poster.Made);
    }

    [Fact]
    public async Task Node_fault_is_not_an_attempt_and_degrades_health_until_the_POST_is_sent()
    {
        var clock = new CountingClock();
        var poster = new ScriptedPoster(Lacking(ErrorKind.NodeFault), Lacking(ErrorKind.NodeFault), Delivered);
        using var queue = CreateQueue(poster, clock);
        var post = Posting.Begin(queue, Request, Posting.Now);
        for (var tries = 1; tries <= 2; tries++)
        {
            await Eventually.TrueAsync(() => PausesOf(clock) == tries, "it is held back");
            Assert.Equal(tries, poster.Made);
            Assert.Matches("not being delivered.*It lacks something", await FaultOfAsync(queue));
            // Each backoff delay is longer than the previous delay.
            clock.Advance(TimeSpan.FromSeconds(tries) - TimeSpan.FromMilliseconds(1));
            Assert.Equal((tries, false), (poster.Made, post.Completion.IsCompleted));
            clock.Advance(TimeSpan.FromMilliseconds(1));
        }

        Assert.Equal(Outcome.Delivered, (await post.Completion.WaitAsync(TimeSpan.FromSeconds(10)))!.Outcome);
        Assert.Null(await FaultOfAsync(queue));
    }

    [Fact]
    public async Task DNS_timeout_is_an_attempt_only_if_the_node_has_delivered_since()
    {
        var clock = new CountingClock();
        var poster = new ScriptedPoster(Lacking(ErrorKind.NoNameServer), Delivered, Lacking(ErrorKind.NoNameServer));
        using var queue = CreateQueue(poster, clock);
        var post = Posting.Begin(queue, Request, Posting.Now);
        await Eventually.TrueAsync(() => PausesOf(clock) == 1, "it is held back");
        clock.Advance(TimeSpan.FromMilliseconds(500));
        await Posting.Begin(queue, Request, Posting.Now).Completion.WaitAsync(TimeSpan.FromSeconds(10));
        clock.Advance(TimeSpan.FromMilliseconds(500));
        Assert.Equal(ErrorKind.NoNameServer, (await post.Completion.WaitAsync(TimeSpan.FromSeconds(10)))!.ErrorKind);
        Assert.Null(await FaultOfAsync(queue));
    }

    [Fact]
    public async Task POST_in_backoff_can_be_withdrawn_and_tests_never_back_off()
    {
        var clock = new CountingClock();
        using var queue = CreateQueue(new ScriptedPoster(Lacking(ErrorKind.NodeFault)), clock);
        var post = Posting.Begin(queue, Request, Posting.Now);
        await Eventually.TrueAsync(() => PausesOf(clock) == 1, "the POST is backing off");
        Assert.NotNull(await FaultOfAsync(queue));
        Assert.True(post.Post.Withdraw());
        Assert.Null(await post.Completion);
        Assert.Null(await FaultOfAsync(queue));
        var test = await Posting.Begin(queue, Request with { IsTest = true }, Posting.Now).Completion.WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Equal("It lacks something.", test!.Error);
    }

    [Fact]
    public async Task Withdrawn_in_flight_POST_is_not_retried_after_a_node_fault()
    {
        using var poster = new WaitingPoster(Lacking(ErrorKind.NodeFault));
        using var queue = CreateQueue(poster, TimeProvider.System);
        var post = Posting.Begin(queue, Request, Posting.Now);
        await Eventually.TrueAsync(() => poster.Begun == 1, "it began");
        Assert.False(post.Post.Withdraw());
        poster.Release();
        Assert.Null(await post.Completion.WaitAsync(TimeSpan.FromSeconds(10)));
        Assert.Equal((1, null), (poster.Begun, await FaultOfAsync(queue)));
    }

    private static PostResult Delivered => new(Outcome.Delivered, 200, null, "", null, false, Posting.Now, TimeSpan.Zero);

    private static PostResult Lacking(ErrorKind kind) =>
        new(Outcome.Failed, null, "It lacks something.", "", null, false, Posting.Now, TimeSpan.Zero) { ErrorKind = kind };

    /// <summary>All timers except the limiter's.</summary>
    private static int PausesOf(CountingClock clock) => clock.Timers - 1;

    private static async Task<string?> FaultOfAsync(PostQueue queue) => (await queue.CheckHealthAsync(new HealthCheckContext())).Description;

    /// <summary>Returns scripted results in order, then keeps repeating the last result.</summary>
    private sealed class ScriptedPoster(params PostResult[] results) : IWebhookPoster
    {
        private int _made;

        public int Made => Volatile.Read(ref _made);

        public Task<PostResult> PostAsync(PostRequest request, CancellationToken cancellation) =>
            Task.FromResult(results[Math.Min(Interlocked.Increment(ref _made), results.Length) - 1]);
    }

    private static PostQueue CreateQueue(
        IWebhookPoster poster, TimeProvider clock, TransformationScheduler? scheduler = null, Action? throwIfPaused = null) =>
        new(poster, new DeliveryLimiter(1, 1, clock, new FakeProcessorLoad()), scheduler ?? new(), clock, throwIfPaused);

    private sealed class BrokenPoster : IWebhookPoster
    {
        public Task<PostResult> PostAsync(PostRequest request, CancellationToken cancellation) => throw new DivideByZeroException();
    }

    private sealed class WaitingPoster(PostResult? result = null) : IWebhookPoster, IDisposable
    {
        private readonly SemaphoreSlim _released = new(0);
        private int _begun;

        public int Begun => Volatile.Read(ref _begun);

        public void Dispose() => _released.Dispose();

        public void Release() => _released.Release();

        public async Task<PostResult> PostAsync(PostRequest request, CancellationToken cancellation)
        {
            Interlocked.Increment(ref _begun);
            await _released.WaitAsync(cancellation);
            return result ?? Delivered;
        }
    }
}
