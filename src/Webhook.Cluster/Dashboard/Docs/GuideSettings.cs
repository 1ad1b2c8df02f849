using System.Globalization;
using System.Text.RegularExpressions;
using Webhook.Cluster.Mail;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Cluster.Dashboard.Docs;

/// <summary>
/// Replaces the default settings in the receiver guide with this node's. The Markdown states defaults instead of placeholders,
/// because people also read it in the repository.
/// </summary>
internal static class GuideSettings
{
    private static readonly (TimeSpan Length, string Name)[] Units =
    [
        (TimeSpan.FromDays(1), "day"),
        (TimeSpan.FromHours(1), "hour"),
        (TimeSpan.FromMinutes(1), "minute"),
        (TimeSpan.FromSeconds(1), "second"),
    ];

    /// <summary>Maps each phrase that states a default to its replacement on this node.</summary>
    public static IReadOnlyDictionary<string, string> GetReplacements(
        DeliveryPolicy policy, DeliveryOptions delivery, MailOptions mail)
    {
        var phrases = new Dictionary<string, string>
        {
            ["3 retries, 5 minutes apart"] = policy.Retries switch
            {
                0 => "no retries",
                1 => $"one retry, after {FormatDuration(policy.Interval)}",
                _ => $"{policy.Retries} retries, {FormatDuration(policy.Interval)} apart",
            },
            ["5, 10, 15 minutes"] = policy.Retries == 0 ? "Never" : FormatDuration(policy.Interval, policy.Retries),
            ["5 minutes"] = FormatDuration(policy.Interval),
            ["15 seconds"] = FormatDuration(delivery.Timeout),
            ["3 days"] = FormatDuration(policy.Retention),
            ["four times"] = policy.Retries == 0 ? "once" : $"{1 + policy.Retries} times",
            ["10,000 events"] = policy.EventLimit.ToString("N0", CultureInfo.InvariantCulture) + " events",
            ["The times and limits on this page are defaults, which the platform can change."] = "",
            ["Ask the platform whether it sends these emails."] = "",
        };
        if (delivery.SourceAddresses is { Length: > 0 } sources)
        {
            phrases["ask the platform for its source addresses"] =
                $"add these source addresses: `{string.Join("`, `", sources)}`";
        }

        if (!policy.HasQuickRetries)
        {
            phrases["**Throttled.** The platform retries with exponential backoff."] = "**Failed.**";
            phrases["After 5 minutes without a delivery, a `429` counts as a failure."] = "All events wait for the next retry.";
            phrases["or a quick retry may"] = "may";
        }

        if (policy.RetrySuspendedFor > TimeSpan.Zero)
        {
            var first = LateRetryRules.FirstWait(policy);
            var period = FormatDuration(policy.RetrySuspendedFor);
            phrases["your events stay queued until the next event arrives."] =
                $"your events stay queued, and are retried at growing intervals for {period}. The next event also restarts "
                + "delivery.";
            phrases["It starts again with the next event,"] =
                $"For {period}, the oldest event is still retried: first after about {FormatDuration(first)}, and then at "
                + $"growing intervals of up to about {FormatDuration(LateRetryRules.LongestWait(policy))}. The portal shows the "
                + "next retry, or that the last one has failed. Delivery starts again when you accept a retry, with the next "
                + "event,";
            phrases["the platform sends the event again."] = "the platform sends the event again, possibly days later.";
        }

        if (!mail.IsOn)
        {
            phrases["To get outage emails, enter a contact email under **Settings** and verify it."] = "";
        }

        return phrases;
    }

    public static string Apply(string markdown, IReadOnlyDictionary<string, string> phrases) => Regex.Replace(
        markdown,
        string.Join('|', phrases.Keys.Select(phrase => $@"(?<!\w){Regex.Escape(phrase)}")),
        match => phrases[match.Value]);

    /// <summary>Formats a duration (<c>5 minutes</c>) or its first multiples (<c>5, 10, 15 minutes</c>).</summary>
    private static string FormatDuration(TimeSpan span, int count = 1)
    {
        var unit = Array.Find(Units, u => span.Ticks % u.Length.Ticks == 0);
        unit = unit == default ? Units[^1] : unit;
        var numbers = Enumerable.Range(1, count)
            .Select(i => (i * span / unit.Length).ToString("0.###", CultureInfo.InvariantCulture)).ToList();
        return $"{string.Join(", ", numbers)} {unit.Name}{(numbers[^1] == "1" ? "" : "s")}";
    }
}
