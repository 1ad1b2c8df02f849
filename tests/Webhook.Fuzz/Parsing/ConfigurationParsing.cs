using System.Net;
using Microsoft.Extensions.Configuration;
using Webhook.Cluster.Hosting.Options;
using Webhook.Delivery;
using Webhook.Fuzz.Surfaces;

namespace Webhook.Fuzz.Parsing;

/// <summary>What an operator writes.</summary>
internal static class ConfigurationParsing
{
    public static void Network(string text)
    {
        Surface.Promise(!Addresses.IsNetwork(text) || Networks.Parse(text) is not null, "What the configuration takes for a network can be used.");
        if (Networks.Parse(text) is not { } network)
        {
            return;
        }

        Surface.Promise(Networks.Parse(network.ToString()) == network, "A network reads the same as it is written.");
        Surface.Promise(
            new EgressPolicy([text]).GetBlockReason(network.BaseAddress) is null
                || EmbeddedIPv4.From(network.BaseAddress).Addresses.Count > 0,
            "An allowed network's own address is let through unless it leads elsewhere.");
        _ = new EgressPolicy([text]).GetBlockReason(IPAddress.Loopback);
    }

    /// <summary>Lines of <c>Section:Key=value</c>.</summary>
    public static void Settings(string text)
    {
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (var line in text.Split('\n'))
        {
            var at = line.IndexOf('=', StringComparison.Ordinal);
            settings[$"{WebhookOptions.Section}:{(at < 0 ? line : line[..at])}"] = at < 0 ? "" : line[(at + 1)..];
        }

        var (options, faults, _) = OptionsReader.Read(new ConfigurationBuilder().AddInMemoryCollection(settings).Build());
        Surface.Promise(options is null == faults.Count > 0, "The configuration is right, or its faults are named.");
    }
}
