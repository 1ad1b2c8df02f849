using System.Globalization;
using Microsoft.JSInterop;

namespace Webhook.Cluster.Dashboard;

/// <summary>Converts the values of a list's date fields. Cached, so that a refresh needs no round trip to the browser.</summary>
internal sealed class LocalDays
{
    private readonly Dictionary<DateOnly, DateTimeOffset?> _starts = [];

    /// <summary>Returns null for a malformed date, and for the years that the date fields do not allow.</summary>
    public static DateOnly? Parse(string? text)
    {
        var isDate = DateOnly.TryParseExact(text, "O", CultureInfo.InvariantCulture, DateTimeStyles.None, out var day);
        return isDate && day.Year is >= 2000 and < 3000 ? day : null;
    }

    /// <summary>Returns when the day starts in the browser's time zone; null without a day.</summary>
    public async Task<DateTimeOffset?> StartOfAsync(DateOnly? day, IJSRuntime browser, CancellationToken cancellation)
    {
        if (day is not { } date)
        {
            return null;
        }

        if (!_starts.TryGetValue(date, out var start))
        {
            start = await browser.ParseLocalTimeAsync($"{date.ToString("O", CultureInfo.InvariantCulture)}T00:00", cancellation);
            _starts[date] = start;
        }

        return start;
    }
}
