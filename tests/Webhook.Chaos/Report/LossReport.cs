using System.Globalization;
using System.Text.RegularExpressions;

namespace Webhook.Chaos.Report;

/// <summary>Reads what a node reports when its database has lost records.</summary>
internal static partial class LossReport
{
    public static bool IsLogLine(string line) => line.Contains("gone back in time", StringComparison.Ordinal);

    /// <summary>Describes what is wrong with the metric; null if resending from its time would recover every lost event.</summary>
    /// <param name="metrics">The response of <c>/metrics</c>.</param>
    /// <param name="lostFrom">When the standby stopped.</param>
    public static string? CheckMetric(string metrics, DateTimeOffset lostFrom)
    {
        var since = Gauge().Match(metrics) is { Success: true } match ? double.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture) : 0;
        var late = since - (lostFrom - DateTimeOffset.UnixEpoch).TotalSeconds;
        return since == 0 ? "has no metric for the lost records"
            : late > 0 ? $"dated the loss {late:0.0} s after the standby had stopped"
            : null;
    }

    [GeneratedRegex(@"^webhook_database_records_lost_since_seconds(?:\{.*\})? (\S+)", RegexOptions.Multiline)]
    private static partial Regex Gauge();
}
