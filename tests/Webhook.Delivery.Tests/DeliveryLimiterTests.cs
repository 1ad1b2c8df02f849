using CsCheck;
using Microsoft.Extensions.Time.Testing;
using Webhook.Delivery;

namespace Webhook.Tests.Delivery;

public sealed class DeliveryLimiterTests
{
    private const int PerNode = 8;
    private const int PerHost = 3;
    private const int TicksUntilSlow = 5;
    private static readonly DateTimeOffset Begin = DateTimeOffset.UnixEpoch;

    private static readonly Gen<Step[]> Steps = Gen.OneOf(
        Gen.Select(Gen.Int[0, 3], Gen.Int[0, 20], Gen.Bool).Select((host, due, slow) => (Step)new Enter($"host-{host}", due, slow)),
        Gen.Int[0, 30].Select(which => (Step)new Leave(which)),
        Gen.Int[0, 30].Select(which => (Step)new Withdraw(which)),
        Gen.Const((Step)new Tick())).Array[1, 120];

    [Theory]
    [InlineData(PerHost)]
    [InlineData(null)]
    public void Permits_are_granted_as_a_naive_model_gives_them(int? perHost) => Steps.Seeded().Sample(steps =>
    {
        var clock = new FakeTimeProvider();
        using var limiter = new DeliveryLimiter(PerNode, perHost, clock, new FakeProcessorLoad());
        var model = new List<Asked>();
        foreach (var step in steps)
        {
            switch (step)
            {
                case Enter enter:
                    var asked = new Asked(enter, model.Count);
                    model.Add(asked);
                    asked.Permit = limiter.Enter(enter.Host, Begin.AddSeconds(enter.Due), enter.Slow, _ => asked.Granted = true);
                    break;
                case Leave leave when model.Where(a => a.InFlight).ElementAtOrDefault(leave.Which) is { } inFlight:
                    inFlight.InFlight = inFlight.Holds = false;
                    inFlight.Over = true;
                    limiter.Leave(inFlight.Permit!);
                    break;
                case Withdraw withdraw when model.ElementAtOrDefault(withdraw.Which) is { } any:
                    Assert.Equal(any.Waits, limiter.Withdraw(any.Permit!));
                    any.Over |= any.Waits;
                    break;
                case Tick:
                    var someWait = model.Any(a => a.Waits);
                    foreach (var holder in model.Where(a => a.Holds))
                    {
                        holder.Ticks++;
                        holder.Holds = holder.Ticks < TicksUntilSlow || !someWait;
                    }

                    clock.Advance(TimeSpan.FromMilliseconds(100));
                    break;
                default:
                    break;
            }

            GrantNaively(model, perHost);
            Assert.Equal(model.Select(a => a.InFlight || (a.Over && a.WasInFlight)), model.Select(a => a.Granted));
            Assert.Equal((model.Count(a => a.InFlight), model.Count(a => a.Waits)), (limiter.InFlight, limiter.Waiting));
        }

        foreach (var inFlight in model)
        {
            limiter.Withdraw(inFlight.Permit!);
        }

        foreach (var inFlight in model.Where(a => a.Granted))
        {
            limiter.Leave(inFlight.Permit!);
        }

        Assert.Equal((0, 0), (limiter.InFlight, limiter.Waiting));
    });

    [Fact]
    public void Slow_subscriptions_share_a_quarter_and_never_hold_up_the_others()
    {
        using var limiter = new DeliveryLimiter(PerNode, PerHost, new FakeTimeProvider(), new FakeProcessorLoad());
        var granted = 0;
        for (var i = 0; i < 20; i++)
        {
            limiter.Enter($"slow-{i}", Begin, isAfterTimeout: true, _ => granted++);
        }

        Assert.Equal(PerNode / 4, granted);
        for (var i = 0; i < 20; i++)
        {
            limiter.Enter($"well-{i}", Begin.AddDays(1), isAfterTimeout: false, _ => granted++);
        }

        Assert.Equal(PerNode, granted);
    }

