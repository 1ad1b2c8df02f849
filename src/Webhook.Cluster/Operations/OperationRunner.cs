using System.Security.Claims;
using Microsoft.AspNetCore.Authorization;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Security;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Persistence;

namespace Webhook.Cluster.Operations;

/// <summary>Checks the permission for an operation, runs it, and writes its audit entry.</summary>
internal sealed class OperationRunner(
    SubscriptionClient client, IAuthorizationService authorizer, AuditWriter audit, DeliveryPolicy policy, ILoggerFactory logs)
{
    public static readonly CommandRejected NotAllowed = new(
        CommandError.Conflict, null, "Your session has ended or lacks permission. Sign in again.");

    public static readonly CommandRejected NotVisible = new(
        CommandError.NotFound, null, "Your link is not valid for this subscription. Request a new link.");

    public static readonly CommandRejected Cancelled = new(CommandError.Conflict, null, "The subscription is cancelled.");

    /// <summary>What staff get instead of <see cref="NotVisible"/>, since they need no link.</summary>
    private static readonly CommandRejected CreatedAgain = new(
        CommandError.NotFound, null, "The subscription was cancelled and created again. Reload the page.");

    private static readonly CommandRejected PortalUnavailable = new(
        CommandError.Unavailable, null, "The portal is temporarily unavailable. Try again in a moment.");

    private const string Done = "done";
    private const string Unchanged = "unchanged";

    /// <summary>The result logged when a change throws. The change may have been applied in full or in part.</summary>
    private const string Stopped = "stopped";

    private readonly ILogger _log = logs.CreateLogger(AuditLog.Category);

    public async Task<bool> IsAllowedAsync(Caller caller, Operation operation, OperationTarget target) =>
        await AuthorizeAsync(caller, operation, target) is null;

    /// <summary>Returns why the caller may not run <paramref name="operation"/>; null if the caller may.</summary>
    public async Task<CommandRejected?> AuthorizeAsync(Caller caller, Operation operation, OperationTarget target) =>
        await AuthorizeAsync(caller, await caller.GetUserAsync(), operation, target);

    /// <summary>
    /// Runs <paramref name="work"/> if the caller may. <paramref name="describe"/> completes the audit entry from the reply.
    /// </summary>
    public async Task<Result<T>> RunAsync<T>(
        Caller caller, Operation operation, OperationTarget target, Func<Task<Result<T>>> work,
        Func<T, Operation>? describe = null)
        where T : class
    {
        var user = await (operation.Name is null ? caller.GetUserAsync() : caller.CheckUserAsync());
        var refusal = await AuthorizeAsync(caller, user, operation, target);
        if (refusal == PortalUnavailable)
        {
            // The audit log would record this as a change that may have been made.
            return PortalUnavailable;
        }

        // compat: 0.22. An older owner could not read an application's commands, and no subscription has a customer yet.
        if (refusal is null && Policies.IsApplication(user) && policy.HasOlderMember())
        {
            return CustomerRules.UpgradeIncomplete;
        }

        var outcome = Stopped;
        try
        {
            var result = refusal is not null ? refusal
                : target.Shown is { } shown ? await RunOnShownAsync(operation, shown, work)
                : await work();
            operation = result.IsRejected || describe is null ? operation : describe(result.Value);
            outcome = result.Rejection?.Reason.ToString() ?? (operation.ChangedNothing ? Unchanged : Done);
            if (result.Rejection is { ErrorKind: not ErrorKind.Other } rejection && Policies.IsApplication(user))
            {
                // The application shows the error to a customer, who cannot act on the hint for operators.
                return rejection with { ErrorKind = ErrorKind.Other };
            }

            return refusal is null && result.Rejection == NotVisible && Policies.CanViewAll(user) ? CreatedAgain : result;
        }
        finally
        {
            Record(caller, user, operation, target.Id, outcome);
            if (operation.Name is not null)
            {
                caller.OnChange?.Invoke();
            }
        }
    }

    /// <summary>Audits what an operation on many subscriptions has done to one of them.</summary>
    public async Task RecordPartAsync(Caller caller, Operation operation, string id, bool isConfirmed) =>
        Record(caller, await caller.GetUserAsync(), operation, id, isConfirmed ? Done : Stopped);

    private async Task<CommandRejected?> AuthorizeAsync(
        Caller caller, ClaimsPrincipal user, Operation operation, OperationTarget target)
    {
        if ((operation.AllowsInvitation && caller.Invitation?.SubscriptionId == target.Id)
            || (await authorizer.AuthorizeAsync(user, target.Shown, operation.Policy)).Succeeded)
        {
            return null;
        }

        if (CustomerSession.IsUnchecked(CustomerSession.Find(user, target.Id)))
        {
            return PortalUnavailable;
        }

        return operation.Name is null ? NotVisible : NotAllowed;
    }

    /// <summary>
    /// A page may be out of date: the id may now belong to another customer, or the subscription may be cancelled, so that a
    /// change would start a new generation.
    /// </summary>
    private async Task<Result<T>> RunOnShownAsync<T>(Operation operation, SubscriptionView shown, Func<Task<Result<T>>> work)
        where T : class
    {
        try
        {
            if (await CheckShownAsync(operation, shown) is { } outdated)
            {
                return outdated;
            }

            var result = await work();
            // A read that overlaps a reactivation may have returned the next customer's data.
            var isRead = operation.Name is null;
            return isRead && await CheckShownAsync(operation, shown) is { } overtaken ? overtaken : result;
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            return new CommandRejected(CommandError.Unavailable, null, "The database is unavailable. Try again.");
        }
    }

    private async Task<CommandRejected?> CheckShownAsync(Operation operation, SubscriptionView shown)
    {
        var now = await client.AskAsync(new GetSubscription(shown.Id), CancellationToken.None);
        if (now.IsRejected)
        {
            return now.Rejection;
        }

        if (now.Value.Generation != shown.Generation)
        {
            return NotVisible;
        }

        var isRejected = now.Value.Phase == Phase.Cancelled && operation is { Name: not null, AllowsCancelled: false };
        return isRejected ? Cancelled : null;
    }

    /// <summary>Audits a change unless it certainly had no effect. <see cref="AuditLog"/> writes the API's log lines.</summary>
    private void Record(Caller caller, ClaimsPrincipal user, Operation operation, string id, string outcome)
    {
        if (operation.Name is not { } change)
        {
            return;
        }

        // Helpdesk staff who have also opened a portal link are accountable for what their own role allows.
        var isTroubleshooting = operation.Policy is Policies.Troubleshoot or Policies.TroubleshootOrApplication;
        var isCustomer = CustomerSession.IsCustomer(user, id) && !(isTroubleshooting && user.IsInRole(nameof(ApiRole.Helpdesk)));
        var key = (isCustomer ? CustomerSession.GetKeyName(user, id) : user.Identity?.Name) ?? "";
        var options = isCustomer ? CustomerSession.GetOptions(user, id) : null;
        var actor = (caller.Invitation is { } used ? used.Options : options)?.Actor;
        var forActor = actor is null ? "" : $" for {actor}";
        if (caller.Via == Via.Dashboard)
        {
            // The target may be unvalidated user input, so line breaks are removed before logging.
            _log.LogInformation(
                "{Key} ran {Change} on {Target} in the dashboard{By}: {Result}", key, change,
                (id.Length > 0 ? id : operation.Detail)?.ReplaceLineEndings(" "),
                isCustomer ? $" (customer portal{forActor})" : "", outcome);
        }

        if (outcome is not (Done or Stopped or nameof(CommandError.Unavailable)))
        {
            return;
        }

        var result = outcome == Done ? AuditEntry.Done : AuditEntry.Unknown;
        var source = isCustomer && caller.Via == Via.Dashboard ? $"link issued by {key}" : null;
        if (caller.Invitation is { } invitation)
        {
            (isCustomer, source) = (true, $"invitation issued by {invitation.IssuedBy}");
            _log.LogInformation(
                "Invited customer ran {Change} on {Target} ({Detail}): {Result}", change, id, source + forActor, result);
        }

        var by = isCustomer ? $"the customer ({source ?? key}{forActor})" : key;
        var host = Uri.TryCreate(operation.CallbackUrl, UriKind.Absolute, out var url) ? HostName.ToAscii(url) : null;
        if (host is not null && outcome == Done)
        {
            _log.LogInformation("Callback URL of {Subscription} was set to the host {Host} by {By}", id, host, by);
        }

        if (operation.Settings.Count > 0)
        {
            // After a failure, the id may not have been validated.
            _log.LogInformation(
                "Settings of {Subscription} ({Settings}) were saved by {By}: {Result}", id.ReplaceLineEndings(" "),
                string.Join(", ", operation.Settings), by, result);
        }

        string?[] details = [operation.Detail, host is null ? null : $"host: {host}", source];
        // The actor stays out of the detail, which can be truncated, and from which a recovery reads the names of settings.
        var link = actor is null ? AuditEntry.PortalLink : $"{AuditEntry.PortalLink} ({actor})";
        audit.Add(
            isCustomer ? link : key, change, id, string.Join(", ", details.OfType<string>()),
            isConfirmed: outcome == Done, operation.ListDiscarded?.Invoke());
    }
}
