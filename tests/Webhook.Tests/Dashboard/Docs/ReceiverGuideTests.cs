using System.Text.RegularExpressions;
using Webhook.Cluster.Dashboard.Docs;
using Webhook.Cluster.Mail;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Dashboard.Docs;

/// <summary>The HTML that nodes serve at <c>/docs</c>.</summary>
public sealed class ReceiverGuideTests
{
    private static readonly string Html = ReceiverGuide.Create(GuideSettings.GetReplacements(
        new DeliveryPolicy(TimeSpan.FromMinutes(5), 3, 10_000, TimeSpan.FromDays(3), AllowHttp: false), new DeliveryOptions(), new MailOptions())).Html;

    [Theory]
    [InlineData("Payload", "payload", "what-you-receive")]
    [InlineData("Start a receiver", "start-a-receiver")]
    [InlineData("Node.js", "nodejs")]
    [InlineData("Python", "python")]
    [InlineData("PHP", "php")]
    [InlineData("C#", "c")]
    [InlineData("Try it locally", "try-it-locally", "send-it-a-sample")]
    [InlineData("Go live", "go-live")]
    [InlineData("Check your endpoint", "check-your-endpoint")]
    [InlineData("Verify the signature", "verify-the-signature", "other-languages")]
    [InlineData("Responses and retries", "responses-and-retries", "what-your-answer-does")]
    [InlineData("While your endpoint is down", "if-your-server-is-down")]
    [InlineData("Duplicates", "duplicates-and-order")]
    [InlineData("Slow down deliveries", "slow-down-deliveries")]
    [InlineData("Use mutual TLS", "use-mutual-tls-or-a-private-ca")]
    [InlineData("Check for missing events", "check-for-missing-events", "check-that-nothing-is-missing", "missing-events")]
    [InlineData("Recover missed events", "recover-missed-events", "get-what-you-missed", "fill-a-gap", "events-are-parked")]
    [InlineData("Nothing has ever arrived", "if-nothing-ever-arrived")]
    [InlineData("Filter events", "filter-events", "set-a-filter", "what-a-filter-affects")]
    [InlineData("Transform the payload", "transform-the-payload", "get-the-data-in-another-form", "write-an-expression")]
    [InlineData("Leave out personal data", "leave-out-personal-data")]
    [InlineData("Send it to a learning record store", "send-it-to-a-learning-record-store")]
    [InlineData("Frameworks and hosted services", "frameworks-and-hosted-services")]
    public void Released_anchors_lead_to_their_topic(string title, params string[] ids)
    {
        var heading = Regex.Match(Html, $"<h[1-4] [^>]*>{Regex.Escape(title)}<.*").Value;
        Assert.All(ids, id => Assert.Contains($"id=\"{id}\"", heading, StringComparison.Ordinal));
    }

    [Fact]
    public void Ids_are_unique_and_links_lead_only_to_what_the_node_serves()
    {
        var ids = Regex.Matches(Html, " id=\"([^\"]+)\"").Select(id => id.Groups[1].Value).ToList();
        Assert.Distinct(ids);
        var served = ids.Select(id => $"./docs#{id}").Concat(["./docs/lesson.json", "./docs/lesson.schema.json"]);
        var links = Regex.Matches(Html, " href=\"(?!https://)([^\"]+)\"").Select(link => link.Groups[1].Value);
        Assert.Empty(links.Except(served));
    }

    [Fact]
    public void Customers_get_each_page_without_its_part_for_operators()
    {
        Assert.Equal(GuideText.Pages, ReceiverGuide.Pages);
        Assert.DoesNotContain("For operators", Html, StringComparison.Ordinal);
        Assert.DoesNotContain("webhook subscription", Html, StringComparison.Ordinal);
    }

    [Fact]
    public void The_guide_shows_the_tested_samples_and_commands()
    {
        var (start, sample) = (GuideText.Section("Start a receiver").Code, GuideText.Section("Try it locally").Code);
        Assert.Equal(GuideText.Samples("Node.js").Single().Code, start[0]);
        Assert.Equal(GuideText.Section("Node.js").Code[0], start[1]);
        Assert.Equal(GuideText.Samples("Try it locally").Single().Code, sample[0]);
        Assert.Single(Regex.Matches(Html, "openssl dgst"));
    }
}
