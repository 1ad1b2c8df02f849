using Webhook.Domain.Commands;

namespace Webhook.Domain;

/// <summary>
/// Keeps a portal user from sending stored credentials to another host. The portal never shows them, but an endpoint under the
/// user's control would.
/// </summary>
internal static class HostChangeRules
{
    /// <summary>Rejects a change that would use a stored credential on a new host; otherwise returns null.</summary>
    public static CommandRejected? Check(SubscriptionView current, SettingsChange change)
    {
        var callbackHost = HostOf(change.CallbackUrl.Value);
        var movesCallback = callbackHost is not null && callbackHost != HostOf(current.CallbackUrl);
        // The client certificate is also presented to a token server that is being added.
        var movesToken = HostOf(change.OAuth.Value?.TokenUrl.Value) is { } tokenHost
            && tokenHost != HostOf(current.OAuth?.TokenUrl ?? current.CallbackUrl);
        if (!movesCallback && !movesToken)
        {
            return null;
        }

        // Setting either OAuth or the Authorization header removes the other.
        var keepsAuthorization = current.AuthorizationSet && !change.Authorization.IsGiven && change.OAuth.Value is null;
        var keepsClientSecret = current.OAuth is not null && string.IsNullOrWhiteSpace(change.Authorization.Value?.Value)
            && change.OAuth is { IsGiven: false } or { Value.ClientSecret.IsGiven: false };
        // A certificate is public, so only its key shows that the user has the credential.
        var keepsKey = current.ClientCertificate is not null && !change.ClientKey.IsGiven
            && change.ClientCertificate is { IsGiven: false } or { Value: not null };
        var keptHeaders = (current.HeadersSet ?? []).Where(name =>
            movesCallback && (!change.Headers.IsGiven || change.Headers.Value?.Contains(name) == false));
        string?[] kept =
        [
            movesCallback && keepsAuthorization ? "the Authorization header" : null,
            keepsClientSecret ? "the OAuth client secret" : null,
            .. keptHeaders.Select(name => $"the {name} header"),
            keepsKey ? "the client certificate with its private key" : null,
        ];
        return string.Join(", ", kept.OfType<string>()) is { Length: > 0 } names
            ? new CommandRejected(
                CommandError.Invalid, movesCallback ? "callback_url" : "oauth.token_url",
                $"Stored credentials are not sent to a new host. Enter again or remove: {names}.")
            : null;
    }

    /// <summary>Returns null for an invalid URL, which settings validation rejects.</summary>
    private static string? HostOf(string? url) =>
        url is not null && Uri.TryCreate(InvisibleCharacters.Trim(url), UriKind.Absolute, out var parsed)
            && parsed.Host.Length > 0
            ? parsed.Host
            : null;
}
