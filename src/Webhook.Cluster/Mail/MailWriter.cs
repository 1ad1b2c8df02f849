using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using MimeKit;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Notifications;

namespace Webhook.Cluster.Mail;

/// <summary>Composes emails, each with a plain-text and an HTML body.</summary>
/// <param name="options">Provides the From address.</param>
/// <param name="publicUrl">The public URL at which customers reach the cluster.</param>
/// <param name="platform">The platform name that customers see.</param>
/// <param name="support">The support contact, or null if none is configured.</param>
internal sealed class MailWriter(MailOptions options, string publicUrl, string platform, string? support)
{
    /// <summary>
    /// Links get the maximum lifetime, because the last reminder is sent after a week and may be read days later.
    /// </summary>
    public static readonly TimeSpan LinkLifetime = CustomerLinks.LifetimeRange.Max;

    private string[] SupportNotes => support is null ? [] : [$"Need help? Contact {support}"];

    /// <summary>Composes an outage, recovery or parked-events email.</summary>
    /// <param name="details">What happened.</param>
    /// <param name="parkedNotifiedAt">When an email last reported parked events; null if never.</param>
    /// <param name="outage">The outage record as it will be after this email is sent, if there is one.</param>
    /// <param name="to">The subscription's contact.</param>
    /// <param name="link">The portal link. Shows only the delivery status until the address is verified.</param>
    /// <param name="now">The current time.</param>
    public MimeMessage Write(
        NoticeDetails details, DateTimeOffset? parkedNotifiedAt, CustomerOutage? outage, MailboxAddress to, IssuedLink link,
        DateTimeOffset now)
    {
        var (notice, view, attempts, isConfirmed) = details;
        // Find the most recent failure among events that have not been delivered since.
        var latest = attempts.DistinctBy(a => a.EventId).FirstOrDefault(a => a.Outcome != Outcome.Delivered);
        var content = ContentOf(notice, view, latest?.Outcome);
        var facts = new List<(string, string)>();
        if (notice != CustomerNotice.Recovered && latest is { } attempt)
        {
            // Response bodies can echo learner data, so only verified contacts see them.
            attempt = isConfirmed ? attempt : attempt.WithoutResponse();
            facts.Add(("Reason", attempt.Problem!));
            if (ExcerptOf(attempt) is { Length: > 0 } body)
            {
                facts.Add(("Response", body));
            }
        }

        facts.Add(("Queued events", Format(view.Undelivered)));
        if (view.Parked > 0)
        {
            facts.Add(("Parked events", Format(view.Parked)));
        }

        facts.Add(("Subscription", view.Id));
        var mail = Compose(
            to,
            content with
            {
                LinkText = isConfirmed ? content.LinkText : "View delivery status",
                Facts = facts,
                Link = link.Link,
                Notes = [.. isConfirmed ? ConfirmedNotes(link) : UnconfirmedNotes(link), .. SupportNotes],
            },
            now);
        var since = notice switch
        {
            CustomerNotice.Parked => parkedNotifiedAt,
            CustomerNotice.Outage => view.FailingSince,
            _ => outage?.NotifiedAt,
        };
        mail.MessageId = MessageId(
            $"{view.Id} {view.Generation} {to.Address} {notice} {outage?.Messages} {since?.UtcTicks}"
        );
        return mail;
    }

    /// <summary>Asks the contact to verify the address. The recipient may be a stranger, so only the host is named.</summary>
    public MimeMessage WriteVerification(SubscriptionView view, MailboxAddress to, IssuedLink link, DateTimeOffset now) =>
        Compose(
            to,
            new MailContent(
                $"Verify your email address for {platform}",
                [
                    "This address was entered as the contact for a webhook, so we will email you if its deliveries fail.",
                    "To verify the address, open the link below in the browser where you have the customer portal open.",
                ],
                "Verify email address")
            {
                Facts = [("Subscription", view.Id), ("Endpoint", HostName.ToUnicode(new Uri(view.CallbackUrl)))],
                Link = link.Link,
                Notes = [.. OptOutNotes(link), .. SupportNotes],
            },
            now);

