using System.Buffers.Text;
using System.Globalization;
using System.Security;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Webhook.Messages;

/// <summary>
/// Parses timestamps in the formats of common languages and databases. Ambiguous values, such as a time without a time zone or a
/// date whose day and month could be swapped, are rejected with an explanation.
/// </summary>
internal static partial class DateReader
{
    private const RegexOptions Options =
        RegexOptions.IgnoreCase
        | RegexOptions.IgnorePatternWhitespace
        | RegexOptions.CultureInvariant
        | RegexOptions.ExplicitCapture;

    /// <summary>Longer than any real timestamp format.</summary>
    private const int MaxLength = 100;

    /// <summary>The largest UTC offset of any time zone.</summary>
    private const int MaxOffsetHours = 14;

    /// <summary>
    /// Unix timestamps at or above this value are read as milliseconds. This is unambiguous: they would be too far in the future
    /// as seconds, and smaller values would be too far in the past as milliseconds.
    /// </summary>
    private const decimal MinUnixMillis = 100_000_000_000;

    /// <summary>
    /// The accepted range of years. It catches dates in other calendars, such as 2569 (Thai) or 1404 (Persian).
    /// </summary>
    private const int FirstYear = 1990, LastYear = 2100;

    private const string Months = "JanFebMarAprMayJunJulAugSepOctNovDec";

    /// <summary>Sentinel values that spreadsheets and databases use for an unset date.</summary>
    private static readonly DateTime[] SentinelDates = [new(1899, 12, 30), new(1900, 1, 1), new(1970, 1, 1)];

    /// <summary>Unambiguous time zone abbreviations. Others, such as CST and IST, have several meanings.</summary>
    private static readonly Dictionary<string, int> ZoneOffsets = new(StringComparer.OrdinalIgnoreCase)
    {
        ["WET"] = 0,
        ["WEST"] = 1,
        ["CET"] = 1,
        ["CEST"] = 2,
        ["EET"] = 2,
        ["EEST"] = 3,
    };

    /// <summary>Whether <paramref name="digits"/> is a year in the accepted range.</summary>
    public static bool IsYear(ReadOnlySpan<byte> digits) =>
        Utf8Parser.TryParse(digits, out int year, out _) && year is >= FirstYear and <= LastYear;

    /// <summary>Parses the reader's current value as a timestamp.</summary>
    /// <param name="value">A reader positioned on any JSON value.</param>
    /// <param name="timestamp">The timestamp, or null for an unset date.</param>
    /// <returns>An error message, or null on success.</returns>
    public static string? TryRead(Utf8JsonReader value, out DateTimeOffset? timestamp)
    {
        try
        {
            return Read(value, out timestamp);
        }
        catch (InvalidTimeZoneException e)
        {
            timestamp = null;
            return e.Message;
        }
    }

    /// <summary>Like <see cref="TryRead"/>, but returns only errors in the value.</summary>
    /// <exception cref="InvalidTimeZoneException">This machine cannot read its time zone data.</exception>
    public static string? Read(Utf8JsonReader value, out DateTimeOffset? timestamp)
    {
        timestamp = null;
        var text = value.TokenType == JsonTokenType.StartObject ? ReadPhpDateTime(value) : ValueTexts.ScalarText(value);
        if (text is null or { Length: > MaxLength })
        {
            return $"The value is {ValueTexts.Kind(value)}{(text is null ? "" : " that is too long for a date")}";
        }

        // TryGetDateTimeOffset would treat a timestamp without an offset as local time.
        var hasOffset = text.EndsWith('Z') || (text.Length > 10 && text.AsSpan(10).ContainsAny('+', '-'));
        try
        {
            var problem =
                hasOffset && value.TokenType == JsonTokenType.String && value.TryGetDateTimeOffset(out var at)
                    ? TryAccept(at.UtcDateTime, out timestamp)
                : NumberPattern().Match(text) is { Success: true } number ? TryReadNumber(number, out timestamp)
                : TryReadText(text, out timestamp);
            return problem is null ? null : $"\"{ValueTexts.Printable(text)}\" {problem}";
        }
        catch (Exception e) when (e is ArgumentOutOfRangeException or OverflowException)
        {
            return $"\"{ValueTexts.Printable(text)}\" is not a valid calendar date";
        }
    }

