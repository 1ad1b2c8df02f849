using System.Globalization;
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
/// <param name="brand">The platform's name, logo, colour and support contact.</param>
internal sealed class MailWriter(MailOptions options, string publicUrl, MailBrand brand)
{
    /// <summary>
    /// Links get the maximum lifetime, because the last reminder is sent after a week and may be read days later.
    /// </summary>
    public static readonly TimeSpan LinkLifetime = CustomerLinks.LifetimeRange.Max;

    private const int MaxFilterLength = 200;

    private string[] SupportNotes => brand.Support is null ? [] : [$"Need help? Contact {brand.Support}"];

    /// <summary>Composes an email about a problem or a recovery.</summary>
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
        var (notice, view, attempts, isConfirmed, _) = details;
        // Unless the email is about parked events, find the most recent failure of an event that was not delivered since.
        var latest = (notice == CustomerNotice.Parked ? view.ParkedReason : null)
            ?? attempts.DistinctBy(a => a.EventId).FirstOrDefault(a => a.Outcome != Outcome.Delivered);
        var content = ContentOf(details, latest?.Outcome, now);
        var facts = new List<(string, string)>();
        if (notice is CustomerNotice.Outage or CustomerNotice.OutageReminder or CustomerNotice.Parked && latest is not null)
        {
            facts.AddRange(Explain(latest, isConfirmed, "Reason", "Response"));
        }

        // A filter can name learners, so only verified contacts see it.
        if (notice == CustomerNotice.FilterPassesNothing && isConfirmed)
        {
            var (type, _) = view.FilterResults!.PassingNothing(view.Selection).First();
            var label = view.Selection.SelectsOthers ? $"Filter for {type}" : "Filter";
            facts.Add((label, Truncation.Shorten(view.Selection.For(type).Filter!, MaxFilterLength)));
        }

        if (view.Undelivered > 0 || notice is not (CustomerNotice.FilterPassesNothing or CustomerNotice.CertificateExpiring))
        {
            facts.Add(("Queued events", Format(view.Undelivered)));
        }

        if (view.Parked > 0)
        {
            facts.Add(("Parked events", Format(view.Parked)));
            if (notice != CustomerNotice.Parked && view.ParkedReason is { } parked)
            {
                facts.AddRange(Explain(parked, isConfirmed, "Reason for parking", "Response when parked"));
            }
        }

