using System.Globalization;
using System.Text;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Writes a delivery statement as CSV that spreadsheets open correctly.</summary>
internal static class StatementCsv
{
    public const string ContentType = "text/csv; charset=utf-8";

    /// <summary>Creates a streaming file download.</summary>
    public static IResult ToFile(
        string subscriptionId, DateTimeOffset? since, DateTimeOffset? until, IAsyncEnumerable<StatementLine> lines) =>
        Results.Stream(stream => WriteAsync(lines, stream), ContentType, GetFileName(subscriptionId, since, until));

    public static async Task WriteAsync(IAsyncEnumerable<StatementLine> lines, Stream stream)
    {
        // Spreadsheets need the byte order mark to detect UTF-8.
        await using var writer = new StreamWriter(
            stream, new UTF8Encoding(encoderShouldEmitUTF8Identifier: true), leaveOpen: true)
        {
            NewLine = "\r\n",
        };
        await writer.WriteLineAsync("number,event id,accepted (UTC),delivered (UTC),state");
        await foreach (var (e, state) in lines)
        {
            await writer.WriteLineAsync(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{e.Number},{FormatId(e.EventId)},{FormatTime(e.AcceptedAt)},{FormatTime(e.DeliveredAt)},{state}"));
        }
    }

    /// <summary>The name includes the month if the range is exactly one, in UTC.</summary>
    private static string GetFileName(string subscriptionId, DateTimeOffset? since, DateTimeOffset? until)
    {
        if (since?.UtcDateTime is { Day: 1, TimeOfDay.Ticks: 0 } start
            && until - since == TimeSpan.FromDays(DateTime.DaysInMonth(start.Year, start.Month)))
        {
            return string.Create(CultureInfo.InvariantCulture, $"statement-{subscriptionId}-{start:yyyy-MM}.csv");
        }

        return $"statement-{subscriptionId}.csv";
    }

    /// <summary>
    /// Writes an id as a text formula such as <c>="0012"</c>. Even in quotes, spreadsheets would read 0012 as a number, mar-12
    /// as a date and -a as a formula. Ids cannot contain quotes.
    /// </summary>
    private static string FormatId(string eventId) => eventId.Length == 0 ? "" : $"\"=\"\"{eventId}\"\"\"";

    private static string? FormatTime(DateTimeOffset? at) =>
        at?.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
}
