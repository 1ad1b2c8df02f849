using System.Security.Cryptography;
using System.Text;
using Webhook.Messages;

namespace Webhook.Cluster.Security;

/// <summary>
/// The <c>Webhook:SignIn</c> configuration section: single sign-on (OpenID Connect) for the dashboard. Without it, users sign in
/// with an API key.
/// </summary>
public sealed class SignInOptions
{
    /// <summary>The identity provider's URL; null disables single sign-on.</summary>
    public string? Authority { get; set; }

    /// <summary>The dashboard's client id at the identity provider.</summary>
    public string? ClientId { get; set; }

    /// <summary>The dashboard's client secret at the identity provider.</summary>
    public string? ClientSecret { get; set; }

    /// <summary>The space-separated scopes to request.</summary>
    public string Scope { get; set; } = "openid profile";

    /// <summary>The claim that contains the user's roles or groups. Dots separate the names of a nested claim.</summary>
    public string RoleClaim { get; set; } = "roles";

    /// <summary>The claim value that grants full access. No role has a default, which could match an existing group.</summary>
    public string? OperatorRole { get; set; }

    /// <summary>The claim value that grants the helpdesk role.</summary>
    public string? HelpdeskRole { get; set; }

    /// <summary>The claim value that grants read-only access to everything.</summary>
    public string? SupportRole { get; set; }

    /// <summary>Whether any claim value grants a role.</summary>
    internal bool HasRoles => !string.IsNullOrEmpty(OperatorRole + HelpdeskRole + SupportRole);

    /// <summary>Whether single sign-on is configured.</summary>
    internal bool IsOn => !string.IsNullOrEmpty(Authority);

    /// <summary>
    /// A hash of these settings, stored in sessions. Changing the provider, client id or role mapping ends existing sessions.
    /// </summary>
    internal string Fingerprint => Convert.ToHexStringLower(
        SHA256.HashData(Encoding.UTF8.GetBytes(
            string.Join('\n', Authority, ClientId, RoleClaim, OperatorRole, SupportRole)
                + (string.IsNullOrEmpty(HelpdeskRole) ? "" : $"\n{HelpdeskRole}"))));
}

/// <summary>Validates single sign-on settings. Messages never include a configured value.</summary>
internal static class SignInRules
{
    private const string Section = "Webhook:SignIn";

    public static IEnumerable<string> Validate(SignInOptions options, ApiKeyOptions[] keys)
    {
        if (!options.IsOn)
        {
            if (options is not { ClientId: null, ClientSecret: null })
            {
                yield return $"{Section}:Authority is missing. Set it to the identity provider's URL, or remove {Section}.";
            }

            yield break;
        }

        if (!Uri.TryCreate(options.Authority, UriKind.Absolute, out var authority)
            || !(authority.Scheme == Uri.UriSchemeHttps
                || (authority.Scheme == Uri.UriSchemeHttp && LoopbackHost.Is(authority.Host))))
        {
            yield return $"{Section}:Authority is not an HTTPS URL. Use the identity provider's issuer URL, such as "
                + "https://login.example.com/realms/main.";
        }

        if (string.IsNullOrEmpty(options.ClientId))
        {
            yield return $"{Section}:ClientId is missing. Set it to the dashboard's client id at the identity provider.";
        }

        if (keys.Length == 0)
        {
            yield return $"{Section}:Authority requires an API key, because without keys every local user is an operator. Add "
                + "a key to Webhook:ApiKeys.";
        }
    }
}
