using System.Globalization;
using System.Text.Json;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>
/// Parses the timestamps that people give to the API and the CLI: ISO 8601 with an offset, so that the time zone is never
/// guessed, or a date format that events allow.
/// </summary>
public static class TimestampText
{
    /// <summary>Returns the time in UTC; null if <paramref name="text"/> is null or invalid.</summary>
    public static DateTimeOffset? Parse(string? text)
    {
        if (text is null)
        {
            return null;
        }

        // An unencoded plus sign in a query arrives as a space. T and Z may also be lowercase.
        if (TryParseIso(text.Replace(' ', '+').ToUpperInvariant(), out var time))
        {
            return time;
        }

        var json = new Utf8JsonReader(JsonSerializer.SerializeToUtf8Bytes(text));
        json.Read();
        return DateReader.TryRead(json, out var parsed) is null ? parsed : null;
    }

    private static bool TryParseIso(string text, out DateTimeOffset time)
    {
        time = default;
        return text.Contains('T', StringComparison.Ordinal)
            && (text.EndsWith('Z') || text.LastIndexOfAny(['+', '-']) > text.IndexOf('T', StringComparison.Ordinal))
            && DateTimeOffset.TryParse(
                text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal, out time);
    }
}