    [Theory]
    [InlineData(1, 50, 400)]
    [InlineData(20, 500, 2_000)]
    public void Slow_POSTs_are_limited_to_eight_times_the_host_setting_and_four_times_the_node_setting(
        int hosts, int atFirst, int atMost)
    {
        var clock = new FakeTimeProvider();
        using var limiter = new DeliveryLimiter(perNode: 500, perHost: 50, clock, new FakeProcessorLoad());
        for (var i = 0; i < 3_000; i++)
        {
            limiter.Enter($"host-{i % hosts}", Begin, isAfterTimeout: false, static _ => { });
        }

        Assert.Equal(atFirst, limiter.InFlight);
        for (var i = 0; i < 100; i++)
        {
            clock.Advance(TimeSpan.FromMilliseconds(100));
        }

        Assert.Equal(atMost, limiter.InFlight);
    }

    [Fact]
    public void Leaving_twice_releases_only_one_permit()
    {
        using var limiter = new DeliveryLimiter(1, 1, new FakeTimeProvider(), new FakeProcessorLoad());
        var permit = limiter.Enter("host", Begin, false, _ => { });
        limiter.Leave(permit);
        limiter.Leave(permit);
        Assert.Equal(0, limiter.InFlight);
    }

    [Fact]
    public void Default_host_share_leaves_room_for_other_hosts()
    {
        using var limiter = new DeliveryLimiter(null, null, new FakeTimeProvider(), new FakeProcessorLoad());
        var most = DeliveryLimiter.MaxInFlight(null);
        var granted = new Dictionary<string, int> { ["large"] = 0, ["second"] = 0, ["small"] = 0 };
        foreach (var (host, posts) in new[] { ("large", 2 * most), ("second", 2 * most), ("small", 1) })
        {
            for (var i = 0; i < posts; i++)
            {
                limiter.Enter(host, Begin.AddSeconds(i), isAfterTimeout: false, _ => granted[host]++);
            }
        }

        Assert.InRange(granted["large"], most / 2, (most / 2) + 1);
        Assert.InRange(granted["second"], most / 4, (most / 4) + 1);
        Assert.Equal(1, granted["small"]);
    }

    /// <summary>Repeatedly grants the earliest waiter, by due time and then arrival, that exceeds no limit.</summary>
    private static void GrantNaively(List<Asked> model, int? perHost)
    {
        while (model.Count(a => a.Holds) < PerNode && model.Count(a => a.InFlight) < 4 * PerNode && model
            .Where(a => a.Waits
                && model.Count(b => b.Holds && b.Request.Host == a.Request.Host) < (perHost ?? 1 + PerNode - model.Count(b => b.Holds))
                && model.Count(b => b.InFlight && b.Request.Host == a.Request.Host) < (8 * perHost ?? 1 + (4 * PerNode) - model.Count(b => b.InFlight))
                && (!a.Request.Slow || model.Count(b => b.InFlight && b.Request.Slow) < PerNode / 4)
                && (!a.Request.Slow || perHost is null || !model.Exists(b => b.InFlight && b.Request.Slow && b.Request.Host == a.Request.Host)))
            .MinBy(a => (a.Request.Due, a.Order)) is { } next)
        {
            next.InFlight = next.WasInFlight = next.Holds = true;
        }
    }

    private abstract record Step;

    private sealed record Enter(string Host, int Due, bool Slow) : Step;

    private sealed record Leave(int Which) : Step;

    private sealed record Withdraw(int Which) : Step;

    /// <summary>Advances the clock by 100 ms.</summary>
    private sealed record Tick : Step;

    private sealed class Asked(Enter request, int order)
    {
        public Enter Request { get; } = request;

        public int Order { get; } = order;

        public DeliveryPermit? Permit { get; set; }

        public bool Granted { get; set; }

        public bool InFlight { get; set; }

        public bool Holds { get; set; }

        public int Ticks { get; set; }

        public bool WasInFlight { get; set; }

        public bool Over { get; set; }

        public bool Waits => !InFlight && !Over;
    }
}
