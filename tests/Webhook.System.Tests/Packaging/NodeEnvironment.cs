using Microsoft.Extensions.Configuration;
using Webhook.Cluster.Hosting.Options;

namespace Webhook.Tests.Packaging;

internal static class NodeEnvironment
{
    /// <summary>The options of a node with these environment variables. Fails on any setting that a node would refuse.</summary>
    public static WebhookOptions OptionsOf(IReadOnlyDictionary<string, string> environment)
    {
        var options = CommandOptionsOf(environment);
        ServingRules.Require(options);
        return options;
    }

    /// <summary>The options of a <c>database</c> command, which needs no certificates or keys.</summary>
    public static WebhookOptions CommandOptionsOf(IReadOnlyDictionary<string, string> environment)
    {
        // As in the environment provider, two underscores separate the levels.
        var settings = environment.Select(e => KeyValuePair.Create(e.Key.Replace("__", ":", StringComparison.Ordinal), (string?)e.Value));
        var (options, faults, _) = OptionsReader.Read(new ConfigurationBuilder().AddInMemoryCollection(settings).Build());
        Assert.Empty(faults);
        return options!;
    }
}
