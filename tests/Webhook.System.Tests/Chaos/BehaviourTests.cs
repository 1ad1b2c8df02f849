using Webhook.Chaos.Endpoints;
using Webhook.Chaos.Ledger;

namespace Webhook.Tests.Chaos;

public sealed class BehaviourTests
{
    [Fact]
    public void There_are_busy_subscriptions_of_every_behaviour_except_the_untouched_and_direct()
    {
        var subscriptions = Behaviours.BusySubscriptions(3);
        Assert.All(
            Enum.GetValues<Behaviour>(),
            b => Assert.Equal(
                Behaviours.Untouched.Concat(Behaviours.Direct).Contains(b) ? 0 : 3,
                subscriptions.Count(s => Behaviours.From(s) == b)));
        Assert.Equal(subscriptions.Count, subscriptions.Distinct().Count());
    }

    [Theory]
    [InlineData("Healthy", 5, 1, 1, 200)]
    [InlineData("Slow", 5, 1, 1, 200)]
    [InlineData("Failing", 5, 1, 7, 500)]
    [InlineData("Failing", 5, 1, 9, 200)]
    [InlineData("Failing", 5, 1, 21, 500)]
    [InlineData("Hanging", 50, 1, 1, Behaviours.NoResponse)]
    [InlineData("Hanging", 50, 2, 1, 200)]
    [InlineData("Hanging", 51, 1, 1, 200)]
    [InlineData("Refusing", 3, 2, 1, 422)]
    [InlineData("Refusing", 3, 3, 1, 200)]
    [InlineData("Refusing", 45, 9, 1, 422)]
    [InlineData("Refusing", 4, 1, 1, 200)]
    [InlineData("Waiting", 0, 1, 1, 503)]
    [InlineData("Waiting", 0, 2, 1, 200)]
    [InlineData("Quiet", 4, 1, 1, 503)]
    [InlineData("Quiet", 4, 2, 1, 200)]
    [InlineData("Deferred", 0, 1, 1, 422)]
    [InlineData("Deferred", 0, 2, 1, 200)]
    [InlineData("Stalled", 0, 1, 1, Behaviours.NoResponse)]
    [InlineData("Stalled", 0, 2, 1, 200)]
    public void An_endpoint_responds_according_to_its_behaviour(string behaviour, long number, int attempt, int second, int status) =>
        Assert.Equal(status, Behaviours.Respond(Enum.Parse<Behaviour>(behaviour), number, attempt, TimeSpan.FromSeconds(second)).Status);

    [Theory]
    [InlineData(true, 503)]
    [InlineData(false, 200)]
    public void A_down_endpoint_fails_only_during_a_fault(bool isFaultActive, int status) =>
        Assert.Equal(status, Behaviours.Respond(Behaviour.Down, 0, 9, TimeSpan.Zero, isFaultActive).Status);

    [Fact]
    public void A_ledger_line_round_trips_and_a_truncated_line_is_skipped()
    {
        var entry = new LedgerEntry(
            new DateTimeOffset(2026, 1, 2, 3, 4, 5, 6, TimeSpan.Zero),
            "healthy-0",
            LedgerEntry.IdOf(12),
            "Accepted",
            TimeSpan.FromMilliseconds(7));
        Assert.Equal(entry, LedgerEntry.Parse(entry.ToLine()));
        Assert.Equal(12, LedgerEntry.NumberOf(entry.EventId));
        Assert.Null(LedgerEntry.Parse("2026-01-02T03:04:05.0060000+00:00\thealthy-0\teve"));
    }
}
