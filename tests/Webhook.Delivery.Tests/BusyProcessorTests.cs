using Microsoft.Extensions.Time.Testing;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

/// <summary>The limiter while the processors are behind. A POST ends only if the test ends it.</summary>
public sealed class BusyProcessorTests
{
    private const long Behind = 10_000;

    private readonly FakeTimeProvider _clock = new();
    private readonly FakeProcessorLoad _load = new();
    private readonly List<string> _started = [];

    [Fact]
    public void A_burst_starts_only_as_fast_as_the_processors_serve_it_even_if_no_POST_ends()
    {
        using var limiter = CreateLimiter();
        EnterMany(limiter, "host", 300);
        Assert.Equal((128, 172), (limiter.InFlight, limiter.Waiting));

        _load.Backlog = 0;
        _load.ServeBacklog();
        Assert.Equal((256, 44), (limiter.InFlight, limiter.Waiting));

        _load.Backlog = 0;
        _load.ServeBacklog();
        Assert.Equal((300, 0), (limiter.InFlight, limiter.Waiting));
        Assert.False(_load.IsAwaited);
    }

    [Fact]
    public async Task The_wait_for_a_processor_is_not_part_of_the_attempt()
    {
        await using var endpoint = new RawEndpoint("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
        using var client = new WebhookHttpClient(
            new DeliveryOptions(), new EgressPolicy(["127.0.0.0/8"]), new ScriptedNames(), TestVault.Shared, _clock);
        using var limiter = CreateLimiter();
        using var queue = new PostQueue(client, limiter, new(), _clock, throwIfPaused: null);
        _load.Backlog = Behind;

        var post = Posting.Begin(queue, Posting.Request(endpoint.Url), Posting.Now);
        _clock.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal((0, 1), (limiter.InFlight, limiter.Waiting));
        _load.ServeBacklog();

        var result = await post.Completion.WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal((Outcome.Delivered, _clock.GetUtcNow()), (result!.Outcome, result.StartedAt));
    }

    [Fact]
    public void Hanging_endpoints_hold_up_no_POST_of_a_node_that_keeps_up()
    {
        using var limiter = CreateLimiter();
        for (var i = 0; i < 500; i++)
        {
            Enter(limiter, $"hanging-{i}");
            _load.Backlog = 0;
        }

        Enter(limiter, "healthy");
        Assert.Contains("healthy", _started);
    }

    [Fact]
    public void Hanging_endpoints_do_not_use_up_what_a_busy_node_starts()
    {
        using var limiter = CreateLimiter();
        _load.Backlog = Behind;
        EnterMany(limiter, "hanging", 80);
        for (var turn = 1; turn <= 10; turn++)
        {
            _load.ServeBacklog();
            Assert.Equal(8 * turn, limiter.InFlight);
        }

        Enter(limiter, "healthy");
        _load.ServeBacklog();
        Assert.Contains("healthy", _started);
    }

    [Fact]
    public void A_node_that_is_always_busy_serves_a_new_event_and_a_late_retry_between_old_backlogs()
    {
        using var limiter = CreateLimiter();
        _load.Backlog = Behind;
        var backlogs = EnterMany(limiter, "backlog", 40);
        Enter(limiter, "new", Posting.Now.AddDays(1));
        Enter(limiter, "late", DateTimeOffset.MaxValue);

        for (var turn = 0; turn < 6; turn++)
        {
            _load.ServeBacklog();
            foreach (var (i, permit) in backlogs.Index().Where(backlog => backlog.Item.State == PermitState.Held).ToList())
            {
                limiter.Leave(permit);
                backlogs[i] = Enter(limiter, $"backlog-{i}");
            }
        }

        Assert.Equal(42, _started.Distinct().Count());
    }

    [Fact]
    public void A_POST_that_is_waiting_for_a_processor_can_be_withdrawn_and_passes_its_permit_on()
    {
        using var limiter = CreateLimiter(perHost: 1);
        _load.Backlog = Behind;
        var withdrawn = Enter(limiter, "host");
        var next = Enter(limiter, "host");

        Assert.True(limiter.Withdraw(withdrawn));
        _load.ServeBacklog();

        Assert.Equal(["host"], _started);
        Assert.False(limiter.Withdraw(next));
        Assert.Equal((1, 0), (limiter.InFlight, limiter.Waiting));
    }

    [Theory]
    [InlineData(2, null)]
    [InlineData(null, 2)]
    public void Waiting_for_a_processor_does_not_make_a_POST_slow(int? perNode, int? perHost)
    {
        using var limiter = CreateLimiter(perNode, perHost);
        _load.Backlog = Behind;
        for (var i = 0; i < 6; i++)
        {
            Enter(limiter, perHost is null ? $"host-{i}" : "host");
        }

        _clock.Advance(TimeSpan.FromSeconds(10));
        _load.Backlog = 0;
        _load.ServeBacklog();
        _clock.Advance(TimeSpan.FromMilliseconds(400));
        Assert.Equal(2, limiter.InFlight);

        _clock.Advance(TimeSpan.FromMilliseconds(100));
        Assert.Equal(4, limiter.InFlight);
    }

    [Fact]
    public async Task Every_POST_starts_on_the_real_thread_pool()
    {
        using var limiter = new DeliveryLimiter(null, null, _clock, new AlwaysBehind(new ThreadPoolLoad()));
        Parallel.For(0, 500, i => limiter.Enter($"host-{i}", Posting.Now, isAfterTimeout: false, static _ => { }));
        await Eventually.TrueAsync(() => limiter.InFlight == 500, "all POSTs have started");
    }

    private DeliveryLimiter CreateLimiter(int? perNode = null, int? perHost = null) => new(perNode, perHost, _clock, _load);

    private List<DeliveryPermit> EnterMany(DeliveryLimiter limiter, string prefix, int count) =>
        [.. Enumerable.Range(0, count).Select(i => Enter(limiter, $"{prefix}-{i}"))];

    /// <summary>As on a node, each POST that starts adds a work item to the backlog.</summary>
    private DeliveryPermit Enter(DeliveryLimiter limiter, string host, DateTimeOffset? due = null) =>
        limiter.Enter(host, due ?? Posting.Now, isAfterTimeout: false, _ =>
        {
            _started.Add(host);
            _load.Backlog++;
        });

    private sealed class AlwaysBehind(IProcessorLoad pool) : IProcessorLoad
    {
        public int Processors => pool.Processors;

        public long Backlog => int.MaxValue;

        public void RunAfterBacklog(Action action) => pool.RunAfterBacklog(action);
    }
}