    /// <summary>Checks the year's range, and maps sentinel dates to null.</summary>
    private static string? TryAccept(DateTime utc, out DateTimeOffset? timestamp)
    {
        // A time zone conversion can shift a sentinel date by up to a day.
        var isSet = utc.Year > 1 && !Array.Exists(SentinelDates, day => (utc - day).Duration() <= TimeSpan.FromDays(1));
        timestamp = isSet ? new DateTimeOffset(utc, TimeSpan.Zero) : null;
        return isSet && utc.Year is < FirstYear or > LastYear
            ? $"is not between {FirstYear} and {LastYear} in the Gregorian calendar"
            : null;
    }

    private static string? TryReadNumber(Match number, out DateTimeOffset? timestamp)
    {
        timestamp = null;
        if (!decimal.TryParse(number.Groups["count"].ValueSpan, NumberStyles.Float, CultureInfo.InvariantCulture, out var count))
        {
            return "is not a date";
        }

        var isDotNet = number.Groups["ms"].Success;
        var unit = isDotNet || Math.Abs(count) >= MinUnixMillis ? TimeSpan.TicksPerMillisecond : TimeSpan.TicksPerSecond;
        var utc = DateTime.UnixEpoch.AddTicks((long)(count * unit));
        // Spreadsheet dates are day counts, which look like Unix times in early 1970. Only an exact sentinel means "unset".
        return !isDotNet && utc.Year is > 1 and < FirstYear && !SentinelDates.Contains(utc)
            ? $"is not a Unix time in seconds or milliseconds between {FirstYear} and {LastYear}"
            : TryAccept(utc, out timestamp);
    }

    private static string? TryReadText(string text, out DateTimeOffset? timestamp)
    {
        timestamp = null;
        var parts = DatePattern().Match(text);
        if (!parts.Success || (!parts.Groups["year"].Success && !parts.Groups["last"].Success))
        {
            return "is not a recognized date and time";
        }

        // Obsolete email date formats have two-digit years.
        var year =
            parts.Groups["year"].Length == 2
                ? 2000 + Number(parts, "year")
                : Number(parts, parts.Groups["year"].Success ? "year" : "last");
        var (month, day) = parts.Groups["name"] is { Success: true } name
            ? ((Months.IndexOf(name.Value[..3], StringComparison.OrdinalIgnoreCase) / 3) + 1, Number(parts, "day"))
            : (Number(parts, "month"), Number(parts, "day"));
        if (parts.Groups["first"].Success)
        {
            (day, month) = (Number(parts, "first"), Number(parts, "other"));
            if (day <= 12 && month <= 12 && day != month && parts.Groups["mark"].Value != ".")
            {
                return "is ambiguous: either the day or the month could be first";
            }

            (day, month) = month > 12 ? (month, day) : (day, month);
        }

        if (year <= 1 || Array.Exists(SentinelDates, unset => (unset.Year, unset.Month, unset.Day) == (year, month, day)))
        {
            // An unset date, which often has no time or time zone.
            return null;
        }

        if (!parts.Groups["hour"].Success)
        {
            return "has no time of day";
        }

        var hour = Number(parts, "hour");
        if (parts.Groups["half"] is { Success: true } half)
        {
            hour = (hour % 12) + (half.Value is "p" or "P" ? 12 : 0);
        }

        var (minute, second) = (Number(parts, "minute"), Number(parts, "second"));
        // 24:00 (the end of a day) and second 60 (a leap second) are valid, and roll over.
        if (hour > 24 || minute > 59 || second > 60 || (hour == 24 && minute + second > 0))
        {
            return "has an invalid time of day";
        }

        var local = new DateTime(year, month, day).AddHours(hour).AddMinutes(minute).AddSeconds(second)
            .AddTicks(long.Parse($"{parts.Groups["fraction"].Value}0000000"[..7], CultureInfo.InvariantCulture));
        if (TryReadZone(parts.Groups["zone"].Value.Trim(), local, out var offset) is { } problem)
        {
            return problem;
        }

        return TryAccept(local - offset, out timestamp);
    }

    private static string? TryReadZone(string zone, DateTime local, out TimeSpan offset)
    {
        offset = default;
        if (zone.Length == 0)
        {
            return "has no time zone";
        }

        var parts = OffsetPattern().Match(zone);
        if (parts.Groups["sign"].Success)
        {
            offset =
                new TimeSpan(Number(parts, "hours"), Number(parts, "minutes"), 0) * (parts.Groups["sign"].Value == "+" ? 1 : -1);
            return offset.Duration().TotalHours > MaxOffsetHours ? "has an invalid UTC offset" : null;
        }

        if (parts.Groups["utc"].Success)
        {
            return null;
        }

        if (ZoneOffsets.TryGetValue(zone, out var hours))
        {
            offset = TimeSpan.FromHours(hours);
            return null;
        }

        if (!IanaZonePattern().IsMatch(zone) || FindZone(zone) is not { } timeZone)
        {
            return "has an unknown or ambiguous time zone";
        }

        offset = timeZone.GetUtcOffset(local);
        return timeZone.IsAmbiguousTime(local) ? "is ambiguous: that time occurred twice when the clocks were set back" : null;
    }

