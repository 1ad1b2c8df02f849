using Webhook.Cluster.Api;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Security;
using Webhook.Messages;

namespace Webhook.Cluster.Hosting.Options;

/// <summary>Reads and validates the whole configuration before the node starts.</summary>
public static class OptionsReader
{
    /// <summary>The section in which other Akka.NET programs have their settings. A node does not read it.</summary>
    internal const string AkkaSection = "akka";

    /// <summary>Kestrel's own endpoint section, which would override <c>Webhook:Http:Url</c>.</summary>
    private const string KestrelEndpoints = "Kestrel:Endpoints";

    /// <summary>The section from which Kestrel reads its HTTPS certificate.</summary>
    private const string KestrelCertificate = "Kestrel:Certificates:Default";

    private static readonly string[] ListenVariables =
        ["ASPNETCORE_URLS", "ASPNETCORE_HTTP_PORTS", "ASPNETCORE_HTTPS_PORTS", "DOTNET_URLS"];

    /// <summary>
    /// Reads the options from <paramref name="configuration"/> and collects all errors. Each error starts with the setting's name
    /// and a space, then states the problem and the fix. Errors never include an API key or a connection string.
    /// </summary>
    /// <param name="configuration">The settings.</param>
    /// <param name="adjust">Overrides options before they are validated.</param>
    public static OptionsResult Read(IConfiguration configuration, Action<WebhookOptions>? adjust = null)
    {
        var errors = new List<string>();
        var warnings = new List<string>();
        var options = new WebhookOptions();
        new SectionReader(errors, warnings).Fill(options, configuration.GetSection(WebhookOptions.Section));
        adjust?.Invoke(options);
        AddressDetection.Apply(options, LocalAddress.FindAll, errors, warnings);

        // Don't also report an unparsable value as missing.
        var named = errors.Select(SettingName).ToHashSet(StringComparer.OrdinalIgnoreCase);
        errors.AddRange(OptionsValidator.Validate(options).Where(f => !named.Contains(SettingName(f))));
        if (configuration.GetSection(KestrelEndpoints).GetChildren().Any())
        {
            errors.Add(
                $"{KestrelEndpoints} is not supported, because it could open ports that bypass the Webhook:ApiKeys check. "
                    + "Set the listen address in Webhook:Http:Url.");
        }

        if (HttpOptions.Parse(options.Http.Url) is { Scheme: "https" }
            && !configuration.GetSection(KestrelCertificate).GetChildren().Any())
        {
            errors.Add(
                $"Webhook:Http:Url uses HTTPS, but no certificate is configured. Set {KestrelCertificate}:Path and Password, "
                    + "or use HTTP behind a reverse proxy that terminates TLS.");
        }

        warnings.AddRange(
            options.ApiKeys.Index().Where(k => k.Item.Key is ['"', .., '"'] or ['\'', .., '\''])
                .Select(k =>
                    $"{WebhookOptions.Section}:ApiKeys:{k.Index}:Key is enclosed in quotes, which are treated as part of the "
                        + "key. Remove them unless clients also send them."));
        warnings.AddRange(ApiKeyRules.WarningsFor(options.ApiKeys));
        if (configuration.GetSection(AkkaSection).GetChildren().Any())
        {
            warnings.Add(
                $"{AkkaSection} settings are ignored, because Akka.NET's configuration is built into the program. Remove them, "
                    + "and use Webhook:Remoting and Webhook:Cluster instead.");
        }

        warnings.AddRange(
            ListenVariables.Where(name => !string.IsNullOrEmpty(configuration[name]))
                .Select(name => $"{name} is set, but the node ignores it. Set the listen address in Webhook:Http:Url."));
        if (!options.Delivery.Enabled)
        {
            warnings.Add("Webhook:Delivery:Enabled is false, so this node sends nothing and deletes no expired data.");
        }

        // Keys ignore case, so this also finds https_proxy. The value may contain a password.
        if (!string.IsNullOrEmpty(configuration["HTTPS_PROXY"]) && string.IsNullOrEmpty(options.Delivery.Proxy))
        {
            warnings.Add(
                "HTTPS_PROXY or https_proxy is set, but deliveries ignore it and connect directly. To deliver through a proxy, "
                    + "set Webhook:Delivery:Proxy.");
        }

        if (options.Delivery.ProxyLooksUpNames)
        {
            warnings.Add(
                "Webhook:Delivery:ProxyLooksUpNames is enabled, so SSRF protection depends on the proxy. Make sure that the "
                    + "proxy blocks requests to your internal network.");
        }

        if (errors.Count == 0 && !options.Remoting.Tls.IsOn && !LoopbackHost.Is(options.Remoting.HostName))
        {
            warnings.Add(
                $"Webhook:Remoting:Tls is not configured, but remoting listens on {options.Remoting.HostName}. API keys don't "
                    + "protect the remoting port, so anyone who can reach it can read and send events. Enable TLS; see "
                    + "\"Remoting\" in docs/security.md.");
        }

        if (errors.Count == 0 && ConnectionStrings.MissingTlsOptions(options.Persistence) is { } tlsOptions)
        {
            warnings.Add(
                "Webhook:Persistence:ConnectionString points to a remote server but does not verify its certificate. Add "
                    + $"{tlsOptions}.");
        }

        // If a setting has both an error and a warning, combine them: the warning may explain why the value is out of range.
        return errors.Count == 0
            ? new OptionsResult(options, [], warnings)
            : new OptionsResult(null, [.. errors.Select(WithWarning)], []);

        string WithWarning(string error) =>
            warnings.Find(w => SettingName(w) == SettingName(error)) is { } warning ? $"{error} {warning}" : error;
    }

    private static string SettingName(string message) => message[..message.IndexOf(' ', StringComparison.Ordinal)];
}

/// <summary>The result of reading the configuration.</summary>
/// <param name="Options">The options; null if there are errors.</param>
/// <param name="Errors">One message for each invalid setting.</param>
/// <param name="Warnings">Warnings about ambiguous or risky settings.</param>
public sealed record OptionsResult(WebhookOptions? Options, IReadOnlyList<string> Errors, IReadOnlyList<string> Warnings);
