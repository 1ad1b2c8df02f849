using System.Net;

namespace Webhook.Messages;

internal static class LoopbackHost
{
    /// <summary>Whether <paramref name="host"/> is <c>localhost</c> or a loopback address. IPv6 brackets are optional.</summary>
    public static bool Is(string host) =>
        host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(host.Trim('[', ']'), out var address) && IPAddress.IsLoopback(address));
}
