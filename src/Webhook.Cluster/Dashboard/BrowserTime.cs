using Microsoft.JSInterop;

namespace Webhook.Cluster.Dashboard;

/// <summary>Asks the browser about local times, because the server does not know the user's time zone.</summary>
internal static class BrowserTime
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    /// <summary>Returns null unless <paramref name="local"/> is a time from 1970 on.</summary>
    public static async Task<DateTimeOffset?> ParseLocalTimeAsync(
        this IJSRuntime browser, string? local, CancellationToken cancellation)
    {
        var milliseconds = await CallAsync<long?>(browser, "Date.parse", [local ?? ""], cancellation);
        return milliseconds >= 0 ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds.Value) : null;
    }

    /// <summary>Returns the last <paramref name="count"/> days, today included, and then tomorrow.</summary>
    public static Task<LocalDay[]> ListRecentDaysAsync(
        this IJSRuntime browser, DateTimeOffset now, int count, CancellationToken cancellation) =>
        CallAsync<LocalDay[]>(browser, "recentDays", [now.ToUnixTimeMilliseconds(), count], cancellation);

    private static async Task<T> CallAsync<T>(
        IJSRuntime browser, string function, object[] arguments, CancellationToken cancellation)
    {
        while (true)
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            timeout.CancelAfter(RetryInterval);
            try
            {
                return await browser.InvokeAsync<T>(function, timeout.Token, arguments);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                // Blazor never resends a call or a reply that a dropped connection has lost.
            }
        }
    }
}

/// <summary>A day in the browser's time zone. <paramref name="Date"/> has the form of a date field's value.</summary>
internal sealed record LocalDay(DateTimeOffset Start, string Label, string Date);
