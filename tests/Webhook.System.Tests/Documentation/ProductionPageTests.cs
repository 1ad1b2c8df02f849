using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting.Installation;
using Webhook.Cluster.Hosting.Options;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Documentation;

/// <summary>Runs the samples and commands of the operator guides.</summary>
[Trait("Category", "Gate")]
public sealed class ProductionPageTests
{
    private static readonly string Unit = Repository.Read("docs", "samples", "ops", "webhook.service");

    [Fact]
    public void Sample_settings_are_valid_without_warnings()
    {
        using var folder = new TempFolder();
        using var authority = ShortKeys.Open(folder.Path);
        Assert.All(new[] { "node", "secrets" }, name => authority.Issue(name));
        AssertValid(SampleSettings().Replace("/etc/webhook", folder.Path, StringComparison.Ordinal));
    }

    [Fact]
    public void Deployment_guide_shows_the_sample_settings() =>
        Assert.Equal(Repository.Read("docs", "samples", "ops", "appsettings.json"), CodeBlock("production.md", "json", "SeedNodes"));

    [Fact]
    public void Single_node_keeps_its_database_in_the_state_directory_of_the_unit()
    {
        using var folder = new TempFolder();
        SingleNodeCreation.Run(folder.Path, TextWriter.Null, keyBits: 2048);
        var settings = File.ReadAllText(Path.Combine(folder.Path, "appsettings.json"));

        AssertValid(settings);
        Assert.Contains($"Data Source=/var/lib/{UnitValue("StateDirectory")}/", settings, StringComparison.Ordinal);
    }

    [Fact]
    public void New_cluster_gets_the_sample_settings_without_the_proxy()
    {
        var sample = JsonNode.Parse(Repository.Read("docs", "samples", "ops", "appsettings.json"))!;
        var http = sample["Webhook"]!["Http"]!.AsObject();
        http.Remove("PublicUrl");
        http.Remove("TrustedProxies");
        var persistence = ClusterInput.ToPersistence(CodeBlock("production.md", "text", "Host=db"));
        var seeds = ClusterInput.ToSeedNodes("node-1", ["node-1", "node-2", "node-3"]);

        var settings = Written(FirstSettings.ForCluster("/etc/webhook", seeds, persistence));

        Assert.Equal(sample.ToJsonString(), JsonNode.Parse(Regex.Replace(settings, "[0-9a-f]{64}", "HASH"))!.ToJsonString());
    }

    [Fact]
    public void Unit_allows_a_graceful_shutdown_and_always_restarts()
    {
        Assert.True(int.Parse(UnitValue("TimeoutStopSec"), CultureInfo.InvariantCulture) > NetworkSetup.ShutdownTimeout.TotalSeconds);
        Assert.Equal("always", UnitValue("Restart"));
    }

    [Fact]
    public async Task The_sample_import_file_creates_its_subscriptions()
    {
        const string key = "operator-key-of-the-import-test";
        using var folder = new TempFolder();
        await using var node = new LocalNode(new NodeSetup { OperatorKey = key });
        await node.StartAsync();
        var file = Path.Combine(folder.Path, "customers.csv");
        await File.WriteAllTextAsync(file, CodeBlock("import.md", "csv", "callback_url"));

        var (code, _, error) = await CommandRunner.RunWithKeyAsync(key, "subscription", "import", file, "--url", $"{node.Setup.Url}");

        Assert.True(code == 0, error);
        Assert.True((await node.ReadSubscriptionAsync("customer-2")).GetProperty("secret_set").GetBoolean());
        Assert.True((await node.ReadSubscriptionAsync("customer-1")).GetProperty("authorization_set").GetBoolean());
        Assert.Equal("https://example.org/results", (await node.ReadSubscriptionAsync("customer-2")).GetProperty("callback_url").GetString());
    }

    private static string CodeBlock(string page, string language, string containing) =>
        Manual.Pages.Single(p => p.Name == Path.Combine("docs", page)).CodeIn(language)
            .Single(block => block.Contains(containing, StringComparison.Ordinal));

    private static string Written(JsonNode section)
    {
        using var folder = new TempFolder();
        FirstSettings.Write(folder.Path, section, TextWriter.Null);
        return File.ReadAllText(Path.Combine(folder.Path, "appsettings.json"));
    }

    private static string UnitValue(string name) => Assert.Single(Regex.Matches(Unit, $"(?m)^{name}=(.+)$")).Groups[1].Value;

    private static string SampleSettings()
    {
        var digit = 0;
        return Regex.Replace(Repository.Read("docs", "samples", "ops", "appsettings.json"), "HASH", _ => new string($"{digit++}"[0], 64));
    }

    private static void AssertValid(string settings)
    {
        // The systemd unit supplies the host name.
        var configuration = new ConfigurationBuilder().AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(settings)))
            .AddInMemoryCollection([new("Webhook:Remoting:PublicHostName", "node-1")]).Build();
        var (options, errors, warnings) = OptionsReader.Read(configuration);
        Assert.Empty(errors);
        Assert.Empty(warnings);
        ServingRules.Require(options!);
    }
}
