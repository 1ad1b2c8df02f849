using Webhook.Cluster.Problems;
using Webhook.Domain;

namespace Webhook.Cluster.Api.Requests;

/// <summary>Reads and rejects timestamps in queries and bodies.</summary>
internal static class TimeField
{
    /// <summary>The 422 response for an invalid timestamp.</summary>
    public static IResult Invalid(string field) =>
        Problem.Invalid(field, "Invalid timestamp. Use ISO 8601 with an offset, such as 2015-04-28T14:36:22Z.");

    /// <summary>Parses the <c>since</c> and <c>until</c> query parameters.</summary>
    /// <returns>An error response if either is invalid; otherwise null.</returns>
    public static IResult? ReadRange(string? since, string? until, out DateTimeOffset? from, out DateTimeOffset? to)
    {
        (from, to) = (TimestampText.Parse(since), TimestampText.Parse(until));
        return from is null && since is not null ? Invalid("since")
            : to is null && until is not null ? Invalid("until")
            : null;
    }
}
