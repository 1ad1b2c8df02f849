using System.CommandLine;
using System.Globalization;
using Webhook.Domain;

namespace Webhook.Cli;

/// <summary>Options such as <c>--since</c>, which take a date, a timestamp or a duration and yield a timestamp.</summary>
internal static class TimeOption
{
    public static Option<string?> Create(string name, string description) => new(name)
    {
        Description = $"{description}. Takes a date (2026-12-25 means 00:00 UTC), a timestamp, or a duration ago (2h, 3d)",
        HelpName = "time",
        CustomParser = result =>
        {
            var timestamp = ToTimestamp(result.Tokens.Single().Value, DateTimeOffset.UtcNow);
            if (timestamp is null)
            {
                result.AddError(
                    $"{name}: expected a date such as 2026-12-25, a timestamp with an offset such as 2026-12-25T14:30:00Z, or a "
                    + "duration such as 2h.");
            }

            return timestamp;
        },
    };

    /// <summary>Converts <paramref name="text"/> to a timestamp for the API. Returns null if it is not a time.</summary>
    public static string? ToTimestamp(string text, DateTimeOffset now)
    {
        text = text.Trim();
        if (DateOnly.TryParseExact(text, "yyyy-M-d", CultureInfo.InvariantCulture, DateTimeStyles.None, out var date))
        {
            return Format(date.ToDateTime(TimeOnly.MinValue, DateTimeKind.Utc));
        }

        // A duration needs a unit, because 14:30 could also be a time of day.
        if (text.Any(char.IsAsciiLetter) && TimeSpanText.TryParse(text, out var ago, out _))
        {
            return Format(ago < now - DateTimeOffset.UnixEpoch ? (now - ago).UtcDateTime : DateTime.UnixEpoch);
        }

        return TimestampText.Parse(text) is null ? null : text;
    }

    private static string Format(DateTime utc) => utc.ToString("O", CultureInfo.InvariantCulture);
}
