using MimeKit;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Notifications;

namespace Webhook.Tests.Mail;

public sealed class MailWriterTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 31, 9, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(Outcome.Refused, 1, "refused this event")]
    [InlineData(Outcome.TransformationFailed, 1, "transformation failed for this event")]
    [InlineData(Outcome.TransformationFailed, 2, "transformation failed for the latest of these events")]
    public void The_endpoint_is_blamed_for_parked_events_only_if_it_got_them(Outcome outcome, int parked, string sentence)
    {
        var view = new SubscriptionView("customer-1", 1, "https://example.com/hook", false, false, 1, Phase.Idle, 0, parked, 0, null, null, "127.0.0.1:4053");
        var attempt = new AttemptRecord("event-1", 1, Now, 1, outcome, null, "It failed.", null, false);
        var writer = new MailWriter(new MailOptions { From = "webhooks@example.com" }, "https://webhooks.example.com", "Platform", support: null);
        using var mail = writer.Write(
            new NoticeDetails(CustomerNotice.Parked, view, [attempt], IsConfirmed: true), parkedNotifiedAt: null, outage: null,
            new MailboxAddress("", "engineer@example.com"), new IssuedLink("https://webhooks.example.com/link#token", Now), Now);
        Assert.Contains(sentence, mail.TextBody, StringComparison.Ordinal);
    }
}
