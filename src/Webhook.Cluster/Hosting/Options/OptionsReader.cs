using Webhook.Cluster.Api;
using Webhook.Cluster.Security;

namespace Webhook.Cluster.Hosting.Options;

/// <summary>Reads and checks the whole configuration before anything starts.</summary>
public static class OptionsReader
{
    /// <summary>The web server's own setting, which takes precedence over ours.</summary>
    private const string KestrelEndpoints = "Kestrel:Endpoints";

    /// <summary>Where the web server looks for the certificate of an https address.</summary>
    private const string KestrelCertificate = "Kestrel:Certificates:Default";

    /// <summary>
    /// The options in <paramref name="configuration"/>, or null with every fault as one sentence that names the key, what is
    /// wrong and what to write instead. No sentence holds a key or a connection string.
    /// </summary>
    public static OptionsReading Read(IConfiguration configuration)
    {
        var faults = new List<string>();
        var notes = new List<string>();
        var options = new WebhookOptions();
        new SectionReader(faults, notes).Fill(options, configuration.GetSection(WebhookOptions.Section));
        // A value that could not be read is not also missing.
        var named = faults.Select(KeyOf).ToHashSet(StringComparer.OrdinalIgnoreCase);
        faults.AddRange(OptionsValidator.FaultsOf(options).Where(f => !named.Contains(KeyOf(f))));
        if (configuration.GetSection(KestrelEndpoints).GetChildren().Any())
        {
            faults.Add(
                $"{KestrelEndpoints} cannot be used: it would open ports that Webhook:ApiKeys does not guard; write the one "
                    + "address to listen on as Webhook:Http:Url.");
        }

        if (HttpOptions.Parse(options.Http.Url) is { Scheme: "https" }
            && !configuration.GetSection(KestrelCertificate).GetChildren().Any())
        {
            faults.Add(
                $"Webhook:Http:Url is https, but there is no certificate; name one as {KestrelCertificate}:Path with its "
                    + "Password, or let a reverse proxy speak https and write http here.");
        }

        notes.AddRange(
            options.ApiKeys.Index().Where(k => k.Item.Key is ['"', .., '"'] or ['\'', .., '\''])
                .Select(k =>
                    $"{WebhookOptions.Section}:ApiKeys:{k.Index}:Key stands in quotes, which are part of the key; remove them "
                        + "unless callers send them too."));
        notes.AddRange(ApiKeyRules.WarningsFor(options.ApiKeys));
        if (options.Delivery.ProxyLooksUpNames)
        {
            notes.Add(
                "Webhook:Delivery:ProxyLooksUpNames is on, so only the proxy's own rules keep callback URLs from leading into "
                    + "your network.");
        }

        if (faults.Count == 0 && ConnectionText.RemedyOf(options.Persistence) is { } remedy)
        {
            notes.Add(
                "Webhook:Persistence:ConnectionString leads to another machine, and nothing checks that it is the right one; add "
                    + $"{remedy}.");
        }

        // What a value was read as explains why it is out of range.
        return faults.Count == 0
            ? new OptionsReading(options, [], notes)
            : new OptionsReading(
                null, [.. faults.Select(f => notes.Find(n => KeyOf(n) == KeyOf(f)) is { } note ? $"{f} {note}" : f)], []);
    }

    private static string KeyOf(string fault) => fault[..fault.IndexOf(' ', StringComparison.Ordinal)];
}

/// <summary>What the configuration says.</summary>
/// <param name="Options">The options; null where there are faults.</param>
/// <param name="Faults">A sentence for each fault.</param>
/// <param name="Notes">A sentence for each value that could also be read in another way.</param>
public sealed record OptionsReading(WebhookOptions? Options, IReadOnlyList<string> Faults, IReadOnlyList<string> Notes);
