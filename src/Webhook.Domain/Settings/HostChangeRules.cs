using Webhook.Domain.Commands;

namespace Webhook.Domain;

/// <summary>Keeps stored credentials from being sent to another host, or without TLS, unless an operator says so.</summary>
internal static class HostChangeRules
{
    /// <summary>The <see cref="CommandRejected.Code"/> of this rule's rejections.</summary>
    public const string Code = "new-host";

    private const string OperatorAdvice =
        " If the new host should get them, set keep_credentials to true, or pass --keep-credentials.";

    /// <summary>Rejects a change that would use a stored credential on a new host; otherwise returns null.</summary>
    /// <param name="current">The subscription, which may be cancelled.</param>
    /// <param name="change">The change, before a stored private key is added to a new certificate.</param>
    /// <param name="offersToKeep">Whether the rejection names the option that only operators have.</param>
    public static CommandRejected? Check(SubscriptionView current, SettingsChange change, bool offersToKeep = false)
    {
        if (change.KeepCredentials)
        {
            return null;
        }

        var movesCallback = IsNewHost(current.CallbackUrl, change.CallbackUrl.Value);
        // The client certificate is also presented to a token server that is being added.
        var movesToken = IsNewHost(current.OAuth?.TokenUrl ?? current.CallbackUrl, change.OAuth.Value?.TokenUrl.Value);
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
        var names = string.Join(", ", kept.OfType<string>());
        if (names.Length == 0)
        {
            return null;
        }

        var detail = $"Stored credentials are not sent to a new host, or from https to http. Enter again or remove: {names}.";
        var field = movesCallback ? "callback_url" : "oauth.token_url";
        return new CommandRejected(CommandError.Invalid, field, offersToKeep ? detail + OperatorAdvice : detail) { Code = Code };
    }

    public static bool IsNewHost(string storedUrl, string? givenUrl)
    {
        if (Parse(givenUrl) is not { } given)
        {
            return false;
        }

        return Parse(storedUrl) is not { } stored || stored.Host != given.Host
            || (stored.Scheme == Uri.UriSchemeHttps && given.Scheme == Uri.UriSchemeHttp);
    }

    /// <summary>Returns null for an invalid URL, which settings validation rejects.</summary>
    private static Uri? Parse(string? url) =>
        url is not null && Uri.TryCreate(InvisibleCharacters.Trim(url), UriKind.Absolute, out var parsed)
            && parsed.Host.Length > 0
            ? parsed
            : null;
}
