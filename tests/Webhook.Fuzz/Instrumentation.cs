using SharpFuzz;

namespace Webhook.Fuzz;

/// <summary>Has the product's assemblies in a published folder tell AFL++ which branches an input took.</summary>
internal static class Instrumentation
{
    private static readonly string[] Assemblies =
        ["Webhook.Messages.dll", "Webhook.Domain.dll", "Webhook.Delivery.dll", "Webhook.Cli.dll", "Webhook.Cluster.dll"];

    /// <summary>What runs beside an input by itself: timers, gauges and the node's start would look like coverage of that input.</summary>
    private static readonly string[] Excluded =
    [
        "Webhook.Cluster.Telemetry.", "Webhook.Cluster.Subscriptions.SubscriptionList", "Webhook.Cluster.Security.Encryption.KeyRing",
        "Webhook.Cluster.Hosting.", "Webhook.Cluster.Clustering.",
    ];

    private const string Included = "Webhook.Cluster.Hosting.Options.";

    /// <summary>Changes the assemblies in <paramref name="folder"/>, which must not be a build's own output.</summary>
    public static int Apply(string folder)
    {
        foreach (var assembly in Assemblies)
        {
            Fuzzer.Instrument(Path.Combine(folder, assembly), IsInstrumented, Options.Value);
        }

        return 0;
    }

    private static bool IsInstrumented(string type) =>
        type.StartsWith(Included, StringComparison.Ordinal) || !Array.Exists(Excluded, name => type.StartsWith(name, StringComparison.Ordinal));
}
