using System.Collections.Concurrent;
using System.Security.Claims;
using Microsoft.AspNetCore.Components.Authorization;
using Microsoft.AspNetCore.Components.Server;
using Webhook.Persistence;

namespace Webhook.Cluster.Security;

/// <summary>
/// Checks on every request that sessions are still valid. Sign-outs are tracked per node: a cookie copied before the sign-out is
/// rejected by this node, but other nodes accept it until it expires or its API key is rotated.
/// </summary>
internal sealed class SessionValidator(
    ApiKeyRing keys, SignInOptions signIn, LinkRevocations revocations, TimeProvider clock)
{
    private readonly ConcurrentDictionary<string, DateTimeOffset> _signedOut = new(StringComparer.Ordinal);

    public void SignOut(ClaimsPrincipal user)
    {
        foreach (var expired in _signedOut.Where(s => s.Value <= clock.GetUtcNow()))
        {
            _signedOut.TryRemove(expired);
        }

        foreach (var session in user.Identities)
        {
            if (Session.GetId(session) is { } id)
            {
                _signedOut[id] = Session.GetExpiry(session);
            }
        }
    }

    /// <summary>
    /// Returns <paramref name="user"/> with only its valid sessions, updated to the current configuration of their keys. An
    /// identity without a session (on a node without API keys) is kept as is.
    /// </summary>
    public async Task<ClaimsPrincipal> RevalidateAsync(ClaimsPrincipal user)
    {
        var live = new List<ClaimsIdentity>();
        foreach (var session in user.Identities)
        {
            if (await RevalidateAsync(session) is { } valid)
            {
                live.Add(valid);
            }
        }

        return new ClaimsPrincipal(live);
    }

    private async Task<ClaimsIdentity?> RevalidateAsync(ClaimsIdentity session)
    {
        if (Session.GetId(session) is not { } id)
        {
            return session;
        }

        if (_signedOut.ContainsKey(id) || Session.GetExpiry(session) <= clock.GetUtcNow())
        {
            return null;
        }

        return CustomerSession.GetLink(session) is not { } link ? Session.Renew(session, keys, signIn)
            : await IsValidAsync(link) ? session
            : null;
    }

    private async Task<bool> IsValidAsync(CustomerLink link)
    {
        try
        {
            return await revocations.CountAsync(link.SubscriptionId, known: link.Revocations) == link.Revocations;
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            // Fail closed: the link may have been revoked.
            return false;
        }
    }
}

/// <summary>
/// Revalidates the sessions of an open Blazor page, which makes no HTTP requests that would detect an expired session.
/// </summary>
internal sealed class SessionRevalidator(SessionValidator sessions, ILoggerFactory logs)
    : RevalidatingServerAuthenticationStateProvider(logs)
{
    protected override TimeSpan RevalidationInterval => TimeSpan.FromSeconds(2);

    protected override async Task<bool> ValidateAuthenticationStateAsync(
        AuthenticationState authenticationState, CancellationToken cancellationToken)
    {
        var user = await sessions.RevalidateAsync(authenticationState.User);
        if (user.Identities.Any() && user.Identities.Count() < authenticationState.User.Identities.Count())
        {
            // Some sessions have ended; the page continues with the rest.
            SetAuthenticationState(Task.FromResult(new AuthenticationState(user)));
            return true;
        }

        return user.Identities.Any();
    }
}
