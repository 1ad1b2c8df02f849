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
        while (true)
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            timeout.CancelAfter(RetryInterval);
            try
            {
                var milliseconds = await browser.InvokeAsync<long?>("Date.parse", timeout.Token, local ?? "");
                return milliseconds >= 0 ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds.Value) : null;
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                // Blazor never resends a call or a reply that a dropped connection has lost.
            }
        }
    }
}