    /// <summary>Returns null if the zone does not exist.</summary>
    /// <exception cref="InvalidTimeZoneException">This machine cannot tell, for example without a free file handle.</exception>
    private static TimeZoneInfo? FindZone(string id)
    {
        try
        {
            return TimeZoneInfo.FindSystemTimeZoneById(id);
        }
        catch (Exception e) when (e is TimeZoneNotFoundException or SecurityException)
        {
            // A folder's name, such as America/Argentina, gives a SecurityException. Windows has no IANA names without ICU.
            if (OperatingSystem.IsWindows() || TimeZoneInfo.TryFindSystemTimeZoneById("Europe/London", out _))
            {
                return null;
            }

            throw new InvalidTimeZoneException("The time zone data is missing.", e);
        }
    }

    /// <summary>Flattens a JSON-encoded PHP DateTime, which is an object with <c>date</c> and <c>timezone</c>.</summary>
    private static string? ReadPhpDateTime(Utf8JsonReader value)
    {
        string? date = null, zone = null;
        while (value.Read() && value.TokenType == JsonTokenType.PropertyName)
        {
            var (isDate, isZone) = (value.ValueTextEquals("date"u8), value.ValueTextEquals("timezone"u8));
            value.Read();
            date = isDate ? ValueTexts.ScalarText(value) : date;
            zone = isZone ? ValueTexts.ScalarText(value) : zone;
            value.Skip();
        }

        return date is null ? null : $"{date} {zone}".TrimEnd();
    }

    private static int Number(Match parts, string name) =>
        parts.Groups[name] is { Success: true } part ? int.Parse(part.ValueSpan, CultureInfo.InvariantCulture) : 0;

    /// <summary>Matches Unix time in seconds or milliseconds, and the legacy .NET format <c>/Date(…)/</c>.</summary>
    [GeneratedRegex(
        @"^ (?: (?<count> -?\d+ (?:\.\d+)? (?:e\+?\d+)? ) | (?<ms> /Date\( ) (?<count> -?\d+ ) (?:[+-]\d{4})? \)/ ) $",
        Options
    )]
    private static partial Regex NumberPattern();

    [GeneratedRegex(
        """
            ^ (?: [a-z]{3,9} ,? \s+ )??                                             # day of the week
            (?: (?<year>[+-]?\d{4}) (?<mark>[-/.]?) (?<month>\d{1,2}) \k<mark> (?<day>\d{1,2})
              | (?<first>\d{1,2}) (?<mark>[-/.]) (?<other>\d{1,2}) \k<mark> (?<year>\d{4})
              | (?<day>\d{1,2}) [\s-]
                (?<name>(?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)[a-z]*) [\s-] (?<year>\d{4} | \d\d\b)
              | (?<name>(?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)[a-z]*) \s+ (?<day>\d{1,2})
                (?: ,? \s+ (?<year>\d{4}) )? )
            (?: [T,\s] \s* (?: at \s+ )?
                (?<hour>\d{1,2}) :? (?<minute>\d\d) (?: :? (?<second>\d\d) (?: [.,] (?<fraction>\d+) )? )?
                (?: \s* (?<half>[ap]) \.? m\b \.? )? )?
            (?<zone>.*?) (?: \s (?<last>\d{4}) )? $
            """,
        Options
    )]
    private static partial Regex DatePattern();

    /// <summary>Matches UTC or an offset, optionally followed by the time zone's name.</summary>
    [GeneratedRegex(
        """
        ^ (?<utc>UTC|GMT|UT|Z)? \s* (?: (?<sign>[+-]) (?<hours>\d{1,2}) :? (?<minutes>\d\d)? )?
        (?: \s+ [a-z0-9+-]{2,5} | \s* \[ [^\]]* \] | \s* \( [^)]* \) )? (?: \s+ m=\S+ )? $
        """,
        Options)]
    private static partial Regex OffsetPattern();

    /// <summary>
    /// Matches IANA ids such as Europe/Berlin. The id is used as a file path, so the pattern prevents path traversal.
    /// </summary>
    [GeneratedRegex(@"^ [a-z]+ (?: / [a-z0-9_+-]+ ){1,2} $", Options)]
    private static partial Regex IanaZonePattern();
}
