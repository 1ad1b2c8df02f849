using System.Globalization;
using System.Text.RegularExpressions;
using Webhook.Cluster.Mail;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Cluster.Dashboard.Docs;

/// <summary>
/// The manual names the usual settings, since it is also read without a node. Here it gets those of this node.
/// </summary>
internal static class OwnSettings
{
    private static readonly (TimeSpan Length, string Name)[] Units =
    [
        (TimeSpan.FromDays(1), "day"),
        (TimeSpan.FromHours(1), "hour"),
        (TimeSpan.FromMinutes(1), "minute"),
        (TimeSpan.FromSeconds(1), "second"),
    ];

    /// <summary>What the manual says of settings, and what it says on this node.</summary>
    public static IReadOnlyDictionary<string, string> PhrasesOf(
        DeliveryPolicy policy, DeliveryOptions delivery, MailOptions mail)
    {
        var phrases = new Dictionary<string, string>
        {
            ["5, 10, 15 minutes"] = policy.Retries == 0 ? "Never" : TextOf(policy.Interval, policy.Retries),
            ["5 minutes"] = TextOf(policy.Interval),
            ["15 seconds"] = TextOf(delivery.Timeout),
            ["three days"] = TextOf(policy.Retention),
            ["four times"] = policy.Retries == 0 ? "once" : $"{1 + policy.Retries} times",
            ["The times on this page are the usual ones. The platform can choose others."] = "",
            ["Ask the platform whether it sends these mails."] = "",
        };
        if (delivery.SourceAddresses is { Length: > 0 } sources)
        {
            phrases["ask the platform which ones its requests come from"] =
                $"add those that the requests come from: `{string.Join("`, `", sources)}`";
        }

        if (!mail.IsOn)
        {
            phrases["To be told by mail when this happens, press **Settings** and enter a contact e-mail address. "
                + "The first mail asks you to confirm it."] = "";
        }

        return phrases;
    }

    /// <summary>The manual with these phrases in place of the usual ones.</summary>
    public static string Apply(string manual, IReadOnlyDictionary<string, string> phrases) => Regex.Replace(
        manual,
        string.Join('|', phrases.Keys.Select(phrase => $@"(?<!\w){Regex.Escape(phrase)}")),
        found => phrases[found.Value]);

    /// <summary><c>5 minutes</c>, or for several in a row <c>5, 10, 15 minutes</c>.</summary>
    private static string TextOf(TimeSpan span, int times = 1)
    {
        var unit = Array.Find(Units, u => span.Ticks % u.Length.Ticks == 0);
        unit = unit == default ? Units[^1] : unit;
        var numbers = Enumerable.Range(1, times)
            .Select(i => (i * span / unit.Length).ToString("0.###", CultureInfo.InvariantCulture)).ToList();
        return $"{string.Join(", ", numbers)} {unit.Name}{(numbers[^1] == "1" ? "" : "s")}";
    }
}
