using Microsoft.JSInterop;

namespace Webhook.Cluster.Dashboard;

internal static class PageScripts
{
    /// <summary>Calls a function of the page's scripts. Returns the default value if the browser has disconnected.</summary>
    public static async Task<T?> TryInvokeAsync<T>(this IJSRuntime script, string function, params object?[] arguments)
    {
        try
        {
            return await script.InvokeAsync<T>(function, arguments);
        }
        catch (Exception e) when (e is JSDisconnectedException or OperationCanceledException)
        {
            return default;
        }
    }

    /// <inheritdoc cref="TryInvokeAsync{T}"/>
    public static Task TryInvokeVoidAsync(this IJSRuntime script, string function, params object?[] arguments) =>
        script.TryInvokeAsync<Microsoft.JSInterop.Infrastructure.IJSVoidResult>(function, arguments);
}
