using MimeKit;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Notifications;

namespace Webhook.Tests.Mail;

public sealed class MailWriterTests
{
    private const string LogoUrl = "https://webhooks.example.com/logo";

    private static readonly DateTimeOffset Now = new(2026, 1, 31, 9, 0, 0, TimeSpan.Zero);
    private static readonly SubscriptionView View = new(
        "customer-1", 1, "https://example.com/hook", false, false, 1, Phase.Idle, 0, 0, 0, null, null, "127.0.0.1:4053");
    private static readonly DeliveryPolicy Policy = new(TimeSpan.FromMinutes(5), 3, 10_000, TimeSpan.FromDays(3), false);
    private static readonly AttemptRecord Refusal = new("event-1", 1, Now, 1, Outcome.Refused, 422, null, "employee number is required", false);

    [Theory]
    [InlineData(Outcome.Refused, 1, "refused this event")]
    [InlineData(Outcome.TransformationFailed, 1, "transformation failed for this event")]
    [InlineData(Outcome.TransformationFailed, 2, "transformation failed for the latest of these events")]
    public void The_endpoint_is_blamed_for_parked_events_only_if_it_got_them(Outcome outcome, int parked, string sentence)
    {
        using var mail = Write(CustomerNotice.Parked, View with { Parked = parked }, Refusal with { Outcome = outcome });
        Assert.Contains(sentence, mail.TextBody, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(CustomerNotice.Parked, true)]
    [InlineData(CustomerNotice.Parked, false)]
    [InlineData(CustomerNotice.Recovered, true)]
    [InlineData(CustomerNotice.Outage, false)]
    public void Parked_events_have_their_reason_and_only_verified_contacts_see_the_response(CustomerNotice notice, bool isVerified)
    {
        var later = Refusal with { EventId = "event-2", Outcome = Outcome.Delivered, Status = 200, Excerpt = null };
        using var mail = Write(notice, View with { Parked = 1, ParkedReason = Refusal }, later, isVerified);
        Assert.Contains("HTTP 422", mail.TextBody, StringComparison.Ordinal);
        Assert.Equal(isVerified, mail.TextBody!.Contains(Refusal.Excerpt!, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(1, true, "replayed until 2026-02-02 09:00 UTC")]
    [InlineData(4, false, "before 2026-01-28 09:00 UTC may already have expired")]
    public void The_filter_email_says_until_when_events_can_be_replayed_and_only_verified_contacts_see_the_filter(int days, bool isVerified, string period)
    {
        var view = View with { Filter = "user.id == '7'", FilterResults = new() { LeftOut = 40, LeftOutSince = Now.AddDays(-days) } };
        using var mail = Write(CustomerNotice.FilterPassesNothing, view, Refusal, isVerified);
        Assert.Matches($"40 events.*{period}", mail.TextBody);
        Assert.Equal(isVerified, mail.TextBody!.Contains(view.Filter, StringComparison.Ordinal));
    }

    [Fact]
    public void The_email_about_a_second_wrong_filter_has_the_first_filter_s_deadline()
    {
        var results = new FilterResults { LeftOut = 12, LeftOutSince = Now, MissedSince = Now.AddDays(-2) };
        using var mail = Write(CustomerNotice.FilterPassesNothing, View with { Filter = "a", FilterResults = results }, Refusal);
        Assert.Contains(TimeText.Utc(Now.AddDays(1)), mail.TextBody, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, 72, null, "retry on 31 January 2026, 10:00 UTC.*until at least 3 February 2026, 09:00 UTC")]
    [InlineData(-1, 72, null, "retry shortly.*until at least")]
    [InlineData(5, 2, null, "14:00 UTC, for the last time")]
    [InlineData(null, null, -1, "last retry failed on 31 January 2026, 08:00 UTC")]
    [InlineData(null, null, null, "suspended delivery\\.\\s+Queued events are kept")]
    public void The_email_about_a_suspension_says_which_late_retries_are_left(int? due, int? until, int? ended, string pattern)
    {
        var retry = new RetryView(3, 3, null, "HTTP 422") { LateUntil = InHours(until), LateEndedAt = InHours(ended) };
        var view = View with { Phase = Phase.Suspended, Undelivered = 1, NextDueAt = InHours(due), Retry = retry };
        using var mail = Write(CustomerNotice.Outage, view, Refusal);
        Assert.Matches(pattern, mail.TextBody!.ReplaceLineEndings(" "));

        static DateTimeOffset? InHours(int? hours) => hours is null ? null : Now.AddHours(hours.Value);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void An_email_before_the_suspension_announces_late_retries_only_if_they_are_on(int days)
    {
        using var mail = Write(
            CustomerNotice.Outage, View with { Phase = Phase.Waiting, Undelivered = 1 }, Refusal,
            policy: Policy with { RetrySuspendedFor = TimeSpan.FromDays(days) });
        Assert.Equal(days > 0, mail.TextBody!.ReplaceLineEndings(" ").Contains("growing intervals", StringComparison.Ordinal));
    }

    [Fact]
    public void An_email_shows_the_name_as_text_instead_of_the_id()
    {
        using var mail = Write(CustomerNotice.Outage, View with { Name = "HR <b>& payroll" }, Refusal);
        Assert.Contains("Subscription: HR <b>& payroll", mail.TextBody, StringComparison.Ordinal);
        Assert.Contains("HR &lt;b&gt;&amp; payroll", mail.HtmlBody, StringComparison.Ordinal);
        Assert.DoesNotContain(View.Id, mail.TextBody, StringComparison.Ordinal);
    }

    [Fact]
    public void An_unverified_contact_does_not_get_the_name_that_a_customer_has_typed()
    {
        using var mail = Write(CustomerNotice.Outage, View with { Name = "Payroll" }, Refusal, isVerified: false);
        Assert.DoesNotContain("Payroll", mail.TextBody, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_reminder_of_a_pause_has_its_start_and_the_queues_limit_and_mentions_an_operators_pause(bool byOperator)
    {
        var view = View with
        {
            Phase = Phase.Paused,
            PausedBy = Pauses.From(byOperator, byCustomer: true),
            CustomerPausedAt = Now.AddDays(-1),
            Undelivered = 3,
            QueueLimit = 10_000,
        };
        using var mail = Write(CustomerNotice.PauseReminder, view, Refusal);
        Assert.Contains("still paused", mail.Subject, StringComparison.Ordinal);
        Assert.Matches("(?s)30 January 2026, 09:00 UTC.*10,000 events.*Queued events: 3", mail.TextBody);
        Assert.Equal(byOperator, mail.TextBody!.Contains("platform has paused", StringComparison.Ordinal));
    }

    [Fact]
    public void An_email_says_that_the_queue_is_full()
    {
        using var mail = Write(CustomerNotice.Outage, View with { Full = true }, Refusal);
        Assert.Contains("queue is full", mail.TextBody, StringComparison.Ordinal);
    }

    [Fact]
    public void A_recovery_email_says_that_events_were_rejected()
    {
        var rejected = new RejectionSummary(12, HasMore: false, Now, Webhook.Messages.RejectReason.OutboxFull, "The queue was full.");
        using var mail = Write(CustomerNotice.Recovered, View with { Rejected = rejected }, Refusal);
        Assert.Contains("12 events were rejected", mail.TextBody, StringComparison.Ordinal);
    }

    [Fact]
    public void Emails_have_the_name_and_colour_of_the_platform_and_embed_its_logo()
    {
        var brand = new MailBrand("Learn & Co", Accent: "#7a1fa2", Logo: new MailLogo([1, 2, 3], "image/png", LogoUrl));
        using var mail = Write(CustomerNotice.Outage, View, Refusal, brand: brand);
        var image = Assert.Single(mail.BodyParts.OfType<MimePart>(), part => part.ContentType.MimeType == "image/png");
        Assert.All(
            [$"src=\"cid:{image.ContentId}\"", "background:#7a1fa2", "Learn &amp; Co"],
            text => Assert.Contains(text, mail.HtmlBody, StringComparison.Ordinal));
        Assert.Empty(mail.Attachments);
    }

    [Fact]
    public void An_SVG_logo_is_linked_and_not_attached()
    {
        using var mail = Write(CustomerNotice.Outage, View, Refusal, brand: new MailBrand("Platform", Logo: new MailLogo([1], "image/svg+xml", LogoUrl)));
        Assert.Contains($"src=\"{LogoUrl}\"", mail.HtmlBody, StringComparison.Ordinal);
        Assert.All(mail.BodyParts, part => Assert.Equal("text", part.ContentType.MediaType));
    }

    private static MimeMessage Write(
        CustomerNotice notice, SubscriptionView view, AttemptRecord attempt, bool isVerified = true, MailBrand? brand = null,
        DeliveryPolicy? policy = null) =>
        new MailWriter(new MailOptions { From = "webhooks@example.com" }, "https://webhooks.example.com", brand ?? new MailBrand("Platform")).Write(
            new NoticeDetails(notice, StatusRules.AddTo(view, Policy, Now), [attempt], isVerified, policy ?? Policy),
            parkedNotifiedAt: null, outage: null,
            new MailboxAddress("", "engineer@example.com"), new IssuedLink("https://webhooks.example.com/link#token", Now), Now);
}
