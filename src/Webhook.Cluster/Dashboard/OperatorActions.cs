using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Components.Authorization;
using Webhook.Cluster.Security;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard;

/// <summary>
/// Runs the changes that pages request: rechecks authorization, and records each change in the log and the audit log.
/// </summary>
internal sealed class OperatorActions(
    AuthenticationStateProvider session, IAuthorizationService authorizer, ILoggerFactory logs, AuditWriter audit)
{
    private const string Done = "done";

    /// <summary>The result logged when a change throws. The change may have been applied in full or in part.</summary>
    private const string Stopped = "stopped";

    /// <summary>Runs a change that requires the operator role.</summary>
    /// <param name="action">The action's name in the logs, such as <c>pause</c>.</param>
    /// <param name="target">A subscription id or a member address.</param>
    /// <param name="change">Performs the change and returns its reply.</param>
    /// <param name="detail">Additional text for the audit log entry.</param>
    /// <returns>The change's reply, or a <see cref="CommandRejected"/> if the session has expired or lacks the role.</returns>
    public Task<Result<T>> ChangeAsync<T>(
        string action, string target, Func<Task<Result<T>>> change, string? detail = null)
        where T : class =>
        ChangeAsync(action, target, null, Policies.Operate, change, detail);

    /// <summary>Runs a change that both operators and the subscription's customer may make.</summary>
    public Task<Result<T>> ChangeAsync<T>(
        string action, SubscriptionView view, Func<Task<Result<T>>> change, string? detail = null)
        where T : class =>
        ChangeAsync(action, view.Id, view, Policies.ChangeOwn, change, detail);

    /// <summary>Whether the user may view the subscription: staff, or the customer of its current generation.</summary>
    public Task<bool> CanViewAsync(SubscriptionView view) => IsAuthorizedAsync(view, Policies.ViewOwn);

    /// <summary>Whether the user may change the subscription: operators, or the customer of its current generation.</summary>
    public Task<bool> CanChangeAsync(SubscriptionView view) => IsAuthorizedAsync(view, Policies.ChangeOwn);

    /// <summary>Whether the session has the operator role.</summary>
    public Task<bool> IsOperatorAsync() => IsAuthorizedAsync(null, Policies.Operate);

    /// <summary>The name of the API key or SSO user; empty if authentication is off.</summary>
    public async Task<string> NameAsync() => (await session.GetAuthenticationStateAsync()).User.Identity?.Name ?? "";

    private async Task<bool> IsAuthorizedAsync(SubscriptionView? view, string policy) =>
        (await authorizer.AuthorizeAsync((await session.GetAuthenticationStateAsync()).User, view, policy)).Succeeded;

    private async Task<Result<T>> ChangeAsync<T>(
        string action, string target, object? resource, string policy, Func<Task<Result<T>>> change, string? detail)
        where T : class
    {
        var user = (await session.GetAuthenticationStateAsync()).User;
        var allowed = (await authorizer.AuthorizeAsync(user, resource, policy)).Succeeded;
        var result = Stopped;
        try
        {
            var reply = allowed
                ? await change()
                : new CommandRejected(CommandError.Conflict, null, "Your session has expired or lacks permission. Sign in "
                    + "again.");
            result = reply.Rejection?.Reason.ToString() ?? Done;
            detail ??= AuditLog.GetDetail(reply.Value);
            return reply;
        }
        finally
        {
            // The target may be unvalidated user input, so line breaks are removed before logging.
            var (key, isCustomer) = (CustomerSession.GetKeyName(user, target) ?? "", CustomerSession.IsCustomer(user, target));
            logs.CreateLogger(AuditLog.Category)
                .LogInformation(
                    "{Key} ran {Change} on {Target} in the dashboard{By}: {Result}", key, action, target.ReplaceLineEndings(" "),
                    isCustomer ? " (customer portal)" : "", result);
            if (result is Done or Stopped or nameof(CommandError.Unavailable))
            {
                audit.Add(
                    isCustomer ? AuditEntry.PortalLink : key, action, target,
                    isCustomer ? string.Join(", ", new[] { detail, $"link issued by {key}" }.OfType<string>()) : detail,
                    isConfirmed: result == Done);
            }
        }
    }
}
