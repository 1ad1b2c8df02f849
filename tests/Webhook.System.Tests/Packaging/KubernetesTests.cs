using System.Text.RegularExpressions;
using k8s;
using k8s.Models;
using Webhook.Cli;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Security;
using Webhook.Persistence;

namespace Webhook.Tests.Packaging;

public sealed class KubernetesTests : IDisposable
{
    private static readonly List<object> Objects = Manifest.Load("webhook.yaml");
    private static readonly V1StatefulSet Nodes = Assert.Single(Objects.OfType<V1StatefulSet>());
    private static readonly V1PodSpec Pod = Nodes.Spec.Template.Spec;
    private static readonly V1Container Node = Assert.Single(Pod.Containers);
    private static readonly V1Secret Secret = Assert.IsType<V1Secret>(Assert.Single(Manifest.Load("secret.yaml")));

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    [Trait("Category", "Gate")]
    public void Node_settings_are_valid_and_every_pod_is_a_seed_node()
    {
        for (var ordinal = 0; ordinal < Nodes.Spec.Replicas; ordinal++)
        {
            var options = NodeEnvironment.OptionsOf(Manifest.EnvironmentOf($"{Nodes.Metadata.Name}-{ordinal}", _folder.Path));
            Assert.Equal(
                $"webhook-{ordinal}.{Nodes.Spec.ServiceName}.{Manifest.Namespace}.svc.cluster.local",
                options.Remoting.PublicHostName);
            Assert.Equal(Nodes.Spec.Replicas, options.Cluster.SeedNodes.Length);
            Assert.Equal(
                $"akka.ssl.tcp://{NetworkSetup.SystemName}@{options.Remoting.PublicHostName}:{options.Remoting.Port}", options.Cluster.SeedNodes[ordinal]);
            Assert.Equal(PortOf("remoting"), options.Remoting.Port);
            // The kubelet probes the pod's address, which can be of either family.
            Assert.Equal($"http://*:{PortOf("http")}", options.Http.Url);
            Assert.True(options.Remoting.Tls.IsOn && options.Secrets.IsProtected);
            Assert.Equal([ApiRole.Operator, ApiRole.Sender, ApiRole.Reader], options.ApiKeys.Select(key => key.Role!.Value));
        }
    }

