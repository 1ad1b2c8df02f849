using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Components.Authorization;
using Webhook.Cluster.Security;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard;

/// <summary>
/// Makes the changes of the pages: checks the session's rights again, and writes each change to the log and the audit log.
/// </summary>
internal sealed class OperatorActions(
    AuthenticationStateProvider session, IAuthorizationService rights, ILoggerFactory logs, AuditWriter audit)
{
    private const string Done = "done";

    /// <summary>Something was thrown: the change, or a part of it, may have been made.</summary>
    private const string Stopped = "stopped";

    /// <summary>Makes a change.</summary>
    /// <param name="what">The change in words, for the log: <c>pause</c>.</param>
    /// <param name="target">What it is made to: a subscription's id, a member's address.</param>
    /// <param name="change">Makes it; gives what the API would answer.</param>
    /// <param name="detail">What else the audit log says of it.</param>
    /// <returns>The answer; a <see cref="CommandRejected"/> when it was refused, also for want of the role or because the session
    /// ended.</returns>
    public Task<object> ChangeAsync(string what, string target, Func<Task<object>> change, string? detail = null) =>
        ChangeAsync(what, target, null, Policies.Operating, change, detail);

    /// <summary>Makes a change to <paramref name="own"/> that its customer may make, too.</summary>
    public Task<object> ChangeAsync(string what, SubscriptionView own, Func<Task<object>> change, string? detail = null) =>
        ChangeAsync(what, own.Id, own, Policies.ChangingOwn, change, detail);

    /// <summary>
    /// Whether <paramref name="own"/> may be shown: to the platform's own people, and to the customer of this generation.
    /// </summary>
    public Task<bool> MaySeeAsync(SubscriptionView own) => MayAsync(own, Policies.Own);

    /// <summary>Whether it may be changed: by operators, and by the same customer.</summary>
    public Task<bool> MayChangeAsync(SubscriptionView own) => MayAsync(own, Policies.ChangingOwn);

    /// <summary>Whether the session has the operator role.</summary>
    public Task<bool> IsOperatorAsync() => MayAsync(null, Policies.Operating);

    /// <summary>The name of the key or person; empty where a node asks for neither.</summary>
    public async Task<string> NameAsync() => (await session.GetAuthenticationStateAsync()).User.Identity?.Name ?? "";

    private async Task<bool> MayAsync(SubscriptionView? own, string policy) =>
        (await rights.AuthorizeAsync((await session.GetAuthenticationStateAsync()).User, own, policy)).Succeeded;

    private async Task<object> ChangeAsync(
        string what, string target, object? resource, string policy, Func<Task<object>> change, string? detail)
    {
        var user = (await session.GetAuthenticationStateAsync()).User;
        var allowed = (await rights.AuthorizeAsync(user, resource, policy)).Succeeded;
        var result = Stopped;
        try
        {
            var answer = allowed
                ? await change()
                : new CommandRejected(CommandFault.Conflict, null, "Your session may not do this; sign in again.");
            result = answer is CommandRejected rejected ? rejected.Reason.ToString() : Done;
            detail ??= AuditLog.DetailOf(answer);
            return answer;
        }
        finally
        {
            // Ids hold no line breaks, but what was typed in may.
            var (key, isCustomer) = (CustomerSession.KeyOf(user, target) ?? "", CustomerSession.IsCustomer(user, target));
            logs.CreateLogger(AuditLog.Category)
                .LogInformation(
                    "{Key} did {Change} {Target} in the dashboard{By}: {Result}", key, what, target.ReplaceLineEndings(" "),
                    isCustomer ? ", by its customer's link" : "", result);
            if (result is Done or Stopped or nameof(CommandFault.Unavailable))
            {
                audit.Add(
                    isCustomer ? AuditEntry.CustomersLink : key, what, target,
                    isCustomer ? string.Join(", ", new[] { detail, $"the link was made by {key}" }.OfType<string>()) : detail,
                    isSure: result == Done);
            }
        }
    }
}
