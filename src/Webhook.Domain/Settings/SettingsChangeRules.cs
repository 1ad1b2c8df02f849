using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>Rules for creating a subscription and changing its settings.</summary>
internal static class SettingsChangeRules
{
    private static readonly SubscriptionSettings Blank = new("", null, 1, null, null, null);

    public static Decision Decide(DeliveryPolicy policy, SubscriptionState state, PutSubscription command, DateTimeOffset now)
    {
        var decision = DecideSettings(policy, state, command, now);
        // Reactivating ends a pause, so the pause comes last. A decision's records are written atomically.
        return command.Change.Pause && decision.Reply is CommandReply.View && state is not { IsActive: true, IsPaused: true }
            ? decision with { Events = [.. decision.Events, new SubscriptionPaused(now)] }
            : decision;
    }

    private static Decision DecideSettings(
        DeliveryPolicy policy, SubscriptionState state, PutSubscription command, DateTimeOffset now)
    {
        // Any journal record proves that the id has existed, even if a failover lost the creation record.
        if (command is AcceptInvitation && state.LastRecord > 0)
        {
            return Decision.Rejected(CommandError.Exists, null, "An invitation cannot be used for an id that has ever existed.");
        }

        if (command.Generation is { } generation && CheckGeneration(state, generation) is { } outdated)
        {
            return outdated;
        }

        if (command.ByCustomer && state.IsActive
            && HostChangeRules.Check(View(policy, state, command, now), command.Change) is { } hostChange)
        {
            return new Decision([], new CommandReply.Direct(hostChange));
        }

        // compat: 0.7
        // An older node forwards a request with a reserved id.
        if ((SettingsRules.CheckId(command.SubscriptionId)
            ?? SettingsRules.Check(command.Change, policy.AllowHttp, isNew: !state.IsActive)) is { } error)
        {
            return new Decision([], new CommandReply.Direct(error));
        }

        var old = state.IsActive ? state.Settings! : Blank;
        var settings = Merge(old, command.Change, now);
        if (settings.Headers?.Count > SettingsRules.MaxHeaders)
        {
            return Decision.Rejected(
                CommandError.Invalid, "headers",
                $"Too many custom headers: {settings.Headers.Count}, but the limit is {SettingsRules.MaxHeaders}. To remove a "
                + "header, set its value to null.");
        }

        if (command.Change.OAuth.Value?.FirstMissingField(old.OAuth) is { } missing)
        {
            return Decision.Rejected(
                CommandError.Invalid, $"oauth.{missing}",
                "An OAuth field is missing. OAuth requires token_url, client_id and client_secret. "
                    + "To remove OAuth, set oauth to null.");
        }

        if (!state.IsActive)
        {
            return Create(policy, state, command, settings, now);
        }

        if (command is CreateSubscription)
        {
            return Decision.Rejected(
                CommandError.Exists, "If-None-Match",
                "The subscription already exists and was not changed. Choose another id, or omit If-None-Match to update it.");
        }

        return new Decision(
            settings == old ? [] : [new SettingsChanged(settings, now, old.DiffersForEndpoint(settings))],
            new CommandReply.View(Stored: false));
    }

    private static Decision? CheckGeneration(SubscriptionState state, int generation)
    {
        if (state.Generation != generation)
        {
            return Decision.Rejected(
                CommandError.Conflict, null, "The subscription was cancelled and created again, so the change was not saved.");
        }

        return state.IsCancelled ? new Decision([], new CommandReply.Direct(CommandRejected.Cancelled)) : null;
    }

    private static SubscriptionView View(
        DeliveryPolicy policy, SubscriptionState state, PutSubscription command, DateTimeOffset now) =>
        SubscriptionViews.View(policy, state, command.SubscriptionId, node: "", attempts: 0, now);

    private static Decision Create(
        DeliveryPolicy policy, SubscriptionState state, PutSubscription command, SubscriptionSettings settings,
        DateTimeOffset now)
    {
        var isKept = state.IsCancelled && !state.HasExpired(policy.Retention, now);
        var isOtherUrl = settings.CallbackUrl != state.Settings?.CallbackUrl;
        if (isKept && isOtherUrl && state.Held.Count > 0 && command.Discard is null)
        {
            return Decision.Rejected(
                CommandError.Conflict, "discard",
                $"The cancelled subscription still has {state.Held.Queued.Count} queued and {state.Held.Parked.Count} parked "
                + "events that were meant for a different URL. Use discard=false to deliver them to the new URL, or discard=true "
                + "to delete them.");
        }

        // A different URL may have a different owner, who must not get the old events unless the request says so.
        SubscriptionEvent created =
            isKept && !(command.Discard ?? isOtherUrl)
                ? new SubscriptionRecreated(settings, now)
                : new SubscriptionCreated(state.Generation + 1, settings, now)
                {
                    ForOperators = command.SubscriptionId == Ids.Operations ? true : null,
                };
        var discarded = created is SubscriptionCreated ? DiscardedEvents.DescribeAll(state.Held) : null;
        var cancelled = state.Settings is null ? null : View(policy, state, command, now);
        var warning = DroppedSettings.WarningFor(cancelled, command.Change);
        return new Decision([created], new CommandReply.View(Stored: true, discarded, warning));
    }

    private static SubscriptionSettings Merge(SubscriptionSettings old, SettingsChange change, DateTimeOffset now)
    {
        var secret = NotBlank(change.SigningSecret.Or(old.SigningSecret));
        var settings = old with
        {
            CallbackUrl = change.CallbackUrl.Or(old.CallbackUrl)!,
            Authorization = change.OAuth.Value is null ? NotBlank(change.Authorization.Or(old.Authorization)) : null,
            MaxInFlight = change.MaxInFlight.Or(old.MaxInFlight) ?? 1,
            SigningSecret = secret,
            Headers = HeadersAfter(old.Headers, change),
            OAuth = NotBlank(change.Authorization.Value) is null ? OAuthAfter(old.OAuth, change.OAuth) : null,
            Tls = TlsSettingsRules.After(old.Tls, change),
        };
        foreach (var text in SettingsTable.Texts.Where(text => text.IsGivenIn(change)))
        {
            settings = text.Store(settings, NotBlank(text.Given(change).Value));
        }

        var replaced = secret is null ? null : change.PreviousSecret ?? old.SigningSecret;
        return secret == old.SigningSecret
            ? settings
            : settings with
            {
                PreviousSecret = replaced,
                PreviousSecretUntil = replaced is null ? null : now + DeliveryPolicy.SecretOverlap,
            };
    }

    private static HeaderCollection? HeadersAfter(HeaderCollection? old, SettingsChange change) => change.Headers switch
    {
        { IsGiven: false } => old,
        { Value: { } given } => (old ?? HeaderCollection.None).After(given),
        _ => null,
    };

    private static OAuthClient? OAuthAfter(OAuthClient? old, Optional<OAuthChange> change) =>
        change.IsGiven ? change.Value?.After(old) : old;

    private static string? NotBlank(string? text) => string.IsNullOrWhiteSpace(text) ? null : text;

    private static Secret? NotBlank(Secret? value) => string.IsNullOrWhiteSpace(value?.Value) ? null : value;
}