    /// <summary>Composes the test email that operators use to check the mail settings.</summary>
    public MimeMessage WriteTest(MailboxAddress to, DateTimeOffset now) =>
        Compose(
            to,
            new MailContent(
                "Test email",
                [
                    "Your Webhook.Actors email settings are working.",
                    "Customers get an email like this when their endpoint fails. Links in those emails use the same base URL "
                        + "as the link below.",
                ],
                "Open dashboard")
            {
                Link = publicUrl,
            },
            now);

    private static MailContent ContentOf(CustomerNotice notice, SubscriptionView view, Outcome? latest)
    {
        var host = HostName.ToUnicode(new Uri(view.CallbackUrl));
        var since = view.FailingSince is { } time ? $" since {Format(time)}" : "";
        return notice switch
        {
            CustomerNotice.Recovered => new MailContent(
                $"Deliveries to {host} have resumed",
                [
                    $"{host} is accepting events again.",
                    view.Undelivered == 0
                        ? "All queued events have been delivered."
                        : "The remaining queued events are being delivered, oldest first.",
                ],
                "Open customer portal"),
            CustomerNotice.Parked => new MailContent(
                $"{CountEvents(view.Parked)} could not be delivered to {host}",
                [
                    latest == Outcome.TransformationFailed
                        ? "Your webhook's payload transformation failed for "
                            + $"{(view.Parked == 1 ? "this event" : "the latest of these events")}, so it was not sent."
                        : $"{host} is accepting other events, but refused {(view.Parked == 1 ? "this event" : "these events")}.",
                    "Parked events are kept, but not retried until you replay them.",
                ],
                "Review and replay"),
            _ => new MailContent(
                $"Deliveries to {host} are {(notice == CustomerNotice.OutageReminder ? "still " : "")}"
                    + (view.Phase == Phase.Suspended ? "suspended" : "failing"),
                [
                    view.Phase == Phase.Suspended
                        ? $"{host} has not accepted any events{since}, so we have suspended delivery."
                        : $"{host} has not accepted any events{since}. We are still retrying.",
                    "Queued events are kept and can be delivered once your endpoint is fixed. If the queue fills up, new events "
                        + "are rejected and may never reach you, so please fix it soon.",
                ],
                "View details and retry"),
        };
    }

    private string[] ConfirmedNotes(IssuedLink link) =>
    [
        $"The link expires on {FormatDay(link.ValidUntil)}. Anyone who has it can change this webhook, so do not share it.",
        $"You are receiving this email from {platform} because your address is the contact for this webhook. To unsubscribe, "
            + "remove the address under Settings in the customer portal.",
    ];

    private string[] UnconfirmedNotes(IssuedLink link) =>
    [
        $"You are receiving this email from {platform} because your address is the contact for this webhook. The address is "
            + "unverified, so response details are omitted. To verify it, open the link in a browser where you have the "
            + "customer portal open.",
        .. OptOutNotes(link),
    ];

    private static string[] OptOutNotes(IssuedLink link) =>
    [
        "Not your webhook? Open the link and choose “Stop these emails”.",
        $"The link expires on {FormatDay(link.ValidUntil)}.",
    ];

    /// <summary>The response excerpt, or null if it is HTML.</summary>
    private static string? ExcerptOf(AttemptRecord attempt) =>
        attempt.Excerpt?.Trim() is { } body && !body.StartsWith('<') ? body : null;

    private MimeMessage Compose(MailboxAddress to, MailContent content, DateTimeOffset now)
    {
        var mail = new MimeMessage
        {
            Subject = content.Title,
            Date = now,
            Body = new BodyBuilder { TextBody = content.ToText(), HtmlBody = content.ToHtml() }.ToMessageBody(),
        };
        mail.From.Add(MailRules.ParseAddress(options.From!)!);
        mail.To.Add(to);
        // Suppresses out-of-office replies.
        mail.Headers.Add(HeaderId.AutoSubmitted, "auto-generated");
        return mail;
    }

    /// <summary>Builds a deterministic Message-ID, so that mail clients hide a duplicate sent after a crash.</summary>
    private string MessageId(string occasion) =>
        $"{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(occasion)).AsSpan(0, 16))}"
            + $"@{MailRules.ParseAddress(options.From!)!.Domain}";

