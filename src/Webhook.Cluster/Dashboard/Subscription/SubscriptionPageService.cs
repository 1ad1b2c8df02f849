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
/// Queries and commands of the subscription page. Uses the same services as the API, and enforces the session's permissions. Any
/// operation can return a <see cref="CommandRejected"/> instead of its usual reply.
/// </summary>
internal sealed class SubscriptionPageService(
    SubscriptionClient client, EventSearch events, RefusedEvents refused, Replayer replayer, SettingsWriter settings,
    LinkIssuer links, ContactVerification verification, DeliveryOptions delivery, OperatorActions session)
{
    private static readonly CommandRejected AccessDenied = new(
        CommandError.NotFound, null, "Your link is not valid for this subscription. Request a new link.");

    /// <summary>Loads the subscription and its latest attempts as <see cref="SubscriptionPageData"/>.</summary>
    public async Task<Result<SubscriptionPageData>> ReadAsync(string id, CancellationToken cancellation)
    {
        var reply = await client.AskAsync(new GetSubscription(id), cancellation);
        return reply.IsRejected ? reply.Rejection
            : !await session.CanViewAsync(reply.Value) ? AccessDenied
            : (await client.AskAsync(new GetAttempts(id), cancellation))
                .Map(latest => new SubscriptionPageData(reply.Value, latest.Attempts));
    }

    /// <summary>Whether the session may change the subscription and replay its events.</summary>
    public Task<bool> CanChangeAsync(SubscriptionView view) => session.CanChangeAsync(view);

    /// <summary>Returns one page of events as an <see cref="EventList"/>.</summary>
    public Task<Result<EventList>> EventsAsync(
        SubscriptionView view,
        EventFilter filter,
        long? after,
        int limit,
        CancellationToken cancellation
    ) => IfSameGenerationAsync(view, _ => events.PageAsync(view.Id, filter, after, limit, cancellation), cancellation);

    /// <summary>Returns an event's <see cref="EventDetail"/>.</summary>
    public Task<Result<EventDetail>> EventAsync(SubscriptionView view, string eventId, CancellationToken cancellation) =>
        IfSameGenerationAsync(view, _ => events.GetAsync(view.Id, eventId, cancellation), cancellation);

    /// <summary>Compares refused events with accepted events.</summary>
    public Task<Result<EventsCompared>> CompareRefusedAsync(SubscriptionView view, CancellationToken cancellation) =>
        IfSameGenerationAsync(view, _ => refused.CompareAsync(view.Id, cancellation), cancellation);

    /// <summary>Returns the newest refused events as a list of <see cref="RefusedEvent"/>.</summary>
    public Task<Result<IReadOnlyList<RefusedEvent>>> RefusedAsync(SubscriptionView view, int limit, CancellationToken cancellation) =>
        IfSameGenerationAsync(view, _ => refused.NewestAsync(view.Id, limit, cancellation), cancellation);

    /// <summary>Creates or reactivates a subscription. Never overwrites an active subscription.</summary>
    public Task<Result<SubscriptionView>> CreateAsync(string id, SettingsChange change, bool? discard) =>
        session.ChangeAsync("create", id, async () =>
            Ids.CheckAnySubscriptionId(id) is { } wrong
                ? new CommandRejected(CommandError.Invalid, "id", wrong)
                : await PutAsync(id, change, discard, onlyNew: true));

    public Task<Result<SubscriptionView>> CancelAsync(SubscriptionView view) =>
        session.ChangeAsync(
            "cancel", view.Id, () => IfActiveAsync(view, () => client.AskAsync(new CancelSubscription(view.Id), default)));

    /// <summary>Creates a customer portal link.</summary>
    /// <param name="view">The subscription.</param>
    /// <param name="validFor">The link's lifetime.</param>
    /// <param name="baseUrl">The dashboard's base URL, used if no public URL is configured.</param>
    public Task<Result<IssuedLink>> LinkAsync(SubscriptionView view, TimeSpan validFor, string baseUrl) =>
        session.ChangeAsync("new link", view.Id, () =>
            IfActiveAsync(
                view, async () => await links.IssueAsync(view.Id, validFor, await session.NameAsync(), baseUrl, default)));

    /// <summary>Creates an invitation for a new id.</summary>
    public Task<Result<IssuedLink>> InviteAsync(string id, TimeSpan validFor, string baseUrl) =>
        session.ChangeAsync(
            "new link", id, async () => await links.InviteAsync(id, validFor, await session.NameAsync(), baseUrl, default),
            "invitation");

    public Task<Result<LinksRevoked>> RevokeLinksAsync(string id) =>
        session.ChangeAsync("revoke links", id, () => links.RevokeAsync(id, default));

    public Task<Result<SubscriptionView>> PauseAsync(SubscriptionView view) =>
        session.ChangeAsync("pause", view.Id, () => client.AskAsync(new PauseSubscription(view.Id), default));

    /// <summary>Retries now. Only operators can also end a pause.</summary>
    public Task<Result<SubscriptionView>> ResumeAsync(SubscriptionView view) =>
        ChangeOwnAsync<SubscriptionView>("resume", view, async () =>
        {
            var byCustomer = !await session.IsOperatorAsync();
            // compat: 0.5
            // Check for a pause here too, because the actor may run on an older node that ignores ByCustomer.
            if (byCustomer
                && await client.AskAsync(new GetSubscription(view.Id), default) is { Value.Phase: Phase.Paused })
            {
                return CommandRejected.PausedByOperator;
            }

            return await client.AskAsync(new ResumeSubscription(view.Id) { ByCustomer = byCustomer }, default);
        });

    public Task<Result<TestSent>> TestAsync(SubscriptionView view) =>
        ChangeOwnAsync("test", view, () => client.AskAsync(new SendTest(view.Id), default, delivery.TestTimeout));

    /// <summary>Checks the endpoint with several test events.</summary>
    public Task<Result<EndpointChecked>> CheckAsync(SubscriptionView view) =>
        ChangeOwnAsync("check", view, () => client.AskAsync(new CheckEndpoint(view.Id), default, CheckSender.Timeout(delivery)));

    /// <summary>Replays the given events, whether parked or delivered.</summary>
    public Task<Result<Replayed>> ReplayAsync(SubscriptionView view, IReadOnlyList<string> eventIds) =>
        ChangeOwnAsync("replay", view, () => replayer.ByIdAsync(view.Id, eventIds, default));

    /// <summary>Whether the session may discard events. Only operators can, since a discarded event is lost for good.</summary>
    public Task<bool> CanDiscardAsync() => session.IsOperatorAsync();

    /// <summary>
    /// Drops the given parked events, or all if null. An event that someone has replayed
    /// since it was selected is kept.
    /// </summary>
    public Task<Result<EventsDropped>> DiscardAsync(SubscriptionView view, IReadOnlyList<string>? eventIds) =>
        session.ChangeAsync(
            "drop", view.Id,
            () => IfSameGenerationAsync(view, _ => EventDropper.DropParkedAsync(client, view.Id, eventIds, default), default));

    /// <summary>Replays the events that were parked or delivered in a time range.</summary>
    public Task<Result<Replayed>> ReplayBetweenAsync(SubscriptionView view, DateTimeOffset since, DateTimeOffset until) =>
        ChangeOwnAsync("replay of a time range", view, () => replayer.BetweenAsync(view.Id, since, until, default));

    /// <summary>A dry run of <see cref="ReplayBetweenAsync"/>: returns the count as <see cref="Replayed"/>.</summary>
    public Task<Result<Replayed>> CountBetweenAsync(
        SubscriptionView view,
        DateTimeOffset since,
        DateTimeOffset until,
        CancellationToken cancellation
    ) => IfSameGenerationAsync(view, _ => replayer.CountBetweenAsync(view.Id, since, until, cancellation), cancellation);

    public Task<Result<Replayed>> ReplayAllAsync(SubscriptionView view) =>
        ChangeOwnAsync("replay of all parked", view, () => replayer.AllParkedAsync(view.Id, default));

    /// <summary>Creates or rotates the signing secret.</summary>
    public Task<Result<SigningSecretCreated>> CreateSecretAsync(SubscriptionView view) =>
        ChangeOwnAsync("new signing secret", view, () => settings.CreateSecretAsync(view.Id, default));

    /// <summary>Saves settings. Only operators may change the concurrency or supply their own signing secret.</summary>
    public Task<Result<SettingsSaved>> ChangeAsync(SubscriptionView view, SettingsChange change) =>
        change.MaxInFlight.IsGiven || change.SigningSecret.IsGiven
            ? session.ChangeAsync("change of settings", view.Id, () => SaveAsync(view, change), change.Given)
            : session.ChangeAsync("change of settings", view, () => SaveAsync(view, change), change.Given);

    /// <summary>Sends a verification email to the contact address.</summary>
    public Task<Result<VerificationEmailSent>> SendVerificationEmailAsync(SubscriptionView view) =>
        session.ChangeAsync(
            "send verification email", view, () => IfSameGenerationAsync(view, verification.SendEmailAsync, default));

    /// <summary>Verifies the address in <paramref name="view"/>, unless the contact has changed since. Operators only.</summary>
    public Task<Result<SubscriptionView>> MarkContactVerifiedAsync(SubscriptionView view, bool force) =>
        session.ChangeAsync("verify contact", view.Id, () => IfSameGenerationAsync(
            view,
            now => verification.MarkVerifiedAsync(now, view.ContactEmail ?? "", force),
            default));

    private async Task<Result<SettingsSaved>> SaveAsync(SubscriptionView view, SettingsChange change)
    {
        var reply = await IfActiveAsync(view, () => PutAsync(view.Id, change));
        if (reply.Value is not { } saved || !change.ContactEmail.IsGiven)
        {
            return reply.Map(now => new SettingsSaved(now));
        }

        try
        {
            return new SettingsSaved(
                saved, await verification.IsNeededAsync(saved) ? await verification.SendEmailAsync(saved) : null);
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            // The settings were saved anyway. The user can send the verification email from the page later.
            return new SettingsSaved(saved);
        }
    }

    private async Task<Result<SubscriptionView>> PutAsync(string id, SettingsChange change, bool? discard = null, bool onlyNew = false) =>
        (await settings.PutAsync(id, change, discard, onlyNew, default)).Map(stored => stored.View);

    private Task<Result<T>> ChangeOwnAsync<T>(string action, SubscriptionView view, Func<Task<Result<T>>> change)
        where T : class =>
        session.ChangeAsync(action, view, () => IfActiveAsync(view, change));

    /// <summary>
    /// Runs a change unless the subscription is cancelled, in which case the change would start a new generation.
    /// </summary>
    private Task<Result<T>> IfActiveAsync<T>(SubscriptionView view, Func<Task<Result<T>>> change)
        where T : class =>
        IfSameGenerationAsync(
            view,
            now =>
                now.Phase == Phase.Cancelled
                    ? Task.FromResult<Result<T>>(
                        new CommandRejected(CommandError.Conflict, null, "The subscription is cancelled."))
                    : change(),
            default);

    /// <summary>Runs <paramref name="work"/> if the subscription's generation is unchanged and the session may view it.</summary>
    private async Task<Result<T>> IfSameGenerationAsync<T>(
        SubscriptionView view, Func<SubscriptionView, Task<Result<T>>> work, CancellationToken cancellation)
        where T : class
    {
        try
        {
            var now = await client.AskAsync(new GetSubscription(view.Id), cancellation);
            return now.IsRejected ? now.Rejection
                : now.Value.Generation != view.Generation || !await session.CanViewAsync(now.Value) ? AccessDenied
                : await work(now.Value);
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            return new CommandRejected(CommandError.Unavailable, null, "The database is unavailable. Try again.");
        }
    }
}

/// <summary>Saved settings.</summary>
/// <param name="View">The subscription after the change.</param>
/// <param name="Verification">The outcome of the email to a new contact address; null if no email was due.</param>
internal sealed record SettingsSaved(SubscriptionView View, Result<VerificationEmailSent>? Verification = null);

/// <summary>The data that the subscription page polls for. Events are loaded separately.</summary>
/// <param name="View">Settings, phase, counts and retry state.</param>
/// <param name="Attempts">The latest attempts, newest first.</param>
internal sealed record SubscriptionPageData(SubscriptionView View, IReadOnlyList<AttemptRecord> Attempts);
