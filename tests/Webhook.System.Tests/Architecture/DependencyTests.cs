using ArchUnitNET.Loader;
using Webhook.Cluster.Hosting;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Outbox;

namespace Webhook.Tests.Architecture;

[Trait("Category", "Gate")]
public sealed class DependencyTests
{
    private const string Product = "Webhook.Cluster.";

    /// <summary>The folders of <c>src/Webhook.Cluster</c>. Each may use those in the rows below its own.</summary>
    private static readonly string[][] Layers =
    [
        ["Hosting"],
        ["Api", "Dashboard"],
        ["Operations"],
        ["Checkpoints", "Mail"],
        ["Subscriptions"],
        ["Ingestion"],
        ["Actors"],
        ["Clustering"],
        ["Telemetry"],
        ["Security"],
        ["Repair"],
        ["Catalog", "Problems", "Sweeps"],
    ];

    private static readonly Lazy<ArchUnitNET.Domain.Architecture> Code =
        new(() => new ArchLoader()
            .LoadAssemblies(
                typeof(Node).Assembly,
                typeof(SubscriptionState).Assembly,
                typeof(LessonOutbox).Assembly,
                typeof(WebhookHttpClient).Assembly)
            .Build());

    [Fact]
    public void Folders_use_only_those_below_them() => Assert.Empty(Uses(Product)
        .Where(use => use.Target.StartsWith(Product, StringComparison.Ordinal)
            && FolderOf(use.User) != FolderOf(use.Target)
            && LayerOf(use.Target) <= LayerOf(use.User))
        .Select(use => $"{use.User} uses {use.Target}"));

    [Fact]
    public void What_is_used_only_inside_an_async_method_counts() =>
        Assert.Contains(("Webhook.Cluster.Subscriptions.LinkIssuer", "Webhook.Cluster.Security.CustomerLink"), Uses(Product));

    [Fact]
    public void The_rules_use_no_actors() => Assert.DoesNotContain(Uses("Webhook.Domain."), use => use.Target.StartsWith("Akka.", StringComparison.Ordinal));

    [Fact]
    public void Delivery_uses_no_actors()
    {
        Assert.NotEmpty(Uses("Webhook.Delivery."));
        Assert.DoesNotContain(Uses("Webhook.Delivery."), use => use.Target.StartsWith("Akka.", StringComparison.Ordinal));
    }

    [Fact]
    public void The_outbox_uses_the_sender_and_nothing_of_the_cluster_nor_of_a_database() => Assert.All(Uses("Webhook.Outbox."), use =>
        Assert.Contains(
            new[] { "Webhook.Outbox.", "Webhook.Messages.", "System.", "Microsoft.Extensions." },
            part => use.Target.StartsWith(part, StringComparison.Ordinal)));

    [Fact]
    public void Every_folder_has_its_place() => Assert.Equal(
        Layers.SelectMany(layer => layer).Order(StringComparer.Ordinal),
        Code.Value.Types.Select(type => type.FullName)
            .Where(name => name.StartsWith(Product, StringComparison.Ordinal))
            .Select(FolderOf)
            .Distinct()
            .Order(StringComparer.Ordinal));

    private static IEnumerable<(string User, string Target)> Uses(string prefix) => Code.Value.Types
        .Where(type => type.FullName.StartsWith(prefix, StringComparison.Ordinal))
        .SelectMany(type => type.Dependencies.Select(dependency => (type.FullName, dependency.Target.FullName)))
        // With --coverage, every type uses a hit counter.
        .Where(use => !use.Item2.StartsWith("Coverlet.", StringComparison.Ordinal))
        .Distinct();

    private static string FolderOf(string type) => type[Product.Length..].Split('.')[0];

    private static int LayerOf(string type) => Array.FindIndex(Layers, layer => layer.Contains(FolderOf(type)));
}
