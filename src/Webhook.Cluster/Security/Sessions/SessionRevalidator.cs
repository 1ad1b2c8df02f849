using System.Diagnostics.CodeAnalysis;
using System.Security.Claims;
using Microsoft.AspNetCore.Components.Authorization;
using Microsoft.AspNetCore.Components.Server;

namespace Webhook.Cluster.Security;

/// <summary>
/// Revalidates the sessions of an open Blazor page, which makes no HTTP requests that would detect an ended session. A session
/// that cannot be checked stays in the authentication state, so that the page keeps its open forms, but operations refuse it.
/// </summary>
[SuppressMessage("Usage", "BL0013", Justification = "This is the provider itself, and it reads the current state each time.")]
internal sealed class SessionRevalidator(SessionValidator sessions, ILoggerFactory logs)
    : RevalidatingServerAuthenticationStateProvider(logs)
{
    private volatile Check? _latest;

    /// <summary>Raised on any thread when <see cref="IsPortalUnavailable"/> has changed.</summary>
    public event Action? AvailabilityChanged;

    public bool IsPortalUnavailable => _latest is { } latest && CustomerSession.IsPortalUnavailable(latest.User);

    protected override TimeSpan RevalidationInterval => TimeSpan.FromSeconds(2);

    /// <summary>Returns the result of the latest check, which is at most a few seconds old.</summary>
    public async Task<ClaimsPrincipal> GetUserAsync()
    {
        var state = await GetAuthenticationStateAsync();
        return _latest is { } latest && latest.State == state ? latest.User : state.User;
    }

    /// <summary>Checks the sessions now.</summary>
    public async Task<ClaimsPrincipal> CheckUserAsync() =>
        await sessions.RevalidateAsync((await GetAuthenticationStateAsync()).User);

    protected override async Task<bool> ValidateAuthenticationStateAsync(
        AuthenticationState authenticationState, CancellationToken cancellationToken)
    {
        var user = await sessions.RevalidateAsync(authenticationState.User);
        var liveIds = user.Identities.Select(Session.GetId).ToList();
        if (liveIds.Count == 0)
        {
            return false;
        }

        var wasUnavailable = IsPortalUnavailable;
        var remaining = authenticationState.User.Identities.Where(session => liveIds.Contains(Session.GetId(session))).ToList();
        var hasEnded = remaining.Count < authenticationState.User.Identities.Count();
        var state = hasEnded ? new AuthenticationState(new ClaimsPrincipal(remaining)) : authenticationState;
        _latest = new Check(state, user);
        if (hasEnded)
        {
            // The page continues with the remaining sessions.
            SetAuthenticationState(Task.FromResult(state));
        }

        if (IsPortalUnavailable != wasUnavailable)
        {
            AvailabilityChanged?.Invoke();
        }

        return true;
    }

    private sealed record Check(AuthenticationState State, ClaimsPrincipal User);
}
