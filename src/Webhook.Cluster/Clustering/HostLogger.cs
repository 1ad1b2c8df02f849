using Akka.Event;
using Akka.Hosting.Logging;

namespace Webhook.Cluster.Clustering;

/// <summary>
/// Forwards Akka's log to the host's logger, without misleading entries and those about connections that merely closed. Akka's
/// own log filters do not apply to this logger.
/// </summary>
internal sealed class HostLogger : LoggerFactoryLogger
{
    protected override bool Receive(object message) => (message is LogEvent entry && IsNoise(entry)) || base.Receive(message);

    private static bool IsNoise(LogEvent entry) => entry switch
    {
        // A TCP probe of the TLS port. Akka reports a peer that disconnects later in the handshake in the same way.
        Error { Cause: IOException { Message: "Channel is closed" }, LogClass.Name: "TcpServerHandler" } =>
            StartsWith(entry, "TLS handshake failed"),
        // The warnings from remoting and from the cluster remain.
        Error => StartsWith(entry, "Disassociated"),
        // Follows every failed inbound handshake, and adds nothing to the error, which has the address and the cause.
        Warning { LogClass.Name: "TcpServerHandler" } => StartsWith(entry, "Rejected incoming connection"),
        // Sharding's guess, repeated every second while the node is waiting to join. JoinStatus logs the real reason.
        Warning { LogClass.Name: "ShardRegion" } =>
            entry.Message.ToString()?.Contains("no seed-nodes configured", StringComparison.Ordinal) == true,
        _ => false,
    };

    private static bool StartsWith(LogEvent entry, string text) =>
        entry.Message.ToString()?.StartsWith(text, StringComparison.Ordinal) == true;
}

/// <summary>
/// Discards log entries before <see cref="HostLogger"/> starts and after it stops. Akka's default would write them to the console
/// even with <c>stdout-loglevel</c> off, and would block on a suspended terminal.
/// </summary>
internal sealed class SilentLogger : MinimalLogger
{
    protected override void Log(object message)
    {
    }
}
