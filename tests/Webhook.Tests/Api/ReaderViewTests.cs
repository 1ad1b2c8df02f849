using System.Security.Claims;
using Webhook.Cluster.Api;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Api;

public sealed class ReaderViewTests
{
    /// <summary>These types are filtered as a whole, so a new field would reach readers. Check it in <see cref="ReaderView"/>, then list it here.</summary>
    [Theory]
    [InlineData(typeof(RetryView), "DueAt ErrorKind LastError LateEndedAt LateUntil Number Of")]
    [InlineData(typeof(OAuthView), "Audience ClientId Scope TokenUrl")]
    [InlineData(typeof(CertificateView), "ExpiresAt Issuer Pem Subject")]
    [InlineData(
        typeof(AttemptRecord),
        "DurationMs EndedAt Error ErrorKind EventId Excerpt Number Outcome PayloadRecord Problem StartedAt Status "
            + "Summary TimedOut Type")]
    [InlineData(typeof(UndeliveredTypes), "Deferred Failing Parked")]
    [InlineData(
        typeof(SubscriptionListRow),
        "Customer CustomerPausedAt DueAt EventTypes Facts FailingSince Generation HasContact Host Id LastDeliveredAt LastError "
            + "Name OldestQueuedAt Parked PausedBy Phase Problems Record Rejected Status Undelivered")]
    [InlineData(typeof(SubscriptionProblem), "Count IsSevere Kind Message Since")]
    [InlineData(typeof(FilterResults), "ChangedAt FailingSince HasPassed LeftOut LeftOutSince MissedSince Types")]
    [InlineData(typeof(PastOutage), "EndedAt Error StartedAt Suspended")]
    [InlineData(typeof(RejectionSummary), "Count Detail FirstAt HasMore LatestAt Reason Untracked")]
    public void Every_field_that_can_reach_a_reader_is_listed(Type type, string fields) =>
        Assert.Equal(fields.Split(' '), type.GetProperties().Select(property => property.Name).Order(StringComparer.Ordinal));

    [Fact]
    public void A_reader_does_not_get_a_rejected_event_s_lesson()
    {
        var rejected = new RejectedEvent("event-1", Webhook.Messages.RejectReason.TooLarge, null, false, DateTimeOffset.UnixEpoch);
        Assert.Equal(rejected, ReaderView.Filter(rejected with { Lesson = new("1", "Title") }, new ClaimsPrincipal()));
    }

    [Theory]
    [InlineData("https://example.com/services/T0/secret", "https://example.com")]
    [InlineData("https://example.com?sig=secret", "https://example.com")]
    [InlineData("HTTP://Example.com:8080/secret", "http://example.com:8080")]
    [InlineData("https://[2001:db8::1]:8443/secret", "https://[2001:db8::1]:8443")]
    [InlineData("https://bücher.example/secret", "https://bücher.example")]
    [InlineData("https://user:secret@example.com/", "https://example.com")]
    [InlineData("secret", "")]
    public void A_reader_gets_only_the_scheme_host_and_port_of_a_URL(string url, string shown)
    {
        var view = new SubscriptionView("a", 1, url, false, false, 1, Phase.Idle, 0, 0, 0, null, null, "node:4053")
        {
            OAuth = new OAuthView(url, "client", null),
        };

        var filtered = ReaderView.Filter(view, new ClaimsPrincipal());

        Assert.Equal((shown, shown), (filtered.CallbackUrl, filtered.OAuth!.TokenUrl));
    }

    [Fact]
    public void A_reader_gets_the_listed_fields_of_a_subscription_and_no_others()
    {
        var at = DateTimeOffset.UnixEpoch;
        var listed = new SubscriptionView(
            "a", 2, "https://example.com", true, true, 3, Phase.Waiting, 4, 5, 6, at, new RetryView(1, 3, at, null), "node:4053")
        {
            Status = "parked",
            Problems = [new SubscriptionProblem(ProblemKind.Parked, "5 events could not be delivered.")],
            FilterResults = FilterResults.None,
            FailingSince = at,
            OutageSince = at,
            Outages = [new PastOutage(at, at, true, "HTTP 404 Not Found.")],
            HeadersSet = ["X-Tenant"],
            Transformation = "user",
            Filter = "score_percent >= `80`",
            ContactEmail = "ann@example.com",
            OAuth = new OAuthView("https://login.example.com", "client", null),
            ClientCertificate = new CertificateView("CN=client", "CN=CA", at, ""),
            TrustedCa = [new CertificateView("CN=CA", "CN=CA", at, "")],
            PreviousSecretUntil = at,
            Deferred = 1,
            UndeliveredTypes = new UndeliveredTypes { Deferred = ["course.completed"] },
            LastDeliveredAt = at,
            OldestQueuedAt = at,
            Behind = true,
            QueueLimit = 10_000,
            QueueBytes = 640,
            Full = true,
            Rejected = new RejectionSummary(1, false, at, Webhook.Messages.RejectReason.TooLarge, "The payload is too large."),
            RejectionsUnchecked = true,
            KeptUntil = at,
            WaitingForMemory = true,
        };
        var reader = new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Role, "Reader")]));
        Assert.Equal(listed, ReaderView.Filter(listed with { Warning = "not listed" }, reader));
    }
}
