using System.Globalization;
using System.Text.RegularExpressions;

namespace Webhook.Domain;

/// <summary>Formats times and durations for display.</summary>
internal static partial class TimeText
{
    private const string UtcFormat = "yyyy-MM-dd HH:mm 'UTC'";

    [GeneratedRegex(@"(\d{4}-\d\d-\d\d \d\d:\d\d UTC)")]
    private static partial Regex UtcTime { get; }

    /// <summary>Formats a relative time, such as <c>in 4 min</c> or <c>12 s ago</c>.</summary>
    public static string Format(DateTimeOffset time, DateTimeOffset now) =>
        time >= now ? $"in {Format(time - now)}" : $"{Format(now - time)} ago";

    /// <summary>Formats a rounded duration, such as <c>12 s</c>, <c>4 min</c>, <c>3 hours</c> or <c>2 days</c>.</summary>
    public static string Format(TimeSpan span) => span switch
    {
        { TotalSeconds: < 90 } => $"{Math.Ceiling(span.TotalSeconds):0} s",
        { TotalMinutes: < 90 } => $"{Math.Round(span.TotalMinutes):0} min",
        { TotalHours: < 48 } => CountText.Count((long)Math.Round(span.TotalHours), "hour"),
        _ => CountText.Count((long)Math.Round(span.TotalDays), "day"),
    };

    /// <summary>Formats a time for texts whose reader's time zone is unknown: <c>2026-03-01 12:40 UTC</c>.</summary>
    public static string Utc(DateTimeOffset time) => time.UtcDateTime.ToString(UtcFormat, CultureInfo.InvariantCulture);

    /// <summary>Splits a text into its words and the times that <see cref="Utc"/> has formatted.</summary>
    public static IEnumerable<(string? Words, DateTimeOffset? Time)> SplitAtTimes(string text) =>
        UtcTime.Split(text).Select<string, (string?, DateTimeOffset?)>(part =>
            DateTimeOffset.TryParseExact(
                part, UtcFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
                ? (null, time)
                : (part, null));

    /// <summary>Formats a short duration, such as <c>12 ms</c> or <c>1.5 s</c>.</summary>
    public static string Short(TimeSpan span) =>
        span.TotalSeconds < 1 ? $"{span.TotalMilliseconds:0} ms" : $"{span.TotalSeconds:0.0} s";

    /// <summary>Formats a countdown, such as <c>4:59</c> or <c>1:00:00</c>, which stops at zero.</summary>
    public static string Countdown(TimeSpan left)
    {
        var whole = TimeSpan.FromSeconds(Math.Ceiling(Math.Max(0, left.TotalSeconds)));
        return whole.TotalHours >= 1 ? $"{Math.Floor(whole.TotalHours)}:{whole:mm\\:ss}" : $"{whole:m\\:ss}";
    }
}
