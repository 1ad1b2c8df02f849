using System.Net;
using Webhook.Cli;
using Webhook.Cluster.Api;
using Webhook.Cluster.Hosting.Options;

namespace Webhook.Cluster.Hosting;

/// <summary>Finds the local node for <c>webhook health</c>. Reads no other setting, because the check runs often.</summary>
internal static class ListenUrl
{
    private const string Setting = "Webhook:Http:Url";

    /// <inheritdoc cref="INodeHost.ReadListenUrl" />
    public static Uri? Read() => Read(ReadContainerArguments());

    internal static Uri? Read(string[] container)
    {
        // A relay's WEBHOOK_URL names the cluster, whose health says nothing about the relay.
        if (container.Contains(RelayCommand.Name) && container.Contains("outbox"))
        {
            return CommandLine.Create(new NodeHost()).Parse(container).GetValue(RelayCommand.Listen) is { } relay
                ? ToLocal(relay.AbsoluteUri)
                : throw new InvalidSettingsException("This container's relay serves no health check. Start it with --listen.");
        }

        try
        {
            var args = CommandLine.StartsNode(container) ? container : [];
            using var configuration = SettingsFiles.Load(args);
            return configuration[Setting]?.Trim() is { Length: > 0 } url ? ToLocal(url) : null;
        }
        catch (Exception e) when (StartupError.Describe(e) is { } error)
        {
            throw new InvalidSettingsException(error);
        }
    }

    /// <summary>Kestrel listens on loopback for every host but a specific IP address.</summary>
    internal static Uri ToLocal(string listenUrl) =>
        HttpOptions.Parse(listenUrl) is not { Port: > 0 } url
            ? throw new InvalidSettingsException($"{Setting} is not a URL with a fixed port. Specify the node with --url.")
        : IPAddress.TryParse(url.Host, out var address) && !address.Equals(IPAddress.Any) && !address.Equals(IPAddress.IPv6Any)
            ? url
        : new UriBuilder(url) { Host = "127.0.0.1" }.Uri;

    /// <summary>
    /// A container's health check inherits the node's environment, but not its arguments. They are those of process 1, which is
    /// the node or an init process that wraps it.
    /// </summary>
    private static string[] ReadContainerArguments()
    {
        try
        {
            return
            [
                .. File.ReadAllText("/proc/1/cmdline").TrimEnd('\0').Split('\0')
                    .SkipWhile(word => !word.EndsWith("Webhook.Cluster.dll", StringComparison.Ordinal)).Skip(1),
            ];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
