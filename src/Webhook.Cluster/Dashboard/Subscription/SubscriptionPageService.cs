using Webhook.Cluster.Mail;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>
/// What the page of one subscription reads and changes, by the services that the API uses and within the session's rights.
/// </summary>
internal sealed class SubscriptionPageService(
    SubscriptionClient client, EventSearch events, RefusedEvents refused, Replayer replayer, SettingsWriter settings,
    LinkIssuer links, ContactVerification verification, DeliveryOptions delivery, OperatorActions session)
{
    private static readonly CommandRejected NotYours = new(
        CommandFault.NotFound, null, "Your link does not open this subscription; ask for a new one.");

    /// <summary>The subscription with its latest attempts.</summary>
    /// <returns><see cref="SubscriptionPageData"/>, or a <see cref="CommandRejected"/>, also when the session may not see
    /// it.</returns>
    public async Task<object> ReadAsync(string id, CancellationToken cancellation)
    {
        var answer = await client.AskAsync(new GetSubscription(id), cancellation);
        if (answer is not SubscriptionView view)
        {
            return answer;
        }

        return !await session.MaySeeAsync(view) ? NotYours
            : await client.AskAsync(new GetAttempts(id), cancellation) is var latest && latest is AttemptList attempts
                ? new SubscriptionPageData(view, attempts.Attempts)
            : latest;
    }

    /// <summary>Whether the session may change it, and have its events sent again.</summary>
    public Task<bool> MayChangeAsync(SubscriptionView of) => session.MayChangeAsync(of);

    /// <summary>A page of its events: <see cref="EventList"/>, or a <see cref="CommandRejected"/>.</summary>
    public Task<object> EventsAsync(
        SubscriptionView of,
        EventFilter filter,
        long? after,
        int limit,
        CancellationToken cancellation
    ) => CurrentAsync(of, _ => events.PageAsync(of.Id, filter, after, limit, cancellation), cancellation);

    /// <summary>All that is known of one event: <see cref="EventDetail"/>, or a <see cref="CommandRejected"/>.</summary>
    public Task<object> EventAsync(SubscriptionView of, string eventId, CancellationToken cancellation) =>
        CurrentAsync(of, _ => events.GetAsync(of.Id, eventId, cancellation), cancellation);

    /// <summary>
    /// What only refused events have in common: <see cref="EventsCompared"/>, or a <see cref="CommandRejected"/>.
    /// </summary>
    public Task<object> CompareRefusedAsync(SubscriptionView of, CancellationToken cancellation) =>
        CurrentAsync(of, _ => refused.CompareAsync(of.Id, cancellation), cancellation);

    /// <summary>The newest refused events: a list of <see cref="RefusedEvent"/>, or a <see cref="CommandRejected"/>.</summary>
    public Task<object> RefusedAsync(SubscriptionView of, int limit, CancellationToken cancellation) =>
        CurrentAsync(of, _ => refused.NewestAsync(of.Id, limit, cancellation), cancellation);

    /// <summary>Creates a subscription, or a cancelled one again; one that is in use stays as it is.</summary>
    /// <returns>Its <see cref="SubscriptionView"/>, or a <see cref="CommandRejected"/>.</returns>
    public Task<object> CreateAsync(string id, SettingsChange change, bool? discard) =>
        session.ChangeAsync("create", id, async () =>
            Ids.CheckAnySubscriptionId(id) is { } wrong
                ? new CommandRejected(CommandFault.Invalid, "id", wrong)
                : await PutAsync(id, change, discard, onlyNew: true));

    public Task<object> CancelAsync(SubscriptionView of) =>
        session.ChangeAsync("cancel", of.Id, () => StillAsync(of, () => client.AskAsync(new CancelSubscription(of.Id), default)));

    /// <summary>Makes a link for the customer: an <see cref="IssuedLink"/>, or a <see cref="CommandRejected"/>.</summary>
    /// <param name="of">The subscription.</param>
    /// <param name="validFor">How long the link works.</param>
    /// <param name="calledAt">The address of this page's site, for where no public one is configured.</param>
    public Task<object> LinkAsync(SubscriptionView of, TimeSpan validFor, string calledAt) =>
        session.ChangeAsync("new link", of.Id, () =>
            StillAsync(of, async () => await links.IssueAsync(of.Id, validFor, await session.NameAsync(), calledAt, default)));

    public Task<object> RevokeLinksAsync(SubscriptionView of) =>
        session.ChangeAsync("revoke links", of.Id, () => links.RevokeAsync(of.Id, default));

    public Task<object> PauseAsync(SubscriptionView of) =>
        session.ChangeAsync("pause", of.Id, () => client.AskAsync(new PauseSubscription(of.Id), default));

    /// <summary>Retries now. Only operators can also end a pause.</summary>
    public Task<object> ResumeAsync(SubscriptionView of) =>
        OwnAsync("resume", of, async () =>
        {
            var byCustomer = !await session.IsOperatorAsync();
            // compat: 0.5
            // The actor may run on a node that ignores ByCustomer.
            if (byCustomer
                && await client.AskAsync(new GetSubscription(of.Id), default) is SubscriptionView { Phase: Phase.Paused })
            {
                return CommandRejected.PausedByOperator;
            }

            return await client.AskAsync(new ResumeSubscription(of.Id) { ByCustomer = byCustomer }, default);
        });

    public Task<object> TestAsync(SubscriptionView of) =>
        OwnAsync("test", of, () => client.AskAsync(new SendTest(of.Id), default, delivery.TestTimeout));

    /// <summary>Sends events again, delivered ones too.</summary>
    public Task<object> ReplayAsync(SubscriptionView of, IReadOnlyList<string> eventIds) =>
        OwnAsync("replay", of, () => replayer.ByIdAsync(of.Id, eventIds, default));

    /// <summary>Sends again what was parked or delivered in a time range.</summary>
    public Task<object> ReplayBetweenAsync(SubscriptionView of, DateTimeOffset since, DateTimeOffset until) =>
        OwnAsync("replay of a time range", of, () => replayer.BetweenAsync(of.Id, since, until, default));

    /// <summary>
    /// How many events that would be: a <see cref="Replayed"/> that has not happened, or a <see cref="CommandRejected"/>.
    /// </summary>
    public Task<object> CountBetweenAsync(
        SubscriptionView of,
        DateTimeOffset since,
        DateTimeOffset until,
        CancellationToken cancellation
    ) => CurrentAsync(of, _ => replayer.CountBetweenAsync(of.Id, since, until, cancellation), cancellation);

    public Task<object> ReplayAllAsync(SubscriptionView of) =>
        OwnAsync("replay of all parked", of, () => replayer.AllParkedAsync(of.Id, default));

    /// <summary>Makes a signing secret: <see cref="SigningSecretCreated"/>, or a <see cref="CommandRejected"/>.</summary>
    public Task<object> CreateSecretAsync(SubscriptionView of) =>
        OwnAsync("new signing secret", of, () => settings.CreateSecretAsync(of.Id, default));

    /// <summary>Changes settings; only operators may change the speed, or enter a signing secret.</summary>
    /// <returns>A <see cref="SubscriptionView"/>, a <see cref="ContactSaved"/> or a <see cref="CommandRejected"/>.</returns>
    public Task<object> ChangeAsync(SubscriptionView of, SettingsChange change) =>
        change.MaxInFlight.IsGiven || change.SigningSecret.IsGiven
            ? session.ChangeAsync("change of settings", of.Id, () => SaveAsync(of, change), change.Given)
            : session.ChangeAsync("change of settings", of, () => SaveAsync(of, change), change.Given);

    /// <returns><see cref="VerificationEmailSent"/>, or a <see cref="CommandRejected"/>.</returns>
    public Task<object> SendVerificationEmailAsync(SubscriptionView of) =>
        session.ChangeAsync("send verification email", of, () => CurrentAsync(of, verification.SendEmailAsync, default));

    /// <summary>Verifies the address in <paramref name="of"/>, unless the contact has changed since. Operators only.</summary>
    public Task<object> MarkContactVerifiedAsync(SubscriptionView of, bool force) =>
        session.ChangeAsync("verify contact", of.Id, () => CurrentAsync(
            of, async now => await verification.MarkVerifiedAsync(now, of.ContactEmail ?? "", force) ?? (object)now, default));

    private async Task<object> SaveAsync(SubscriptionView of, SettingsChange change)
    {
        var answer = await StillAsync(of, () => PutAsync(of.Id, change));
        if (answer is not SubscriptionView saved || !change.ContactEmail.IsGiven)
        {
            return answer;
        }

        try
        {
            return await verification.IsNeededAsync(saved)
                ? new ContactSaved(saved, await verification.SendEmailAsync(saved))
                : saved;
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            // The settings are saved, and the page offers to send the email.
            return saved;
        }
    }

    private async Task<object> PutAsync(string id, SettingsChange change, bool? discard = null, bool onlyNew = false) =>
        await settings.PutAsync(id, change, discard, onlyNew, default) is var answer && answer is SubscriptionStored stored
            ? stored.View
            : answer;

    private Task<object> OwnAsync(string what, SubscriptionView of, Func<Task<object>> change) =>
        session.ChangeAsync(what, of, () => StillAsync(of, change));

    /// <summary>Makes a change, unless the subscription is cancelled: a change would begin a new generation.</summary>
    private Task<object> StillAsync(SubscriptionView of, Func<Task<object>> change) =>
        CurrentAsync(
            of,
            now =>
                now.Phase == Phase.Cancelled
                    ? Task.FromResult<object>(
                        new CommandRejected(CommandFault.Conflict, null, "It is cancelled, so nothing is sent any more."))
                    : change(),
            default);

    /// <summary>
    /// Runs <paramref name="work"/> if the subscription is still the one that the page shows, and the session may see it.
    /// </summary>
    /// <returns>Its answer, or a <see cref="CommandRejected"/>, also when the database does not answer.</returns>
    private async Task<object> CurrentAsync(
        SubscriptionView of, Func<SubscriptionView, Task<object>> work, CancellationToken cancellation)
    {
        try
        {
            return await client.AskAsync(new GetSubscription(of.Id), cancellation) switch
            {
                SubscriptionView now when now.Generation != of.Generation || !await session.MaySeeAsync(now) => NotYours,
                SubscriptionView now => await work(now),
                var answer => answer,
            };
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            return new CommandRejected(CommandFault.Unavailable, null, "The database does not answer; try again.");
        }
    }
}

/// <summary>Settings were saved with a new, unverified contact address.</summary>
/// <param name="View">The subscription after the change.</param>
/// <param name="Verification"><see cref="VerificationEmailSent"/>, or a <see cref="CommandRejected"/>.</param>
internal sealed record ContactSaved(SubscriptionView View, object Verification);

/// <summary>What the page of one subscription shows beside its events, read at one time.</summary>
/// <param name="View">Settings, phase, counts and retry state.</param>
/// <param name="Attempts">The latest attempts, newest first.</param>
internal sealed record SubscriptionPageData(SubscriptionView View, IReadOnlyList<AttemptRecord> Attempts);
