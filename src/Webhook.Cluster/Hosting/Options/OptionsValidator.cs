using Webhook.Cluster.Api;
using Webhook.Cluster.Dashboard.Branding;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Security;
using Webhook.Cluster.Security.Encryption;
using Webhook.Delivery;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting.Options;

/// <summary>The rules for values that could be read.</summary>
internal static class OptionsValidator
{
    /// <summary>Every fault of <paramref name="options"/>, each with its full key.</summary>
    public static IEnumerable<string> FaultsOf(WebhookOptions options) =>
        Folder(options.SettingsPath)
            .Concat(Http(options))
            .Concat(Addresses.FaultsOf(options.Remoting))
            .Concat(CertificateRules.FaultsOf(options.Remoting.Tls))
            .Concat(Addresses.FaultsOf(options.Cluster, options.Remoting.Tls.IsOn))
            .Concat(CertificateRules.FaultsOf(options.Secrets))
            .Concat(Persistence(options.Persistence))
            .Concat(OneFileForOneMachine(options))
            .Concat(Delivery(options.Delivery))
            .Concat(Brand.FaultsOf(options.Dashboard))
            .Concat(MailRules.FaultsOf(options.Mail, options.Http.PublicUrl))
            .Concat(SignInRules.FaultsOf(options.SignIn, options.ApiKeys))
            .Concat(ApiKeyRules.FaultsOf(options.ApiKeys));

    private static IEnumerable<string> Folder(string? path)
    {
        if (!string.IsNullOrEmpty(path) && !Directory.Exists(path))
        {
            yield return "Webhook:SettingsPath is no folder that this user can read; write the path of one, with a file for each "
                + "setting.";
        }
    }

    private static IEnumerable<string> Http(WebhookOptions options)
    {
        const string Key = "Webhook:Http:Url";
        if (HttpOptions.Parse(options.Http.Url) is not { } url)
        {
            yield return $"{Key} is not a URL to listen on; write scheme, host and port only, such as http://127.0.0.1:8080.";
        }
        else if (options.ApiKeys.Length == 0 && !LoopbackHost.Is(url.Host))
        {
            yield return $"{Key} lets other machines in, but no key is configured; add one under Webhook:ApiKeys, or listen on "
                + "127.0.0.1.";
        }

        if (options.Http.PublicUrl is { Length: > 0 } publicUrl && HttpOptions.ParseWithPath(publicUrl) is null)
        {
            yield return "Webhook:Http:PublicUrl is not a URL that a customer can open; write it as "
                + "https://webhooks.example.com, with a path where your reverse proxy serves the node below one.";
        }

        foreach (var fault in Networks("Webhook:Http:TrustedProxies", options.Http.TrustedProxies))
        {
            yield return fault;
        }
    }

    private static IEnumerable<string> Persistence(PersistenceOptions options)
    {
        if (!DatabaseProvider.All.Contains(options.Provider, StringComparer.Ordinal))
        {
            var isSqlServer = options.Provider.StartsWith("SqlServer", StringComparison.OrdinalIgnoreCase);
            yield return $"Webhook:Persistence:Provider is {(isSqlServer ? "SQL Server, on which no node runs" : "not known")}; "
                + $"write one of {string.Join(", ", DatabaseProvider.All)}.";
        }
        else if (ConnectionText.FaultOf(options) is { } fault)
        {
            yield return $"Webhook:Persistence:ConnectionString {fault}";
        }

        if (options.Retention < TimeSpan.FromHours(1) || options.Retention > TimeSpan.FromDays(3650))
        {
            yield return "Webhook:Persistence:Retention is out of range; write a time span from 01:00:00 to 3650.00:00:00.";
        }

        if (options.Statement < TimeSpan.FromDays(1) || options.Statement > TimeSpan.FromDays(3650))
        {
            yield return "Webhook:Persistence:Statement is out of range; write a time span from 1.00:00:00 to 3650.00:00:00.";
        }

        if (options.Audit < TimeSpan.FromDays(1) || options.Audit > TimeSpan.FromDays(3650))
        {
            yield return "Webhook:Persistence:Audit is out of range; write a time span from 1.00:00:00 to 3650.00:00:00.";
        }
    }

    /// <summary>
    /// Each node would have a file of its own, and know nothing of what the others accepted. On one machine they may share one,
    /// for a trial.
    /// </summary>
    private static IEnumerable<string> OneFileForOneMachine(WebhookOptions options)
    {
        var elsewhere = Array.FindIndex(options.Cluster.SeedNodes, seed => Addresses.IsOfAnotherMachine(seed, options.Remoting));
        if (options.Persistence.Provider == DatabaseProvider.Sqlite && elsewhere >= 0)
        {
            yield return $"Webhook:Persistence:Provider is {DatabaseProvider.Sqlite}, a file of this machine, but "
                + $"Webhook:Cluster:SeedNodes:{elsewhere} is on another one; "
                + $"all nodes need the same database: write {DatabaseProvider.PostgreSql} and its connection string.";
        }
    }

    private static IEnumerable<string> Delivery(DeliveryOptions options)
    {
        if (options.Interval <= TimeSpan.Zero || options.Interval > TimeSpan.FromDays(1))
        {
            yield return "Webhook:Delivery:Interval is out of range; write a time span above 00:00:00 and up to 1.00:00:00.";
        }

        if (options.Timeout < TimeSpan.FromMilliseconds(100) || options.Timeout > TimeSpan.FromMinutes(5))
        {
            yield return "Webhook:Delivery:Timeout is out of range; write a time span from 00:00:00.1 to 00:05:00.";
        }

        (string Name, int Value, int Least, int Most)[] numbers =
        [
            (nameof(options.Retries), options.Retries, 0, 20),
            (nameof(options.MaxInFlightPerNode), options.MaxInFlightPerNode ?? 1, 1, 100_000),
            (nameof(options.MaxInFlightPerHost), options.MaxInFlightPerHost ?? 1, 1, 100_000),
            (nameof(options.OutboxLimit), options.OutboxLimit, 1, 10_000),
        ];
        foreach (var (name, _, least, most) in numbers.Where(n => n.Value < n.Least || n.Value > n.Most))
        {
            yield return $"Webhook:Delivery:{name} is out of range; write a whole number from {least} to {most}.";
        }

        if (options.Proxy is { Length: > 0 } proxy && ForwardProxy.Parse(proxy) is null)
        {
            yield return "Webhook:Delivery:Proxy is not the address of an HTTP proxy; write scheme, host and port only, such as "
                + "http://proxy.example.com:3128.";
        }
        else if (options.ProxyLooksUpNames && string.IsNullOrEmpty(options.Proxy))
        {
            yield return "Webhook:Delivery:ProxyLooksUpNames needs a proxy; name it as Webhook:Delivery:Proxy.";
        }

        foreach (var fault in Networks("Webhook:Delivery:AllowedNetworks", options.AllowedNetworks)
            .Concat(Networks("Webhook:Delivery:SourceAddresses", options.SourceAddresses)))
        {
            yield return fault;
        }
    }

    private static IEnumerable<string> Networks(string key, string[] networks) =>
        networks.Index().Where(n => !Addresses.IsNetwork(n.Item))
            .Select(n =>
                $"{key}:{n.Index} is neither a network nor an address; write address/length with all parts of "
                    + "the address, such as 10.1.0.0/16, or a single address.");
}