    private static string Format(int number) => number.ToString("N0", CultureInfo.InvariantCulture);

    private static string CountEvents(int number) => number == 1 ? "1 event" : $"{Format(number)} events";

    private static string FormatDay(DateTimeOffset time) =>
        time.UtcDateTime.ToString("d MMMM yyyy", CultureInfo.InvariantCulture);

    private static string Format(DateTimeOffset time) =>
        time.UtcDateTime.ToString("d MMMM yyyy, HH:mm 'UTC'", CultureInfo.InvariantCulture);
}

/// <summary>The data for a notification email.</summary>
/// <param name="Notice">What happened.</param>
/// <param name="View">The subscription's current state.</param>
/// <param name="Attempts">The subscription's latest attempts, newest first.</param>
/// <param name="IsConfirmed">Whether the contact address is verified.</param>
internal sealed record NoticeDetails(
    CustomerNotice Notice, SubscriptionView View, IReadOnlyList<AttemptRecord> Attempts, bool IsConfirmed);

/// <summary>The content of an email. All values are plain text, and are encoded when rendered as HTML.</summary>
/// <param name="Title">Subject and heading.</param>
/// <param name="Sentences">What happened.</param>
/// <param name="LinkText">The label of the button.</param>
internal sealed record MailContent(string Title, IReadOnlyList<string> Sentences, string LinkText)
{
    private const string ButtonStyle = "display:inline-block;padding:10px 18px;border-radius:6px;"
        + "background:#1f5fbf;color:#ffffff;text-decoration:none;font-weight:600";

    /// <summary>Label and value pairs, shown as a table.</summary>
    public IReadOnlyList<(string Name, string Value)> Facts { get; init; } = [];

    /// <summary>The button's URL.</summary>
    public string Link { get; init; } = "";

    /// <summary>The small print in the footer.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    public string ToText()
    {
        var text = new StringBuilder().AppendJoin(' ', Sentences).Append("\r\n\r\n");
        foreach (var (name, value) in Facts)
        {
            text.Append(CultureInfo.InvariantCulture, $"{name}: {value}\r\n");
        }

        text.Append(CultureInfo.InvariantCulture, $"{(Facts.Count > 0 ? "\r\n" : "")}{LinkText}:\r\n{Link}\r\n");
        return text.Append(string.Concat(Notes.Select(note => $"\r\n{note}\r\n"))).ToString();
    }

    public string ToHtml() => $"""
        <!DOCTYPE html>
        <html lang="en">
        <head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
        <meta name="color-scheme" content="light dark"><title>{Html(Title)}</title></head>
        <body style="margin:0;padding:24px 16px;font:16px/1.5 system-ui,-apple-system,'Segoe UI',Roboto,Arial,sans-serif">
        <div style="max-width:560px;margin:0 auto">
        <h1 style="margin:0 0 16px;font-size:22px;line-height:1.3">{Html(Title)}</h1>
        <p style="margin:0 0 16px">{Html(string.Join(' ', Sentences))}</p>
        {(Facts.Count == 0
            ? ""
            : $"<table style=\"margin:0 0 24px;border-collapse:collapse\">\n{string.Concat(Facts.Select(Row))}</table>")}
        <p style="margin:0 0 24px"><a href="{Html(Link)}" style="{ButtonStyle}">{Html(LinkText)}</a></p>
        {string.Concat(Notes.Select(note => $"<p style=\"margin:0 0 8px;font-size:13px;opacity:.75\">{Html(note)}</p>\n"))}
        </div>
        </body>
        </html>
        """;

    private static string Row((string Name, string Value) fact) =>
        "<tr><th scope=\"row\" style=\"padding:4px 16px 4px 0;text-align:left;vertical-align:top;"
            + $"font-weight:600;white-space:nowrap\">{Html(fact.Name)}</th>"
            + $"<td style=\"padding:4px 0;word-break:break-word\">{Html(fact.Value)}</td></tr>\n";

    private static string Html(string text) => WebUtility.HtmlEncode(text);
}
