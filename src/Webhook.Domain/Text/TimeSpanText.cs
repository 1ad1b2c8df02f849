using System.Globalization;
using System.Text.RegularExpressions;
using System.Xml;

namespace Webhook.Domain;

/// <summary>Parses durations such as <c>00:05:00</c>, <c>7.00:00:00</c>, <c>5m</c>, <c>1h 30m</c> and <c>PT5M</c>.</summary>
internal static partial class TimeSpanText
{
    /// <summary>The accepted formats, for error messages.</summary>
    public const string Form = "[days.]hours:minutes:seconds, such as 00:05:00, or a number with a unit, such as 5m";

    /// <summary>
    /// Parses a duration. If the text is ambiguous, <paramref name="reading"/> describes how it was interpreted; otherwise it is
    /// null.
    /// </summary>
    public static bool TryParse(string text, out TimeSpan span, out string? reading)
    {
        reading = null;
        text = text.Trim();
        if (!TryParseUnits(text, out span) && !TryParseClock(text, out span, out reading))
        {
            if (!TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out span))
            {
                return false;
            }

            reading = int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var days) ? $"{days} days" : null;
        }

        return true;
    }

    private static bool TryParseUnits(string text, out TimeSpan span)
    {
        span = default;
        try
        {
            if (text.StartsWith('P'))
            {
                // Years and months have no fixed length.
                span = XmlConvert.ToTimeSpan(text);
                return !text.Split('T')[0].AsSpan().ContainsAny('Y', 'M');
            }

            if (!Units().IsMatch(text))
            {
                return false;
            }

            foreach (Match part in Unit().Matches(text))
            {
                var number = double.Parse(part.Groups[1].ValueSpan, CultureInfo.InvariantCulture);
                span += part.Groups[2].Value.ToLowerInvariant() switch
                {
                    "ms" => TimeSpan.FromMilliseconds(number),
                    ['s', ..] => TimeSpan.FromSeconds(number),
                    ['m', ..] => TimeSpan.FromMinutes(number),
                    ['h', ..] => TimeSpan.FromHours(number),
                    _ => TimeSpan.FromDays(number),
                };
            }

            return true;
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            return false;
        }
    }

    /// <summary>Parses <c>hours:minutes[:seconds]</c>, because <c>TimeSpan.Parse</c> reads <c>24:00:00</c> as 24 days.</summary>
    private static bool TryParseClock(string text, out TimeSpan span, out string? reading)
    {
        (span, reading) = (default, null);
        if (Clock().Match(text) is not { Success: true } clock
            || !int.TryParse(clock.Groups[1].ValueSpan, NumberStyles.None, CultureInfo.InvariantCulture, out var hours)
            || hours > 1_000_000)
        {
            return false;
        }

        span = new TimeSpan(hours, int.Parse(clock.Groups[2].ValueSpan, CultureInfo.InvariantCulture), 0);
        if (clock.Groups[3].Success)
        {
            span += TimeSpan.FromSeconds(double.Parse(clock.Groups[3].ValueSpan, CultureInfo.InvariantCulture));
            reading = hours >= 24 ? $"{hours} hours" : null;
        }
        else
        {
            reading = $"{hours} hours and {span.Minutes} minutes";
        }

        return true;
    }

    [GeneratedRegex(
        @"^(\d{1,9}(\.\d{1,9})?\s*(ms|s|secs?|seconds?|m|mins?|minutes?|h|hrs?|hours?|d|days?)\s*)+$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex Units();

    [GeneratedRegex(@"(\d+(?:\.\d+)?)\s*([a-z]+)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Unit();

    [GeneratedRegex("^([0-9]{1,7}):([0-5]?[0-9])(?::([0-5]?[0-9](?:[.][0-9]{1,7})?))?$")]
    private static partial Regex Clock();
}
