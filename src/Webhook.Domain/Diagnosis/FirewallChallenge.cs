using System.Collections.Frozen;

namespace Webhook.Domain;

/// <summary>
/// Recognizes a firewall that responded in place of the endpoint. Some bot checks return 202, although the endpoint's code never
/// ran. Only headers count, because real handlers return pages too.
/// </summary>
public static class FirewallChallenge
{
    internal const string Advice = "A firewall or bot check blocked the request. Allow POST requests to this URL.";

    private static readonly (string Header, string Name)[] Firewalls =
        [("x-amzn-waf-action", "AWS WAF"), ("SG-Captcha", "SiteGround"), ("cf-mitigated", "Cloudflare")];

    private static readonly FrozenSet<string> Errors = Enumerable.Range(200, 100)
        .SelectMany(_ => Firewalls, (status, firewall) => Describe(firewall.Name, status))
        .ToFrozenSet();

    /// <summary>Returns the firewall's name, or null if the headers show no challenge.</summary>
    /// <param name="header">Looks up a response header; returns an empty string if it is missing.</param>
    public static string? Find(Func<string, string> header)
    {
        foreach (var firewall in Firewalls)
        {
            if (header(firewall.Header) is { Length: > 0 } values
                && values.Split(',', StringSplitOptions.TrimEntries).Any(IsChallenge))
            {
                return firewall.Name;
            }
        }

        return null;
    }

    /// <summary>The error of an attempt whose 2xx response came from a firewall.</summary>
    /// <remarks>If you reword this, <see cref="IsError"/> must still recognize the stored errors.</remarks>
    public static string Describe(string firewall, int status) =>
        $"{firewall} returned HTTP {status} in place of the endpoint. {Advice}";

    /// <summary>Whether <paramref name="error"/> is from <see cref="Describe"/>, and so has no text from the response.</summary>
    internal static bool IsError(string? error) => error is not null && Errors.Contains(error);

    private static bool IsChallenge(string value) =>
        value.Equals("challenge", StringComparison.OrdinalIgnoreCase)
        || value.Equals("captcha", StringComparison.OrdinalIgnoreCase);
}