        facts.Add(("Subscription", (isConfirmed ? view.Name : null) ?? view.Id));
        var mail = Compose(
            to,
            content with
            {
                LinkText = isConfirmed ? content.LinkText : "View delivery status",
                Sentences = [.. content.Sentences, .. DescribeOtherProblems(notice, view)],
                Facts = facts,
                Link = link.Link,
                Notes = [.. isConfirmed ? ConfirmedNotes(link) : UnconfirmedNotes(link), .. SupportNotes],
            },
            now);
        var since = notice switch
        {
            CustomerNotice.Parked => parkedNotifiedAt,
            CustomerNotice.Outage => view.FailingSince,
            CustomerNotice.FilterPassesNothing => StatusFacts.From(view).Filter.LeftOutSince,
            CustomerNotice.CertificateExpiring =>
                CustomerNotices.After(default, notice, StatusFacts.From(view), now).CertificateExpiry,
            CustomerNotice.PauseReminder =>
                CustomerNotices.After(default, notice, StatusFacts.From(view), now).PauseReminderDueAt,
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
                $"Verify your email address for {brand.Name}",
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

    /// <summary>Omits a rejection's reason, which can quote a field's name, because the recipient may be a stranger.</summary>
    private static IEnumerable<string> DescribeOtherProblems(CustomerNotice notice, SubscriptionView view) =>
        view.Problems!.Where(problem => !IsAbout(notice, problem.Kind)).Select(problem => problem.Kind switch
        {
            ProblemKind.QueueFull when problem.IsSevere =>
                "The queue is full, so new events are being rejected and may never reach you.",
            ProblemKind.Rejected => $"{view.Rejected!.Describe()} {view.Rejected.DescribePeriod()}. Rejected events are never "
                + "queued; the platform must send them again.",
            _ => problem.Message,
        });

    private static bool IsAbout(CustomerNotice notice, ProblemKind kind) => (notice, kind) is
        (CustomerNotice.Outage or CustomerNotice.OutageReminder, ProblemKind.Suspended or ProblemKind.Failing)
        or (CustomerNotice.Parked, ProblemKind.Parked)
        or (CustomerNotice.FilterPassesNothing, ProblemKind.FilterPassesNothing)
        or (CustomerNotice.CertificateExpiring, ProblemKind.CertificateExpiring);

    private static MailContent ContentOf(NoticeDetails details, Outcome? latest, DateTimeOffset now)
    {
        var (notice, view, _, _, policy) = details;
        var host = HostName.ToUnicode(new Uri(view.CallbackUrl));
        var since = view.FailingSince is { } time ? $" since {Format(time)}" : "";
        return notice switch
        {
            CustomerNotice.Recovered => new MailContent(
                $"Deliveries to {host} have resumed",
                [
                    $"{host} is accepting events again.",
                    view.Undelivered == 0
                        ? "No events are queued."
                        : "The remaining queued events are being delivered, oldest first.",
                ],
                "Open customer portal"),
            CustomerNotice.Parked => new MailContent(
                $"{CountText.Count(view.Parked, "event")} could not be delivered to {host}",
                [
                    latest == Outcome.TransformationFailed
                        ? "Your webhook's payload transformation failed for "
                            + $"{(view.Parked == 1 ? "this event" : "the latest of these events")}, so it was not sent."
                        : $"{host} is accepting other events, but refused {(view.Parked == 1 ? "this event" : "these events")}.",
                    EventReasons.UntilReplayed,
                ],
                "Review and replay"),
            CustomerNotice.FilterPassesNothing => new MailContent(
                $"Your filter is leaving out every event for {host}",
                [
                    MessageOf(view, ProblemKind.FilterPassesNothing),
                    "If that is not what you intended, correct the filter, and then replay the filtered events.",
                    RetentionRules.DescribeReplayPeriod(FilterResults.NothingPassedIn(view), policy.Retention, now),
                ],
                "Check the filter"),
            CustomerNotice.CertificateExpiring => new MailContent(
                $"A certificate for deliveries to {host} "
                    + (StatusFacts.From(view).Certificates.First <= now ? "has expired" : "expires soon"),
                [
                    MessageOf(view, ProblemKind.CertificateExpiring),
                    "Deliveries that need an expired certificate fail, so upload its replacement in the webhook's settings.",
                ],
                "Replace the certificate"),
            CustomerNotice.PauseReminder => new MailContent(
                $"Deliveries to {host} are still paused",
                [
                    $"Your pause began on {Format(view.CustomerPausedAt!.Value)}. Queued events are kept until you resume "
                        + "delivery.",
                    .. DescribePause(view),
                ],
                "Resume delivery"),
            _ => new MailContent(
                $"Deliveries to {host} are {(notice == CustomerNotice.OutageReminder ? "still " : "")}"
                    + (view.Phase == Phase.Suspended ? "suspended" : "failing"),
                [
                    view.Phase == Phase.Suspended
                        ? $"{host} has not accepted any events{since}, so we have suspended delivery."
                        : $"{host} has not accepted any events{since}. We are still retrying.",
                    .. DescribeLateRetries(view, policy, now),
                    "Queued events are kept and can be delivered once your endpoint is fixed."
                        + (view.Full
                            ? ""
                            : " If the queue fills up, new events are rejected and may never reach you, so please fix it soon."),
                ],
                "View details and retry"),
        };
    }

    private static IEnumerable<string> DescribePause(SubscriptionView view)
    {
        if (view.IsPausedBy(PauseOwner.Operator))
        {
            yield return "The platform has paused delivery too, and must end its own pause.";
        }

        if (!view.Full)
        {
            yield return $"The queue holds up to {Format(view.QueueLimit)} events. If it fills up, new events are rejected and "
                + "may never reach you.";
        }
    }

    private static string[] DescribeLateRetries(SubscriptionView view, DeliveryPolicy policy, DateTimeOffset now)
    {
        const string Restart = "nothing is sent until a new event arrives or you choose Retry now.";
        if (view.Phase != Phase.Suspended && policy.RetrySuspendedFor > TimeSpan.Zero)
        {
            var period = TimeText.Format(policy.RetrySuspendedFor);
            return [$"If the next retries fail too, we will go on at growing intervals for {period}. After that, {Restart}"];
        }

        if (view.Retry?.LateEndedAt is { } ended)
        {
            return [$"Our last retry failed on {Format(ended)}. From now on, {Restart}"];
        }

        if (view is not { Retry.LateUntil: { } until, NextDueAt: { } due })
        {
            return [];
        }

        var next = due > now ? $"We will retry on {Format(due)}" : "We will retry shortly";
        return due < until && now < until
            ? [$"{next}, and then at growing intervals until at least {Format(until)}. After the last retry, {Restart}"]
            : [$"{next}, for the last time. If that fails, {Restart}"];
    }

    private static string MessageOf(SubscriptionView view, ProblemKind kind) =>
        view.Problems!.First(problem => problem.Kind == kind).Message;

    private string[] ConfirmedNotes(IssuedLink link) =>
    [
        $"The link expires on {FormatDay(link.ValidUntil)}. Anyone who has it can change this webhook, so do not share it.",
        $"You are receiving this email from {brand.Name} because your address is the contact for this webhook. To "
            + "unsubscribe, remove the address under Settings in the customer portal.",
    ];

    private string[] UnconfirmedNotes(IssuedLink link) =>
    [
        $"You are receiving this email from {brand.Name} because your address is the contact for this webhook. The address "
            + "is unverified, so response details are omitted. To verify it, open the link in a browser where you have the "
            + "customer portal open.",
        .. OptOutNotes(link),
    ];

    private static string[] OptOutNotes(IssuedLink link) =>
    [
        "Not your webhook? Open the link and choose “Stop these emails”.",
        $"The link expires on {FormatDay(link.ValidUntil)}.",
    ];

    /// <summary>An attempt's error, and its response excerpt unless that is HTML.</summary>
    private static IEnumerable<(string, string)> Explain(
        AttemptRecord attempt, bool isConfirmed, string errorLabel, string responseLabel)
    {
        // Response bodies can echo learner data, so only verified contacts see them.
        attempt = isConfirmed ? attempt : attempt.WithoutResponse();
        yield return (errorLabel, attempt.Problem!);
        if (attempt.Excerpt?.Trim() is { Length: > 0 } body && body[0] != '<')
        {
            yield return (responseLabel, body);
        }
    }

    private MimeMessage Compose(MailboxAddress to, MailContent content, DateTimeOffset now)
    {
        var mail = new MimeMessage
        {
            Subject = content.Title,
            Date = now,
            Body = content.ToBody(brand),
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

    private static string FormatDay(DateTimeOffset time) =>
        time.UtcDateTime.ToString("d MMMM yyyy", CultureInfo.InvariantCulture);

    private static string Format(DateTimeOffset time) =>
        time.UtcDateTime.ToString("d MMMM yyyy, HH:mm 'UTC'", CultureInfo.InvariantCulture);
}

/// <summary>The data for a notification email.</summary>
/// <param name="Notice">What happened.</param>
/// <param name="View">The subscription's current state, with its problems.</param>
/// <param name="Attempts">The subscription's latest attempts, newest first.</param>
/// <param name="IsConfirmed">Whether the contact address is verified.</param>
/// <param name="Policy">The periods of retention and of late retries.</param>
internal sealed record NoticeDetails(
    CustomerNotice Notice, SubscriptionView View, IReadOnlyList<AttemptRecord> Attempts, bool IsConfirmed,
    DeliveryPolicy Policy);
