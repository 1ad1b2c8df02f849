using Microsoft.Extensions.Configuration;
using Webhook.Cluster.Hosting.Options;

namespace Webhook.Tests;

/// <summary>The validation errors for these settings. If a key is repeated, the last value applies.</summary>
internal static class OptionsFaults
{
    public static IReadOnlyList<string> Of(params (string Key, string Value)[] settings) => OptionsReader
        .Read(new ConfigurationBuilder()
            .AddInMemoryCollection(settings.GroupBy(s => s.Key).Select(g => KeyValuePair.Create($"Webhook:{g.Key}", (string?)g.Last().Value)))
            .Build())
        .Errors;
}
