using Webhook.Cluster.Dashboard.Docs;
using Webhook.Cluster.Mail;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Dashboard.Docs;

public sealed class GuideSettingsTests
{
    private static readonly string Manual = GuideText.All;

    [Fact]
    public void The_guide_shows_the_nodes_settings_and_omits_emails_if_they_are_off()
    {
        var phrases = GetReplacements(
            TimeSpan.FromMinutes(10), 2, 2_500, TimeSpan.FromSeconds(90), TimeSpan.FromDays(7), new MailOptions(), "203.0.113.7",
            "198.51.100.0/28");
        Assert.All(phrases.Keys, phrase => Assert.Contains(phrase, Manual, StringComparison.Ordinal));
        var guide = GuideSettings.Apply(Manual, phrases);
        Assert.All(phrases.Keys, phrase => Assert.DoesNotContain($" {phrase}", guide, StringComparison.Ordinal));
        Assert.Contains("retried every 10 minutes", guide, StringComparison.Ordinal);
        Assert.Contains("gets 2 retries, 10 minutes apart", guide, StringComparison.Ordinal);
        Assert.Contains("refuse an event 3 times", guide, StringComparison.Ordinal);
        Assert.Contains("up to 2,500 events", guide, StringComparison.Ordinal);
        Assert.Contains("within 90 seconds", guide, StringComparison.Ordinal);
        Assert.Contains("| 10, 20 minutes |", guide, StringComparison.Ordinal);
        Assert.Contains("replayed for 7 days", guide, StringComparison.Ordinal);
        Assert.Contains("`203.0.113.7`, `198.51.100.0/28`.", guide, StringComparison.Ordinal);
    }

    [Fact]
    public void With_default_settings_only_the_disclaimers_are_removed()
    {
        var guide = GuideSettings.Apply(
            Manual,
            GetReplacements(
                TimeSpan.FromMinutes(5), 3, 10_000, TimeSpan.FromSeconds(15), TimeSpan.FromDays(3),
                new MailOptions { Host = "smtp.example.com" }));
        Assert.Equal(
            Manual.Replace("four times", "4 times", StringComparison.Ordinal)
                .Replace("Ask the platform whether it sends these emails.", "", StringComparison.Ordinal)
                .Replace("The times and limits on this page are defaults, which the platform can change.", "", StringComparison.Ordinal),
            guide);
    }

    [Fact]
    public void Without_quick_retries_the_guide_promises_none()
    {
        var policy = new DeliveryPolicy(TimeSpan.FromMinutes(5), 3, 10, TimeSpan.FromDays(3), false) { HasQuickRetries = false };
        var guide = GuideSettings.Apply(Manual, GuideSettings.GetReplacements(policy, new DeliveryOptions(), new MailOptions()));
        Assert.DoesNotMatch("quick retr|backoff|counts as a failure", guide);
    }

    [Fact]
    public void With_late_retries_the_guide_gives_their_schedule()
    {
        var policy = new DeliveryPolicy(TimeSpan.FromMinutes(5), 3, 10, TimeSpan.FromDays(3), false)
        {
            RetrySuspendedFor = TimeSpan.FromDays(4),
        };
        var phrases = GuideSettings.GetReplacements(policy, new DeliveryOptions(), new MailOptions());
        var guide = GuideSettings.Apply(Manual, phrases);

        Assert.All(phrases.Keys, phrase => Assert.Contains(phrase, Manual, StringComparison.Ordinal));
        Assert.DoesNotMatch("until the next event|starts again with the next event", guide);
        Assert.Matches("For 4 days.*about 1 hour.*about 12 hours", guide);
        Assert.Contains("days later", guide, StringComparison.Ordinal);
    }

    private static IReadOnlyDictionary<string, string> GetReplacements(
        TimeSpan interval, int retries, int queueLimit, TimeSpan timeout, TimeSpan retention, MailOptions mail,
        params string[] sources) =>
        GuideSettings.GetReplacements(
            new DeliveryPolicy(interval, retries, queueLimit, retention, AllowHttp: false),
            new DeliveryOptions { Timeout = timeout, SourceAddresses = sources },
            mail);
}
