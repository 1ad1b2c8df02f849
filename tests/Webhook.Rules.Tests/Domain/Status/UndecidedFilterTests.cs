using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain;

public sealed class UndecidedFilterTests
{
    private static readonly FilterOutcome[] Outcomes = Enum.GetValues<FilterOutcome>();

    /// <summary>An event's id is one digit, followed by the filter's outcome.</summary>
    private static readonly DeliveryPolicy Policy =
        TestSubscription.Standard with { EvaluateFilter = (_, e) => Enum.Parse<FilterOutcome>(e.EventId[1..]) };

    [Fact]
    public void Null_is_delivered_and_counts_neither_way_in_any_sequence_of_three_events() => Assert.All(
        from a in Outcomes from b in Outcomes from c in Outcomes select new[] { a, b, c },
        outcomes =>
        {
            var subscription = TestSubscription.Active(policy: Policy);
            subscription.Endpoint = _ => End.Ok;
            subscription.Do(new PutSubscription(TestSubscription.Id, SettingsChange.None with { Filter = "any" }, null));
            subscription.AcceptAll([.. outcomes.Select((outcome, i) => $"{i}{outcome}")]);
            subscription.Seconds(1);

            var results = subscription.Durable.FilterResults!;
            var leftOut = outcomes.Count(outcome => outcome == FilterOutcome.LeftOut);
            Assert.Equal(outcomes.Contains(FilterOutcome.Passed), results.HasPassed);
            Assert.Equal(results.HasPassed ? 0 : leftOut, results.LeftOut);
            Assert.Equal(outcomes[^1] == FilterOutcome.Failed, results.FailingSince.HasValue);
            Assert.Equal(3 - leftOut, subscription.Durable.Delivered);
        });
}
