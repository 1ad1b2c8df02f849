using Webhook.Cli;
using Webhook.Cluster.Api;
using Webhook.Messages;

namespace Webhook.Cluster.Hosting.Options;

/// <summary>
/// Refuses valid settings with which a node would expose data. The <c>database</c> commands skip these rules, because they serve
/// nobody, and often run without the node's certificates or keys.
/// </summary>
internal static class ServingRules
{
    /// <exception cref="InvalidSettingsException">A node must not serve with these settings.</exception>
    public static void Require(WebhookOptions options)
    {
        if (Validate(options).ToList() is { Count: > 0 } errors)
        {
            throw new InvalidSettingsException(errors);
        }
    }

    private static IEnumerable<string> Validate(WebhookOptions options)
    {
        if (options.Remoting is { Tls.IsOn: false, AllowPlaintext: false } && !LoopbackHost.Is(options.Remoting.HostName))
        {
            yield return $"Webhook:Remoting:Tls is not configured, but remoting listens on {options.Remoting.HostName}, where "
                + "anyone could read and send events without an API key. Enable TLS; see \"Remoting\" in docs/security.md. To "
                + "run without TLS, as in a rolling upgrade of a cluster that has none, set Webhook:Remoting:AllowPlaintext to "
                + "true.";
        }

        if (options.Secrets is { IsProtected: false, AllowUnencryptedKeys: false }
            && ConnectionStrings.IsRemote(options.Persistence))
        {
            yield return "Webhook:Secrets:CertificatePath is missing, so anyone who can read the remote database or its backups "
                + "could decrypt customers' secrets. Add a certificate; see \"Secrets\" in docs/security.md. To run without it, "
                + "as in a rolling upgrade of a cluster that has none, set Webhook:Secrets:AllowUnencryptedKeys to true.";
        }

        if (options.SignIn is { IsOn: true, HasRoles: false })
        {
            yield return "Webhook:SignIn:OperatorRole, HelpdeskRole and SupportRole are all missing, so nobody could sign in "
                + "with single sign-on. Set at least one of them to the role or group that should get that access.";
        }

        if (options.ApiKeys.Length == 0
            && HttpOptions.ParseWithPath(options.Http.PublicUrl ?? "") is { } url
            && !LoopbackHost.Is(url.Host))
        {
            yield return "Webhook:Http:PublicUrl is not local, but no API key is configured, so everyone who opens that URL "
                + "would be an operator. Add a key to Webhook:ApiKeys, or remove PublicUrl.";
        }
    }
}
