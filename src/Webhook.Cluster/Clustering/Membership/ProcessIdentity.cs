namespace Webhook.Cluster.Clustering;

/// <summary>
/// Identifies a node's process. An address is not enough: two containers with default settings share one, and so do a node and
/// its replacement.
/// </summary>
public sealed class ProcessIdentity
{
    private const string BootId = "/proc/sys/kernel/random/boot_id";
    private const string NetworkNamespace = "/proc/self/ns/net";

    private const string DeliveryOffPrefix = "delivery-off:";

    private readonly string? _listener;

    private ProcessIdentity(string? listener, bool delivers)
    {
        _listener = listener;
        Text = $"{(delivers ? "" : DeliveryOffPrefix)}{Guid.NewGuid():N} {listener}".TrimEnd();
    }

    /// <summary>The stored form: a random id, followed by the machine and port on which the process listens, if known.</summary>
    public string Text { get; }

    /// <summary>Creates this process's identity. Call it after the remoting port has been bound.</summary>
    public static ProcessIdentity ListeningOn(string hostName, int port, bool delivers = true) =>
        new(MachineNetwork() is { } network ? $"{network} {hostName}:{port}" : null, delivers);

    /// <summary>Whether delivery is enabled in both this process and <paramref name="other"/>, or in neither.</summary>
    public bool HasSameDeliveryMode(string? other) => IsDeliveryOff(Text) == IsDeliveryOff(other);

    /// <summary>
    /// Whether the process <paramref name="other"/> has certainly exited, because this process has bound the same port on the
    /// same machine.
    /// </summary>
    public bool Replaces(string? other) =>
        _listener is not null && other is not null && other != Text && other.EndsWith($" {_listener}", StringComparison.Ordinal);

    private static bool IsDeliveryOff(string? process) =>
        process?.StartsWith(DeliveryOffPrefix, StringComparison.Ordinal) == true;

    /// <summary>
    /// Identifies the current boot and network namespace, within which a port has only one listener. Null if the operating system
    /// does not expose them.
    /// </summary>
    private static string? MachineNetwork()
    {
        try
        {
            return new FileInfo(NetworkNamespace).LinkTarget is { } network
                ? $"{File.ReadAllText(BootId).Trim()} {network}"
                : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
