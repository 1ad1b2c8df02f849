using System.Net.Sockets;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Dashboard;

public sealed class DeliveryStatusTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 31, 9, 0, 0, TimeSpan.Zero);

    public static TheoryData<Phase> Phases => [.. Enum.GetValues<Phase>()];

    [Theory]
    [MemberData(nameof(Phases))]
    public void Each_phase_is_explained_and_has_a_way_out_that_leads_elsewhere(Phase phase)
    {
        Assert.NotEmpty(DeliveryStatus.Of(View(phase), [], Now).Headline);
        var ways = Transition.OutOf(phase).ToList();
        Assert.NotEmpty(ways);
        Assert.All(ways, way => Assert.Equal((phase, false), (way.From, way.To == phase)));
    }

    [Fact]
    public void While_it_waits_it_says_what_follows_the_last_retry()
    {
        var waiting = View(Phase.Waiting) with { Retry = new RetryView(2, 3, Now.AddMinutes(5), "The endpoint answered 500.") };
        var status = DeliveryStatus.Of(waiting, [], Now);
        Assert.Equal(("The endpoint answered 500.", Remedy.TryNow), (status.Why, status.Remedy));
        Assert.Equal("If the last retry fails too, delivery stops until there is a new event.", status.Next);
    }

    [Theory]
    [InlineData(401, null, Remedy.ChangeAuthorization, "The endpoint answered 401. It expects a signature or an Authorization value, and neither is set.")]
    [InlineData(404, null, Remedy.ChangeUrl, "The endpoint answered 404. Nothing takes events at this URL. Check it letter by letter.")]
    [InlineData(503, null, Remedy.TryNow, "The endpoint answered 503. The program behind it is down or busy. Start it, then try again.")]
    [InlineData(408, null, Remedy.TryNow, "The endpoint answered 408. The program behind it is down or busy. Start it, then try again.")]
    [InlineData(501, null, Remedy.ChangeUrl, "The endpoint answered 501. This URL does not take POST requests. Check it letter by letter.")]
    [InlineData(302, "It redirects.", Remedy.ChangeUrl, "It redirects.")]
    [InlineData(null, "The connection was refused.", Remedy.TryNow, "The connection was refused.")]
    public void A_failure_is_told_with_what_helps_and_the_button_for_it(int? status, string? error, Remedy remedy, string why)
    {
        AttemptRecord[] attempts = [Attempt(Outcome.Failed, status, error), Attempt(Outcome.Delivered, 200, null)];
        var shown = DeliveryStatus.Of(View(Phase.Suspended), attempts, Now);
        Assert.Equal((why, remedy), (shown.Why, shown.Remedy));
    }

    [Theory]
    [InlineData(SocketError.HostNotFound, Remedy.ChangeUrl)]
    [InlineData(SocketError.ConnectionRefused, Remedy.TryNow)]
    public void Where_the_host_is_unknown_another_URL_helps(SocketError error, Remedy remedy)
    {
        var kind = FailureText.KindOf(new HttpRequestException(null, new SocketException((int)error)));
        Assert.Equal(remedy, DeliveryStatus.Of(View(Phase.Suspended), [Attempt(Outcome.Failed, null, "It failed.") with { ErrorKind = kind }], Now).Remedy);
    }

    [Theory]
    [InlineData(ErrorKind.WrongUrl, Remedy.ChangeUrl)]
    [InlineData(ErrorKind.WrongAuthorization, Remedy.ChangeAuthorization)]
    [InlineData(ErrorKind.EndpointSetup, Remedy.TryNow)]
    public void An_error_that_says_what_to_change_gets_no_other_advice(ErrorKind kind, Remedy remedy)
    {
        var shown = DeliveryStatus.Of(View(Phase.Suspended), [Attempt(Outcome.Refused, 403, "Change it.") with { ErrorKind = kind }], Now);
        Assert.Equal(("Change it.", remedy), (shown.Why, shown.Remedy));
    }

    [Fact]
    public void An_endpoint_that_may_only_be_busy_is_not_called_failing()
    {
        var busy = View(Phase.Waiting) with { Retry = new RetryView(0, 3, Now.AddSeconds(2), "The endpoint answered 503.") };
        Assert.Equal("Trying again soon", DeliveryStatus.Of(busy, [], Now).Headline);
    }

    [Fact]
    public void What_is_parked_can_be_replayed_and_an_endpoint_that_fails_for_hours_is_worse_than_one_that_began_to()
    {
        Assert.Equal(Remedy.Replay, DeliveryStatus.Of(View(Phase.Idle) with { Parked = 1, Delivered = 3 }, [], Now).Remedy);
        Assert.Equal("warn", DeliveryStatus.Of(View(Phase.Waiting) with { FailingSince = Now.AddMinutes(-5) }, [], Now).Tone);
        Assert.Equal("bad", DeliveryStatus.Of(View(Phase.Waiting) with { FailingSince = Now.AddHours(-5) }, [], Now).Tone);
    }

    [Fact]
    public void Parked_events_are_explained_by_what_became_of_them_and_not_blamed_on_an_endpoint_that_was_not_asked()
    {
        var parked = View(Phase.Idle) with { Parked = 1, Delivered = 3 };
        AttemptRecord[] attempts = [Attempt(Outcome.Delivered, 200, null) with { EventId = "lesson-2" }, Attempt(Outcome.Failed, 500, null) with { EventId = "lesson-2" }, Attempt(Outcome.Refused, 422, null)];
        Assert.Contains("answered 422", DeliveryStatus.Of(parked, attempts, Now).Why, StringComparison.Ordinal);
        const string NotSent = "Not sent: the transformation failed.";
        Assert.Equal(NotSent, DeliveryStatus.Of(parked, [Attempt(Outcome.TransformationFailed, null, NotSent)], Now).Why);
    }

    private static AttemptRecord Attempt(Outcome outcome, int? status, string? error) => new("lesson-1", 1, Now, 20, outcome, status, error, null, false);

    private static SubscriptionView View(Phase phase) =>
        new("customer-1", 1, "https://example.com/hook", false, false, 1, phase, 0, 0, 0, null, null, "127.0.0.1:4053");
}
