using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Webhook.Cli;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting;

namespace Webhook.Tests.Packaging;

public sealed class ComposeTests
{
    private static readonly ComposeFile File = ComposeFile.Read();

    private static IEnumerable<KeyValuePair<string, ComposeFile.Service>> Nodes =>
        File.Services.Where(s => s.Key.StartsWith("node-", StringComparison.Ordinal));

    [Fact]
    public void Node_settings_are_valid_and_form_one_cluster()
    {
        Assert.Equal(["node-1", "node-2", "node-3"], Nodes.Select(n => n.Key));
        foreach (var (name, node) in Nodes)
        {
            Assert.All(node.Environment.Keys, key => Assert.StartsWith("Webhook__", key, StringComparison.Ordinal));
            var options = NodeEnvironment.OptionsOf(node.Environment);
            Assert.Equal(name, options.Remoting.PublicHostName);
            Assert.Equal(Nodes.Select(n => $"akka.tcp://{NetworkSetup.SystemName}@{n.Key}:{options.Remoting.Port}"), options.Cluster.SeedNodes);
            Assert.Equal("PostgreSQL.15", options.Persistence.Provider);
            Assert.Contains("Host=postgres;", options.Persistence.ConnectionString, StringComparison.Ordinal);
            Assert.Equal(File.Networks["default"].Ipam!.Config[0]["subnet"], Assert.Single(options.Delivery.AllowedNetworks));
            // URLs in the log and in portal links must work in a browser on the host.
            Assert.Equal($"http://{node.Ports.Single()[..^":8080".Length]}", options.Http.PublicUrl);
        }
    }

    [Fact]
    public void Nodes_shut_down_gracefully_restart_and_publish_only_on_loopback()
    {
        foreach (var (_, node) in Nodes)
        {
            var grace = int.Parse(node.StopGracePeriod!.TrimEnd('s'), CultureInfo.InvariantCulture);
            Assert.True(TimeSpan.FromSeconds(grace) > NetworkSetup.ShutdownTimeout, $"{grace} s is not above the shutdown timeout");
            Assert.Equal(("unless-stopped", true), (node.Restart, node.ReadOnly));
            Assert.Matches(@"^127\.0\.0\.1:\d+:8080$", Assert.Single(node.Ports));
        }
    }

    [Fact]
    public void Only_one_service_builds_the_shared_image()
    {
        // Parallel builds with the same tag can fail. Without "never", Compose would pull or rebuild the image unasked.
        var own = File.Services.Where(s => s.Value.Image == Nodes.First().Value.Image).ToList();
        var build = Assert.Single(own, s => s.Value.Build is not null).Value.Build!;
        Assert.Equal(Repository.PathOf("docker", "Dockerfile"), Path.GetFullPath(Path.Combine(Repository.PathOf("docker"), build.Context!, build.Dockerfile!)));
        Assert.True(System.IO.File.Exists(Repository.PathOf("docker", "Dockerfile")));
        Assert.All(own, s => Assert.Equal("never", s.Value.PullPolicy));
        Assert.Equal(["postgres"], File.Services.Keys.Except(own.Select(s => s.Key)));
    }

    [Fact]
    public void Only_nodes_run_the_health_check_of_the_image()
    {
        var image = JsonSerializer.Deserialize<string[]>(
            Regex.Match(Repository.Read("docker", "Dockerfile"), "(?m)^HEALTHCHECK .* CMD (.+)$").Groups[1].Value)!;
        Assert.Empty(CommandLine.Create(new NodeHost()).Parse(image[2..]).Errors);
        Assert.All(Nodes, node => Assert.Equal(image.Prepend("CMD"), node.Value.Healthcheck!.Test));
        Assert.All(
            File.Services.Where(s => s.Value.Image == Nodes.First().Value.Image).Except(Nodes),
            other => Assert.True(other.Value.Healthcheck is { Disable: true } or { Test: ["CMD", "dotnet", "--list-runtimes"] }));
    }

    /// <summary>In Compose 2, <c>up --wait</c> fails with "has no healthcheck configured" if a service disables its check.</summary>
    [Fact]
    public void No_service_that_up_starts_disables_its_health_check() =>
        Assert.DoesNotContain(File.Services.Values, service => service is { Profiles: [], Healthcheck.Disable: true });

    [Fact]
    public void Sample_service_commands_are_valid() =>
        Assert.All(new[] { "endpoint", "sender" }, name =>
            Assert.Empty(CommandLine.Create(new NodeHost()).Parse(File.Services[name].Command).Errors));

    [Fact]
    public void Referenced_services_and_volumes_exist()
    {
        foreach (var (_, service) in File.Services)
        {
            Assert.All(service.DependsOn, d => Assert.Contains(d.Key, File.Services.Keys));
            Assert.All(service.DependsOn, d => Assert.Contains(d.Value.Condition, new[] { "service_started", "service_healthy" }));
            Assert.All(service.DependsOn.Where(d => d.Value.Condition == "service_healthy"), d => Assert.NotNull(File.Services[d.Key].Healthcheck));
            Assert.All(service.Volumes, v => Assert.Contains(v.Split(':')[0], File.Volumes.Keys));
        }
    }

    [Fact]
    public void Secrets_come_from_an_env_file_with_an_empty_example()
    {
        var example = Repository.Read("docker", ".env.example").Split('\n').Where(l => l.Contains('=') && l[0] != '#').Select(l => l.Split('=')).ToList();
        Assert.Equal(File.Variables.Order(), example.Select(e => e[0]).Order());
        Assert.All(example, e => Assert.Equal("", e[1]));
        var loop = Regex.Match(Repository.Read("docs", "containers.md"), "for name in ([^;]+); do").Groups[1].Value;
        Assert.Equal(File.Variables.Order(), loop.Split(' ').Order());
        var secrets = File.Services.SelectMany(s => s.Value.Environment)
            .Where(e => e.Key.EndsWith("__Key", StringComparison.Ordinal) || e.Key is "WEBHOOK_KEY" or "POSTGRES_PASSWORD");
        Assert.All(secrets, s => Assert.StartsWith(ComposeFile.Value, s.Value, StringComparison.Ordinal));
    }
}
