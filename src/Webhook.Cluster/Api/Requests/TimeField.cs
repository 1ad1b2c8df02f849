using System.Globalization;
using System.Text.Json;
using Webhook.Cluster.Problems;
using Webhook.Messages;

namespace Webhook.Cluster.Api.Requests;

/// <summary>
/// Parses timestamps in queries and bodies. Expects ISO 8601 with an offset, so that the time zone is never guessed, and also
/// accepts the date formats allowed in events.
/// </summary>
internal static class TimeField
{
    /// <summary>The 422 response for an invalid timestamp.</summary>
    public static IResult Invalid(string field) =>
        Problem.Invalid(field, "Invalid timestamp. Use ISO 8601 with an offset, such as 2015-04-28T14:36:22Z.");

    /// <summary>Parses the <c>since</c> and <c>until</c> query parameters.</summary>
    /// <returns>An error response if either is invalid; otherwise null.</returns>
    public static IResult? ReadRange(string? since, string? until, out DateTimeOffset? from, out DateTimeOffset? to)
    {
        (from, to) = (Read(since), Read(until));
        return from is null && since is not null ? Invalid("since")
            : to is null && until is not null ? Invalid("until")
            : null;
    }

    /// <summary>Parses a timestamp and converts it to UTC. Returns null if <paramref name="text"/> is null or invalid.</summary>
    public static DateTimeOffset? Read(string? text)
    {
        if (text is null)
        {
            return null;
        }

        // An unencoded plus sign in a query arrives as a space. T and Z may also be lowercase.
        if (TryParse(text.Replace(' ', '+').ToUpperInvariant(), out var time))
        {
            return time;
        }

        var json = new Utf8JsonReader(JsonSerializer.SerializeToUtf8Bytes(text));
        json.Read();
        return DateReader.TryRead(json, out var parsed) is null ? parsed : null;
    }

    private static bool TryParse(string text, out DateTimeOffset time)
    {
        time = default;
        return text.Contains('T', StringComparison.Ordinal)
            && (text.EndsWith('Z') || text.LastIndexOfAny(['+', '-']) > text.IndexOf('T', StringComparison.Ordinal))
            && DateTimeOffset.TryParse(
                text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal, out time);
    }
}
