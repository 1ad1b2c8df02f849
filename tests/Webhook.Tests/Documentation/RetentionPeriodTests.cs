using System.Globalization;
using System.Text.RegularExpressions;
using Webhook.Cluster.Dashboard.Docs;
using Webhook.Cluster.Hosting.Installation;
using Webhook.Cluster.Hosting.Options;

namespace Webhook.Tests.Documentation;

/// <summary>Readers copy the retention period into privacy questionnaires, and installed nodes don't use the default.</summary>
public sealed class RetentionPeriodTests
{
    private static readonly int DefaultDays = new PersistenceOptions().Retention.Days;

    [Fact]
    public void The_manual_states_the_period_of_every_deployment_and_sizes_the_disk_for_it()
    {
        var installed = (string)FirstSettings.ForSingleNode("/etc/webhook")["Persistence"]!["Retention"]!;
        var days = TimeSpan.Parse(installed, CultureInfo.InvariantCulture).Days;
        var page = Repository.Read("docs", "personal-data.md");

        Assert.Contains($"Retention, value: {installed} ", Kubernetes("webhook.yaml"), StringComparison.Ordinal);
        Assert.Contains($"Retention, value: {installed} ", Kubernetes("recover.yaml"), StringComparison.Ordinal);
        Assert.DoesNotContain("Retention", Repository.Read("docker", "compose.yaml"), StringComparison.Ordinal);
        Assert.Matches($"default is {DefaultDays} days.*`install`.*Kubernetes.* {days} days", page);
        Assert.Matches($"{days} days.* GB", Repository.Read("docs", "performance.md"));

        static string Kubernetes(string file) => Repository.Read("docker", "kubernetes", file);
    }

    /// <summary>Nodes put their own period into the pages that they serve.</summary>
    [Fact]
    public void No_other_page_states_the_default_as_the_period()
    {
        var pages = Manual.Pages.Where(page => Path.GetDirectoryName(page.Name) == "docs")
            .Where(page => !ReceiverGuide.Pages.Contains(Path.GetFileName(page.Name)));
        var figure = new Regex($@"\b(for|after|last|only|list) \[?{DefaultDays} days|{DefaultDays} days by default");

        Assert.Empty(pages.Where(page => figure.IsMatch(page.Text)).Select(page => page.Name));
    }
}
