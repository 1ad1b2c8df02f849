using MimeKit;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Sweeps;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Notifications;

namespace Webhook.Cluster.Mail;

/// <summary>
/// Tells customers by mail that they get no data or that events are parked, and when data flows again. One node at a time
/// looks through the list of subscriptions, each minute, and writes down what it sent. So a mail comes twice only if a node
/// dies between the two.
/// </summary>
internal sealed partial class MailSweep(
    SweepTable sweeps,
    CustomerOutageTable outages,
    ContactTable contacts,
    SubscriptionClient subscriptions,
    LinkIssuer links,
    MailWriter writer,
    MailOptions options,
    Func<MailServer> connect,
    DeliveryPolicy policy,
    TimeProvider clock,
    ILogger<MailSweep> log
) : SweepService(Pause, clock)
{
    /// <summary>From the begin of one turn to the next, of whatever node.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>How often a node looks whether it is its turn.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    /// <summary>How long a turn is kept for a node: another one takes over from one that died.</summary>
    private static readonly TimeSpan Reserved = TimeSpan.FromMinutes(3);

    /// <summary>When a node ends its turn by itself, with what one more mail may take to spare.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(2);

    /// <summary>For one mail, from the connection to the server's word.</summary>
    private static readonly TimeSpan LongestMail = TimeSpan.FromSeconds(45);

    /// <summary>After how long a mail is tried again that the server did not take for now, as it does with strangers.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(15);

    private const int PageSize = 200;

    /// <summary>Subscriptions whose mail the server did not take for now, and until when they wait.</summary>
    private readonly Dictionary<string, DateTimeOffset> _postponed = new(StringComparer.Ordinal);
    private bool _isDown;

    /// <inheritdoc />
    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var begin = Clock.GetUtcNow();
        if (await sweeps.TryTakeTurnAsync(Sweep.Mail, begin, begin + Reserved, cancellationToken) is not { } turn)
        {
            return;
        }

        foreach (var (id, _) in _postponed.Where(p => p.Value <= begin).ToList())
        {
            _postponed.Remove(id);
        }

        var walk = new Walk(turn.DoneUpTo, options.PerMinute);
        try
        {
            using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            end.CancelAfter(Longest);
            await GoAsync(walk, end.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The next turn goes on from here.
        }
        finally
        {
            await sweeps
                .MoveAsync(
                    Sweep.Mail, turn, new SweepProgress(turn.OpenedAt, walk.DoneUpTo, begin + Interval), CancellationToken.None);
        }
    }

    /// <summary>Goes through the list from where the last turn ended, until enough was sent.</summary>
    private async Task GoAsync(Walk walk, CancellationToken cancellationToken)
    {
        await using var server = connect();
        while (true)
        {
            var page = await outages.PageAsync(
                walk.DoneUpTo, PageSize, Clock.GetUtcNow() - CustomerNotices.ParkedInterval, cancellationToken);
            foreach (var found in page)
            {
                if (walk.Left == 0)
                {
                    return;
                }

                try
                {
                    walk.Left -= await LookAsync(found, server, cancellationToken) ? 1 : 0;
                }
                catch (MailRefusedException e)
                {
                    // The next turn goes on with the next customer: one mail a minute is no flood.
                    LogSenderRefused(found.Subscription.Id, e.Answer);
                    walk.DoneUpTo = found.Subscription.Id;
                    return;
                }
                catch (MailServerException e)
                {
                    if (!_isDown)
                    {
                        LogServerDown(e.Message);
                    }

                    _isDown = true;
                    return;
                }

                walk.DoneUpTo = found.Subscription.Id;
            }

            if (page.Count < PageSize)
            {
                walk.DoneUpTo = "";
                return;
            }
        }
    }

    /// <summary>Tells one customer what there is to tell; gives whether that took a mail.</summary>
    /// <exception cref="MailRefusedException">The server refuses the sender, so others would hardly fare better.</exception>
    private async Task<bool> LookAsync(CustomerOutageRow found, MailServer server, CancellationToken cancellationToken)
    {
        var row = found.Subscription;
        var phase = Enum.TryParse<Phase>(row.Phase, out var parsed) ? parsed : Phase.Idle;
        var now = Clock.GetUtcNow();
        var (notice, after) = NoticeFor(found, row.HasContact, new(phase, row.FailingSince, row.Undelivered, row.Parked), now);
        if (notice is null)
        {
            await SaveAsync(found, after, cancellationToken);
            return false;
        }

        if (_postponed.ContainsKey(row.Id))
        {
            return false;
        }

        // The list may lag, and does not have the address.
        if (await subscriptions.AskAsync(new GetSubscription(row.Id), cancellationToken) is not SubscriptionView view
            || await subscriptions.AskAsync(new GetAttempts(row.Id), cancellationToken) is not AttemptList attempts)
        {
            return false;
        }

        (notice, after) = NoticeFor(
            found, view.ContactEmail is not null, new(view.Phase, view.FailingSince, view.Undelivered, view.Parked), now);
        if (notice is not { } due)
        {
            await SaveAsync(found, after, cancellationToken);
            return false;
        }

        var answer = await contacts.AnswerAsync(view, cancellationToken);
        var address = answer == ContactAnswer.Declined ? null : MailRules.AddressOf(view.ContactEmail!);
        if (address is not null)
        {
            if (await links.IssueToContactAsync(view, MailWriter.LinkLifetime) is not IssuedLink link)
            {
                // The key ring cannot be read just now.
                return false;
            }

            var news = new CustomerNews(due, view, attempts.Attempts, answer == ContactAnswer.Confirmed);
            using var mail = writer.Write(news, found.ParkedToldAt, after, address, link, now);
            if (!await SendAsync(server, mail, row.Id, cancellationToken))
            {
                return true;
            }
        }

        // Also when the turn ends right now: it is sent.
        await SaveAsync(found, after, CancellationToken.None);
        await contacts.SaveToldAsync(view, now, CancellationToken.None);
        return address is not null;
    }

    private (CustomerNotice? Notice, CustomerOutage? After) NoticeFor(
        CustomerOutageRow found, bool hasContact, DeliveryHealth health, DateTimeOffset now)
    {
        if (!hasContact)
        {
            return (null, null);
        }

        var (notice, after) = CustomerNotices.Next(found.Known, health, now, policy);
        var isParkedDue = CustomerNotices.IsParkedDue(health.Parked, health.Phase, found.ParkedToldAt, now);
        return (notice ?? (isParkedDue ? CustomerNotice.Parked : null), after);
    }

    private Task SaveAsync(CustomerOutageRow found, CustomerOutage? after, CancellationToken cancellationToken) =>
        after == found.Known
            ? Task.CompletedTask
            : outages.SaveAsync(found.Subscription.Id, after, cancellationToken);

    /// <summary>Gives whether nothing is left to do for this mail: it was sent, or its recipient is refused.</summary>
    /// <exception cref="MailRefusedException">The server refuses the sender.</exception>
    /// <exception cref="MailServerException">The server takes no mail just now.</exception>
    private async Task<bool> SendAsync(MailServer server, MimeMessage mail, string id, CancellationToken cancellationToken)
    {
        // A limit of its own: if the end of the turn cut it off, the server might have the mail, and would get it again.
        cancellationToken.ThrowIfCancellationRequested();
        using var limit = new CancellationTokenSource(LongestMail);
        try
        {
            await server.SendAsync(mail, limit.Token);
            NoteServerWorks();
            return true;
        }
        catch (OperationCanceledException)
        {
            _postponed[id] = Clock.GetUtcNow() + RetryDelay;
            return false;
        }
        catch (MailServerException e) when (e.MayBeForOneMail)
        {
            // The next turn goes on with others: they must not wait for a mail that always ends the connection.
            _postponed[id] = Clock.GetUtcNow() + RetryDelay;
            throw;
        }
        catch (MailRefusedException e)
        {
            NoteServerWorks();
            if (e.Refusal == MailRefusal.Recipient)
            {
                LogRefused(id, e.Answer);
                return true;
            }

            _postponed[id] = Clock.GetUtcNow() + RetryDelay;
            if (e.Refusal == MailRefusal.Sender)
            {
                throw;
            }

            LogPostponed(id, e.Answer);
            return false;
        }
    }

    private void NoteServerWorks()
    {
        if (_isDown)
        {
            LogServerUp();
        }

        _isDown = false;
    }

    [LoggerMessage(LogLevel.Warning, "Mails to customers wait, and are tried again each minute: {Fault}")]
    private partial void LogServerDown(string fault);

    [LoggerMessage(LogLevel.Information, "The mail server takes mails again.")]
    private partial void LogServerUp();

    [LoggerMessage(
        LogLevel.Warning,
        "The mail server refuses the contact of subscription {Id}; have the address corrected. It answered: {Answer}"
    )]
    private partial void LogRefused(string id, string answer);

    [LoggerMessage(
        LogLevel.Warning,
        "The mail server refuses this node or its sender; look at Webhook:Mail:From and User. The mail to the contact of "
            + "subscription {Id} is kept, and tried again in 15 minutes. The server answered: {Answer}"
    )]
    private partial void LogSenderRefused(string id, string answer);

    [LoggerMessage(
        LogLevel.Information,
        "The mail server does not yet take the mail to the contact of subscription {Id}. It is tried again in 15 minutes. The "
            + "server answered: {Answer}"
    )]
    private partial void LogPostponed(string id, string answer);

    [LoggerMessage(LogLevel.Warning, "The search for customers to be told something failed, and goes on in a minute: {Fault}.")]
    protected override partial void LogFailure(string fault);

    /// <summary>One turn.</summary>
    private sealed class Walk(string doneUpTo, int left)
    {
        /// <summary>The id that was looked at last.</summary>
        public string DoneUpTo { get; set; } = doneUpTo;

        /// <summary>How many mails may still be sent.</summary>
        public int Left { get; set; } = left;
    }
}
