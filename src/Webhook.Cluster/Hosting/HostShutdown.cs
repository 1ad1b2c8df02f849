using Webhook.Cluster.Telemetry;

namespace Webhook.Cluster.Hosting;

/// <summary>Ends a node's or a relay's host.</summary>
internal static partial class HostShutdown
{
    /// <summary>
    /// Waits until the host has stopped, and flushes its telemetry. Returns false if a service crashed or failed to stop.
    /// </summary>
    public static async Task<bool> WaitAsync(WebApplication host)
    {
        try
        {
            await host.WaitForShutdownAsync();
            return true;
        }
        catch (Exception e)
        {
            // The host rethrows the service's exception, which callers would mistake for a failed start.
            LogServiceFailed(host.Logger, e);
            return false;
        }
        finally
        {
            await TelemetrySetup.ShutDownAsync(host.Services);
        }
    }

    [LoggerMessage(LogLevel.Critical, "A background service failed; exiting")]
    private static partial void LogServiceFailed(ILogger log, Exception failure);
}
