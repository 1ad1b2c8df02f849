using Webhook.Cluster.Dashboard.Docs;
using Webhook.Cluster.Mail;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Dashboard.Docs;

public sealed class OwnSettingsTests
{
    private static readonly string Manual = Repository.Read("docs", "receiving.md");

    [Fact]
    public void The_manual_of_a_node_names_its_own_times_and_addresses_and_no_mails_that_it_does_not_send()
    {
        var phrases = PhrasesOf(TimeSpan.FromMinutes(10), 2, TimeSpan.FromSeconds(90), TimeSpan.FromDays(7), new MailOptions(), "203.0.113.7", "198.51.100.0/28");
        Assert.All(phrases.Keys, usual => Assert.Contains(usual, Manual, StringComparison.Ordinal));
        var own = OwnSettings.Apply(Manual, phrases);
        Assert.All(phrases.Keys, usual => Assert.DoesNotContain($" {usual}", own, StringComparison.Ordinal));
        Assert.Contains("comes again every 10 minutes. If you refuse it 3 times", own, StringComparison.Ordinal);
        Assert.Contains("no answer within 90 seconds", own, StringComparison.Ordinal);
        Assert.Contains("| 10, 20 minutes | The oldest event is sent again.", own, StringComparison.Ordinal);
        Assert.Contains("can be sent again for 7 days.", own, StringComparison.Ordinal);
        Assert.Contains("add those that the requests come from: `203.0.113.7`, `198.51.100.0/28`.", own, StringComparison.Ordinal);
    }

    [Fact]
    public void With_the_usual_settings_only_what_others_may_choose_is_left_out()
    {
        var own = OwnSettings.Apply(Manual, PhrasesOf(TimeSpan.FromMinutes(5), 3, TimeSpan.FromSeconds(15), TimeSpan.FromDays(3), new MailOptions { Host = "smtp.example.com" }));
        Assert.Equal(
            Manual.Replace("three days", "3 days", StringComparison.Ordinal).Replace("four times", "4 times", StringComparison.Ordinal)
                .Replace("Ask the platform whether it sends these mails.", "", StringComparison.Ordinal)
                .Replace("The times on this page are the usual ones. The platform can choose others.", "", StringComparison.Ordinal),
            own);
    }

    private static IReadOnlyDictionary<string, string> PhrasesOf(TimeSpan interval, int retries, TimeSpan timeout, TimeSpan retention, MailOptions mail, params string[] sources) =>
        OwnSettings.PhrasesOf(new DeliveryPolicy(interval, retries, 10_000, retention, AllowHttp: false), new DeliveryOptions { Timeout = timeout, SourceAddresses = sources }, mail);
}