    [Fact]
    [Trait("Category", "Gate")]
    public void Only_nodes_and_senders_reach_remoting()
    {
        var policy = Assert.Single(Objects.OfType<V1NetworkPolicy>()).Spec;
        Assert.Equal(Nodes.Spec.Selector.MatchLabels, policy.PodSelector.MatchLabels);
        var remoting = Assert.Single(policy.Ingress, rule => rule.Ports.Any(port => port.Port.Value == "remoting"));
        Assert.Equal(
            [Nodes.Spec.Selector.MatchLabels, new Dictionary<string, string> { ["webhook-sender"] = "true" }],
            remoting.FromProperty.Select(peer => peer.PodSelector.MatchLabels));
        Assert.All(policy.Ingress.SelectMany(rule => rule.Ports), port => PortOf(port.Port.Value));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public void Unready_nodes_are_discoverable_but_get_no_HTTP_traffic()
    {
        var services = Objects.OfType<V1Service>().ToDictionary(s => s.Metadata.Name);
        var headless = services[Nodes.Spec.ServiceName];
        Assert.Equal(("None", true), (headless.Spec.ClusterIP, headless.Spec.PublishNotReadyAddresses));
        Assert.NotEqual(true, services["webhook-http"].Spec.PublishNotReadyAddresses);
        // The dashboard needs sticky sessions.
        Assert.Equal("ClientIP", services["webhook-http"].Spec.SessionAffinity);
        Assert.All(services.Values, s => Assert.Equal(Nodes.Spec.Template.Metadata.Labels, s.Spec.Selector));
        Assert.All(services.Values.SelectMany(s => s.Spec.Ports), p => PortOf(p.TargetPort.Value));
        Assert.Equal(Nodes.Spec.Template.Metadata.Labels, Nodes.Spec.Selector.MatchLabels);
    }

    [Fact]
    public void Ingress_routes_to_the_nodes_with_sticky_sessions()
    {
        var ingress = Assert.IsType<V1Ingress>(Assert.Single(Manifest.Load("ingress.yaml")));
        var target = Assert.Single(Assert.Single(ingress.Spec.Rules).Http.Paths).Backend.Service;
        var service = Objects.OfType<V1Service>().Single(s => s.Metadata.Name == target.Name);
        Assert.Contains(target.Port.Name, service.Spec.Ports.Select(p => p.Name));
        Assert.Equal("true", service.Metadata.Annotations["traefik.ingress.kubernetes.io/service.sticky.cookie"]);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public void Probes_use_the_health_endpoints()
    {
        Assert.Equal("/healthz/live", PathOf(Node.StartupProbe));
        Assert.Equal("/healthz/live", PathOf(Node.LivenessProbe));
        Assert.Equal("/healthz/ready", PathOf(Node.ReadinessProbe));
        Assert.True(Node.ReadinessProbe.TimeoutSeconds > JournalHealthCheck.Timeout.TotalSeconds);

        static string PathOf(V1Probe probe)
        {
            PortOf(probe.HttpGet.Port.Value);
            return probe.HttpGet.Path;
        }
    }

    [Fact]
    public void Nodes_shut_down_gracefully_and_are_drained_one_at_a_time()
    {
        Assert.True(Pod.TerminationGracePeriodSeconds > NetworkSetup.ShutdownTimeout.TotalSeconds);
        var budget = Assert.Single(Objects.OfType<V1PodDisruptionBudget>());
        Assert.Equal(("1", "AlwaysAllow"), (budget.Spec.MaxUnavailable.Value, budget.Spec.UnhealthyPodEvictionPolicy));
        Assert.Equal(Nodes.Spec.Selector.MatchLabels, budget.Spec.Selector.MatchLabels);
    }

    [Fact]
    public void Nodes_run_unprivileged_as_the_image_user()
    {
        Assert.Equal((true, 1654), (Pod.SecurityContext.RunAsNonRoot, Pod.SecurityContext.RunAsUser));
        Assert.Contains("\nUSER 1654\n", Repository.Read("docker", "Dockerfile"), StringComparison.Ordinal);
        Assert.Equal((false, true), (Node.SecurityContext.AllowPrivilegeEscalation, Node.SecurityContext.ReadOnlyRootFilesystem));
        Assert.Equal(["ALL"], Node.SecurityContext.Capabilities.Drop);
    }

    [Fact]
    public void Secrets_are_placeholders_mounted_as_files()
    {
        Assert.All(Secret.StringData.Values, value => Assert.Equal("", value));
        var volume = Pod.Volumes.Single(v => v.Secret.SecretName == Secret.Metadata.Name);
        Assert.Equal(Node.VolumeMounts.Single(m => m.Name == volume.Name).MountPath, Node.Env.Single(e => e.Name == "Webhook__SettingsPath").Value);
    }

    [Theory]
    [InlineData("docs/containers.md")]
    [InlineData("docker/kubernetes/webhook.yaml")]
    public void Instructions_bring_every_certificate_that_the_settings_name_into_the_pods(string instructions)
    {
        var volume = Pod.Volumes.Single(v => v.Secret.SecretName == "webhook-certificates");
        var folder = Node.VolumeMounts.Single(m => m.Name == volume.Name).MountPath;
        var databaseCa = Regex.Match(Repository.Read("docker", "kubernetes", "secret.yaml"), @"VerifyFull;Root Certificate=(\S+)").Groups[1].Value;
        var needed = Node.Env.Select(e => e.Value).Where(value => value?.StartsWith(folder, StringComparison.Ordinal) == true).Append(databaseCa);

        var mounted = Regex.Matches(Repository.Read(instructions), @"--from-file=certificates/(\S+)").Select(file => $"{folder}/{file.Groups[1].Value}");
        Assert.Equal(needed.Order(), mounted.Order());
    }

    [Fact]
    public void Nodes_request_the_memory_that_they_use_at_full_load() =>
        Assert.InRange(Node.Resources.Requests["memory"].ToInt64(), 1L << 30, Node.Resources.Limits["memory"].ToInt64());

    [Theory]
    [InlineData("verify")]
    [InlineData("migrate")]
    [InlineData("recover")]
    public void Database_job_runs_the_image_of_the_nodes_with_valid_settings_and_gets_no_traffic(string command)
    {
        var job = Assert.IsType<V1Job>(Assert.Single(Manifest.Load($"{command}.yaml"))).Spec;
        var (pod, container) = (job.Template.Spec, Assert.Single(job.Template.Spec.Containers));
        Assert.Equal(Node.Image, container.Image);
        Assert.Equal(["database", command], container.Args.Take(2));
        var parsed = CommandLine.Create(new Cluster.Hosting.NodeHost()).Parse([.. container.Args]);
        Assert.Empty(parsed.Errors.Select(error => error.Message).Concat(parsed.UnmatchedTokens));
        Assert.Equal(container.Args.Contains("-"), container is { Stdin: true, StdinOnce: true });
        Assert.Equal((0, "Never"), (job.BackoffLimit, pod.RestartPolicy));
        Assert.Null(job.Template.Metadata?.Labels);
        Assert.Equal(KubernetesYaml.Serialize(Pod.SecurityContext), KubernetesYaml.Serialize(pod.SecurityContext));
        Assert.Equal(KubernetesYaml.Serialize(Node.SecurityContext), KubernetesYaml.Serialize(container.SecurityContext));
        Assert.Equal(
            Node.VolumeMounts.Select(m => (m.Name, m.MountPath)),
            container.VolumeMounts.Where(m => m.Name != "restore").Select(m => (m.Name, m.MountPath)));
        Assert.Equal(container.VolumeMounts.Select(m => m.Name), pod.Volumes.Select(v => v.Name));
        Assert.All(container.Env, variable => Assert.Equal(Node.Env.Single(e => e.Name == variable.Name).Value, variable.Value));

        var secret = pod.Volumes.Single(v => v.Name == "settings").Secret;
        var files = secret.SecretName == Secret.Metadata.Name
            ? secret.Items?.Select(item => item.Path) ?? Secret.StringData.Keys
            : ["Webhook__Persistence__ConnectionString"];
        var settings = Manifest.EnvironmentOf("job", _folder.Path);
        var options = NodeEnvironment.CommandOptionsOf(
            container.Env.Select(e => e.Name).Concat(files).ToDictionary(name => name, name => settings[name]));
        Assert.Equal(command != "migrate", options.Secrets.IsProtected);
    }

    private static int PortOf(string name) => Node.Ports.Single(p => p.Name == name).ContainerPort;
}
