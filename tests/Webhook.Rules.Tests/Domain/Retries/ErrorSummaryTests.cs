using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain;

public sealed class ErrorSummaryTests
{
    private const string Learner = "ann@example.com";

    /// <summary>Errors that quote a learner, as this or an older version stores them.</summary>
    public static TheoryData<Outcome, int?, ErrorKind, string, string> Quoting => new()
    {
        { Outcome.Failed, 302, ErrorKind.WrongUrl, $"HTTP 302 Found. The endpoint redirects to https://example.com/{Learner}.", "HTTP 302 Found." },
        { Outcome.Failed, 302, ErrorKind.Other, $"The endpoint answered 302 and redirects to https://example.com/{Learner}.", "HTTP 302 Found." },
        {
            Outcome.Failed, null, ErrorKind.WrongAuthorization,
            $"OAuth token request failed: the token server returned HTTP 400: {Learner}.", "OAuth token request failed."
        },
        { Outcome.Failed, null, ErrorKind.EndpointSetup, $"Not sent: the token server answered 503: {Learner}.", "Delivery failed." },
        { Outcome.Failed, null, ErrorKind.Other, $"TLS certificate is for {Learner}.", "TLS certificate is invalid." },
        { Outcome.Failed, null, ErrorKind.Other, $"TLS handshake failed: {Learner}.", "TLS handshake failed." },
        { Outcome.Failed, null, ErrorKind.Other, $"Proxy denied the connection to {Learner}.", "Proxy connection failed." },
        { Outcome.Failed, null, ErrorKind.Other, $"HTTP {Learner}", "Delivery failed." },
        { Outcome.Failed, null, (ErrorKind)99, Learner, "Delivery failed." },
        {
            Outcome.TransformationFailed, null, ErrorKind.Other,
            $"Not sent: the transformation failed. Can not add property {Learner}.", "Transformation failed."
        },
    };

    [Theory]
    [MemberData(nameof(Quoting))]
    public void Text_that_may_quote_a_learner_is_replaced_by_a_headline(Outcome outcome, int? status, ErrorKind kind, string error, string headline)
    {
        var attempt = new AttemptRecord("a", 1, TestSubscription.Epoch, 1, outcome, status, error, Learner, false) { ErrorKind = kind };
        var redacted = attempt.WithoutResponse();
        Assert.Equal((headline, headline, null), (attempt.Summary, redacted.Problem, redacted.Excerpt));
        Assert.Same(redacted, redacted.WithoutResponse());
        Assert.DoesNotContain(Learner, ErrorSummary.From(error), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Quoting))]
    public void List_and_notifications_never_get_the_text_and_an_erasure_removes_it(Outcome outcome, int? status, ErrorKind kind, string error, string headline)
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => new End(outcome, status, error) { Kind = kind };
        subscription.AcceptLessons("a");
        subscription.Minutes(20);
        Assert.Contains(subscription.Durable.Attempts, attempt => attempt.Error == error);
        Assert.Equal(headline, subscription.ListRows[^1].LastError);
        Assert.Equal(headline, Assert.Single(subscription.Durable.Notifications.Waiting).Reason);

        subscription.Erase("a");
        subscription.Restart();
        Assert.DoesNotContain(Learner, $"{subscription.Durable.LastError} {string.Join(' ', subscription.Durable.Attempts)}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ErrorKind.NoResponse)]
    [InlineData(ErrorKind.Transformation)]
    [InlineData(ErrorKind.UnselectedType)]
    [InlineData(ErrorKind.NodeFault)]
    [InlineData(ErrorKind.PlainHttp)]
    [InlineData(ErrorKind.ReservedAddress)]
    [InlineData(ErrorKind.UndecryptableSecret)]
    [InlineData(ErrorKind.UnknownHost)]
    [InlineData(ErrorKind.NoNameServer)]
    public void Errors_in_our_own_words_keep_their_advice(ErrorKind kind) =>
        Assert.Equal("Problem. Advice.", ErrorSummary.From("Problem. Advice.", kind));

    [Fact]
    public void Erasure_removes_a_last_error_whose_attempt_is_no_longer_recent()
    {
        var state = TestSubscription.Suspended().Durable with { Attempts = [], LastError = $"HTTP 302 Found. Redirects to {Learner}." };
        Assert.Equal("HTTP 302 Found.", SubscriptionRules.Apply(state, new EventsErased(["a"], TestSubscription.Epoch)).LastError);
    }

    [Fact]
    public void A_firewall_challenge_keeps_its_error_but_loses_the_response()
    {
        var error = FirewallChallenge.Describe("AWS WAF", 202);
        var attempt = new AttemptRecord("a", 1, TestSubscription.Epoch, 1, Outcome.Failed, 202, error, Learner, false);
        Assert.Equal(attempt with { Excerpt = null }, attempt.WithoutResponse());
    }

    [Fact]
    public void A_failed_token_request_keeps_its_error_kind_without_the_response()
    {
        var attempt = new AttemptRecord(
            "a", 1, TestSubscription.Epoch, 1, Outcome.Failed, null, "OAuth token request failed.", Learner, false)
        {
            ErrorKind = ErrorKind.WrongAuthorization,
        };
        Assert.Equal(ErrorKind.WrongAuthorization, attempt.WithoutResponse().ErrorKind);
    }
}
