using System.Security.Claims;
using Webhook.Domain.Commands;
using Webhook.Persistence;

namespace Webhook.Cluster.Security;

/// <summary>Checks on every request that sessions are still valid.</summary>
internal sealed class SessionValidator(
    ApiKeyRing keys, SignInOptions signIn, SignOuts signOuts, LinkRevocations revocations,
    Func<string, CancellationToken, Task<Result<SubscriptionView>>> readSubscription, TimeProvider clock)
{
    private enum Access
    {
        Valid,
        Ended,
        Unknown,
    }

    /// <summary>
    /// Returns <paramref name="user"/> without the sessions that have ended, updated to the current configuration of their keys.
    /// A portal session that cannot be checked stays, but is <see cref="CustomerSession.IsUnchecked"/>. An identity without a
    /// session (on a node without API keys) is kept as is.
    /// </summary>
    public async Task<ClaimsPrincipal> RevalidateAsync(ClaimsPrincipal user) =>
        new((await Task.WhenAll(user.Identities.Select(RevalidateAsync))).OfType<ClaimsIdentity>());

    private async Task<ClaimsIdentity?> RevalidateAsync(ClaimsIdentity session)
    {
        if (Session.GetId(session) is not { } id)
        {
            return session;
        }

        if (Session.GetExpiry(session) <= clock.GetUtcNow())
        {
            return null;
        }

        if (CustomerSession.GetLink(session) is not { } link)
        {
            return await signOuts.ContainsStaffAsync(session) ? null : Session.Renew(session, keys, signIn);
        }

        var access = await TryCheckAsync(id, link);
        return access == Access.Ended ? null : CustomerSession.Mark(session, isUnchecked: access == Access.Unknown);
    }

    private async Task<Access> TryCheckAsync(string id, CustomerLink link)
    {
        using var timeout = new CancellationTokenSource(Session.CheckTimeout);
        try
        {
            // A driver may take longer to cancel a query.
            return await CheckAsync(id, link, timeout.Token).WaitAsync(timeout.Token);
        }
        catch (Exception e) when (e is OperationCanceledException || Database.IsFault(e))
        {
            return Access.Unknown;
        }
    }

    private async Task<Access> CheckAsync(string id, CustomerLink link, CancellationToken cancellation)
    {
        if (await signOuts.ContainsCustomerAsync(id, cancellation)
            || await revocations.ReadAsync(link.SubscriptionId, cancellation) != link.Revocations)
        {
            return Access.Ended;
        }

        if (link.Contact is null)
        {
            return Access.Valid;
        }

        return await readSubscription(link.SubscriptionId, cancellation) switch
        {
            { Value: { } view } => link.MatchesContact(view) ? Access.Valid : Access.Ended,
            { Rejection.Reason: CommandError.NotFound } => Access.Ended,
            _ => Access.Unknown,
        };
    }
}
