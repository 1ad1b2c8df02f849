namespace Webhook.Tests.Documentation;

/// <summary>Released programs, package READMEs and alerts send their readers to these pages and headings.</summary>
public sealed class ReleasedLinkTests
{
    [Fact]
    public void Each_page_that_a_release_names_exists()
    {
        string[] pages =
        [
            "containers.md", "install.md", "monitoring.md", "operating.md", "outbox.md", "production.md", "quickstart.md",
            "recovery.md", "reverse-proxy.md", "sender.md", "sending.md", "sending-over-http.md", "container-restore.md",
            "databases.md", "security.md", "event-types.md", "failover-runbook.md", "troubleshooting.md",
        ];
        Assert.All(pages, page => Assert.True(File.Exists(Repository.PathOf("docs", page))));
    }

    [Theory]
    [InlineData("recovery.md", "Repeat missing changes")]
    [InlineData("recovery.md", "If an id has a new owner")]
    [InlineData("recovery.md", "Recover")]
    [InlineData("databases.md", "Move to another server")]
    [InlineData("troubleshooting.md", "A learner's result is missing")]
    [InlineData("production.md", "Go live")]
    [InlineData("production.md", "Use a database that already has data")]
    [InlineData("production.md", "IPv6")]
    [InlineData("security.md", "Remoting")]
    [InlineData("security.md", "Secrets")]
    [InlineData("databases.md", "Verify the server's certificate")]
    public void A_heading_that_a_message_quotes_exists(string page, string heading) =>
        Assert.Matches($@"\n#+ (\d\. )?{heading}\n", GetPage(page).Text);

    [Fact]
    public void Each_released_alert_keeps_its_runbook()
    {
        string[] anchors =
        [
            "webhookattemptslate", "webhookcertificateending", "webhookdatabaselostrecords", "webhookeventsrejected",
            "webhookeventsturnedaway", "webhookjournalfailing", "webhookmanysuspensions", "webhookmemoryfull",
            "webhooknodecannotsend", "webhooknodecannotwork", "webhooknodedown", "webhooknodenotincluster",
            "webhooknodeunreachable", "webhooknonodes", "webhooknosubscriptionsurge", "webhookoutboxcannotrecover",
            "webhookoutboxincomplete", "webhookoutboxrecoveredevents", "webhookoutboxsilent", "webhookoutboxstuck",
            "webhookrelaydown", "webhookretentionoverdue", "webhookshardingstuck", "webhooksubscriptionsbehind",
            "webhooksubscriptionsmisconfigured", "webhooksubscriptionssuspended", "webhooksummarylagging",
            "webhookundeliveredgrowing", "webhookdeduplicationmemoryfull", "webhooknoderestarting", "webhookemailsfailing",
            "webhookdatabaselossrepaired", "webhookdatabasenotdurable", "webhookoutboxstraytable",
        ];
        Assert.Empty(anchors.Except(GetPage("monitoring.md").Anchors));
    }

    private static Page GetPage(string file) => Manual.Pages.Single(page => page.Name == Path.Combine("docs", file));
}
