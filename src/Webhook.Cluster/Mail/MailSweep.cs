using MimeKit;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Sweeps;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Notifications;
using Webhook.Persistence;

namespace Webhook.Cluster.Mail;

/// <summary>
/// Emails customers about their subscriptions' problems. Once a minute, one node scans the subscription list and records
/// each email after sending it, so a duplicate is possible only if the node dies between those two steps.
/// </summary>
internal sealed partial class MailSweep(
    SweepTable sweeps,
    CustomerOutageTable outages,
    ContactTable contacts,
    SubscriptionClient subscriptions,
    StatusReader statuses,
    LinkIssuer links,
    MailWriter writer,
    MailOptions options,
    Func<MailServer> connect,
    WebhookMeter meter,
    DeliveryPolicy policy,
    TimeProvider clock,
    ILogger<MailSweep> log
) : SweepService(PollInterval, clock)
{
    /// <summary>The time between the starts of consecutive sweeps, across all nodes.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>How often each node checks whether a sweep is due.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(10);

    /// <summary>How long a node holds the sweep's lease. If the node dies, another takes over after this time.</summary>
    private static readonly TimeSpan LeaseDuration = TimeSpan.FromMinutes(3);

    /// <summary>The time limit of a sweep. Leaves enough of the lease to finish one more email.</summary>
    private static readonly TimeSpan MaxDuration = TimeSpan.FromMinutes(2);

    /// <summary>The time limit for one email, from connecting to the server's final response.</summary>
    private static readonly TimeSpan SendTimeout = TimeSpan.FromSeconds(45);

    /// <summary>The delay before retrying an email that the server did not accept. Long enough for greylisting.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(15);

    /// <summary>
    /// A sweep ends after this many failed emails. That spares a blocked account most attempts, while a few bad addresses cannot
    /// hold up the other emails.
    /// </summary>
    private const int MaxFailures = 10;

    private const int PageSize = 200;

    /// <summary>The next retry time of each subscription whose email could not be sent.</summary>
    private readonly Dictionary<string, DateTimeOffset> _postponed = new(StringComparer.Ordinal);

    /// <summary>The server's fault that was logged last; null while the server works.</summary>
    private string? _fault;

    /// <inheritdoc />
    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var start = Clock.GetUtcNow();
        if (await sweeps.TryClaimAsync(Sweep.Mail, start, start + LeaseDuration, cancellationToken) is not { } turn)
        {
            return;
        }

        foreach (var (id, _) in _postponed.Where(p => StoredTime.IsDue(p.Value, RetryDelay, start)).ToList())
        {
            _postponed.Remove(id);
        }

        var scan = new Scan(turn.DoneUpTo, options.PerMinute);
        try
        {
            using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            end.CancelAfter(MaxDuration);
            await ScanAsync(scan, end.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // Out of time. The next sweep continues from the saved position.
        }
        finally
        {
            await sweeps
                .TrySaveAsync(
                    Sweep.Mail, turn, new SweepProgress(turn.OpenedAt, scan.DoneUpTo, start + Interval), CancellationToken.None);
        }
    }

    /// <summary>Scans the list from where the previous sweep stopped, up to the rate limit or the failure limit.</summary>
    private async Task ScanAsync(Scan scan, CancellationToken cancellationToken)
    {
        await using var server = connect();
        while (true)
        {
            var page = await outages.PageAsync(scan.DoneUpTo, PageSize, Clock.GetUtcNow(), cancellationToken);
            foreach (var found in page)
            {
                if (scan.Remaining == 0 || scan.Failures == MaxFailures)
                {
                    return;
                }

                try
                {
                    if (await NotifyAsync(found, server, cancellationToken) is { } outcome)
                    {
                        scan.Count(outcome);
                    }
                }
                catch (MailServerException e)
                {
                    meter.CountEmail(EmailOutcome.Failed);
                    if (e.Message != _fault)
                    {
                        LogServerDown(e.Message);
                    }

                    _fault = e.Message;
                    return;
                }
                catch (Exception e) when (!cancellationToken.IsCancellationRequested && !IsDatabaseUnavailable(e))
                {
                    LogEmailFailed(found.Subscription.Id, DatabaseFault.Describe(e));
                    meter.CountEmail(EmailOutcome.Failed);
                    scan.Count(EmailOutcome.Failed);
                    _postponed[found.Subscription.Id] = Clock.GetUtcNow() + RetryDelay;
                }

                scan.DoneUpTo = found.Subscription.Id;
            }

            if (page.Count < PageSize)
            {
                scan.DoneUpTo = "";
                return;
            }
        }
    }

    /// <summary>Sends a subscription's pending notification, if any. Returns null if no email was attempted.</summary>
    /// <exception cref="MailServerException">Connecting or logging in failed, so other emails would fail too.</exception>
    private async Task<EmailOutcome?> NotifyAsync(CustomerOutageRow found, MailServer server, CancellationToken cancellationToken)
    {
        var row = found.Subscription;
        var now = Clock.GetUtcNow();
        var (notice, after) = NoticeFor(found, row.HasContact, StatusFacts.From(row, policy), now);
        if (notice is null)
        {
            await SaveAsync(found, after, cancellationToken);
            return null;
        }

        if (_postponed.ContainsKey(row.Id))
        {
            return null;
        }

        // Ask the subscription itself: the list may be stale, and does not contain the email address.
        if (await subscriptions.AskAsync(new GetSubscription(row.Id), cancellationToken) is not { Value: { } view }
            || await subscriptions.AskAsync(new GetAttempts(row.Id), cancellationToken) is not { Value: { } attempts })
        {
            return null;
        }

        var facts = StatusFacts.From(view, attempts.Attempts);
        (notice, after) = NoticeFor(found, view.ContactEmail is not null, facts, now);
        if (notice is not { } due)
        {
            await SaveAsync(found, after, cancellationToken);
            return null;
        }

        var status = await contacts.GetStatusAsync(view, cancellationToken);
        var address = MailRules.ParseAddress(view.ContactEmail!);
        var isWanted = status != ContactStatus.Declined;
        EmailOutcome? outcome = null;
        if (isWanted && address is null)
        {
            // Earlier versions stored some addresses that cannot be sent to.
            LogInvalidAddress(row.Id);
            outcome = EmailOutcome.Refused;
            meter.CountEmail(outcome.Value);
        }
        else if (isWanted && address is not null)
        {
            if (await links.IssueToContactAsync(view, MailWriter.LinkLifetime) is not { Value: { } link })
            {
                // The key ring is temporarily unavailable.
                return null;
            }

            var news = new NoticeDetails(
                due, await statuses.AddToAsync(view, cancellationToken), attempts.Attempts, status == ContactStatus.Confirmed,
                policy);
            using var mail = writer.Write(news, found.Sent.ParkedAt, after, address, link, now);
            (outcome, var needsRetry) = await SendAsync(server, mail, row.Id, cancellationToken);
            meter.CountEmail(outcome.Value);
            if (needsRetry)
            {
                _postponed[row.Id] = Clock.GetUtcNow() + RetryDelay;
                return outcome;
            }
        }

        // The email has been sent, so record it even if the sweep is being cancelled.
        await SaveAsync(found, after, CancellationToken.None);
        await contacts.SaveNotifiedAsync(view, CustomerNotices.After(found.Sent, due, facts, now), CancellationToken.None);
        return outcome;
    }

    private (CustomerNotice? Notice, CustomerOutage? After) NoticeFor(
        CustomerOutageRow found, bool hasContact, StatusFacts facts, DateTimeOffset now)
    {
        if (!hasContact)
        {
            return (null, null);
        }

        var (notice, after) = CustomerNotices.Next(found.Known, facts, now, policy);
        return (notice ?? CustomerNotices.NextForProblems(found.Sent, facts, now, policy), after);
    }

    private Task SaveAsync(CustomerOutageRow found, CustomerOutage? after, CancellationToken cancellationToken) =>
        after == found.Known
            ? Task.CompletedTask
            : outages.SaveAsync(found.Subscription.Id, after, cancellationToken);

    /// <summary>Gives an email up only if the server rejects it permanently, with a code that blames the recipient.</summary>
    /// <exception cref="MailServerException">Connecting or logging in failed.</exception>
    private async Task<(EmailOutcome Outcome, bool NeedsRetry)> SendAsync(
        MailServer server, MimeMessage mail, string id, CancellationToken cancellationToken)
    {
        // Use a separate timeout. Aborting a send at the sweep's deadline could cause a duplicate email.
        cancellationToken.ThrowIfCancellationRequested();
        using var limit = new CancellationTokenSource(SendTimeout);
        try
        {
            await server.SendAsync(mail, limit.Token);
            MarkServerUp();
            return (EmailOutcome.Sent, NeedsRetry: false);
        }
        catch (MailRefusedException e)
        {
            MarkServerUp();
            if (!e.IsAboutRecipient)
            {
                LogSenderRefused(id, e.Response);
                return (EmailOutcome.Failed, NeedsRetry: true);
            }

            if (!e.IsPermanent)
            {
                LogPostponed(id, e.Response);
                return (EmailOutcome.Refused, NeedsRetry: true);
            }

            LogRefused(id, e.Response);
            return (EmailOutcome.Refused, NeedsRetry: false);
        }
        catch (MailServerException e) when (e.WasConnected)
        {
            LogSendFailed(id, e.Message);
            return (EmailOutcome.Failed, NeedsRetry: true);
        }
        catch (Exception) when (limit.IsCancellationRequested)
        {
            LogTimedOut(id);
            return (EmailOutcome.Failed, NeedsRetry: true);
        }
    }

    private void MarkServerUp()
    {
        if (_fault is not null)
        {
            LogServerUp();
        }

        _fault = null;
    }

    [LoggerMessage(LogLevel.Warning, "Cannot send customer emails; retrying every minute: {Fault}")]
    private partial void LogServerDown(string fault);

    [LoggerMessage(LogLevel.Information, "Mail server is available again")]
    private partial void LogServerUp();

    [LoggerMessage(
        LogLevel.Warning,
        "Mail server rejected the contact address of subscription {Id}; correct the address. Response: {Answer}"
    )]
    private partial void LogRefused(string id, string answer);

    [LoggerMessage(
        LogLevel.Warning,
        "Mail server rejected the email for subscription {Id}; retrying in 15 minutes. Check Webhook:Mail:From, User, the "
            + "sender's quota and the subscription's contact address. Response: {Answer}"
    )]
    private partial void LogSenderRefused(string id, string answer);

    [LoggerMessage(
        LogLevel.Information,
        "Mail server deferred the email for subscription {Id}; retrying in 15 minutes. Response: {Answer}"
    )]
    private partial void LogPostponed(string id, string answer);

    [LoggerMessage(LogLevel.Warning, "Mail server failed on the email for subscription {Id}; retrying in 15 minutes: {Fault}")]
    private partial void LogSendFailed(string id, string fault);

    [LoggerMessage(LogLevel.Warning, "Mail server timed out on the email for subscription {Id}; retrying in 15 minutes")]
    private partial void LogTimedOut(string id);

    [LoggerMessage(
        LogLevel.Warning,
        "Cannot email the contact of subscription {Id}, because the address has unsupported characters; correct the address"
    )]
    private partial void LogInvalidAddress(string id);

    [LoggerMessage(LogLevel.Warning, "Failed to process the email for subscription {Id}; retrying in 15 minutes: {Fault}")]
    private partial void LogEmailFailed(string id, string fault);

    [LoggerMessage(LogLevel.Warning, "Email sweep failed; retrying in 1 minute: {Fault}")]
    protected override partial void LogFailure(string fault);

    /// <summary>The progress of one sweep.</summary>
    private sealed class Scan(string doneUpTo, int left)
    {
        /// <summary>The last subscription id that was processed.</summary>
        public string DoneUpTo { get; set; } = doneUpTo;

        /// <summary>The number of emails that this sweep may still send.</summary>
        public int Remaining { get; private set; } = left;

        public int Failures { get; private set; }

        public void Count(EmailOutcome outcome)
        {
            Remaining--;
            if (outcome == EmailOutcome.Failed)
            {
                Failures++;
            }
        }
    }
}
