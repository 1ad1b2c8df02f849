using Akka.Event;
using Akka.Hosting.Logging;

namespace Webhook.Cluster.Clustering;

/// <summary>
/// Forwards Akka's log to the host's logger, but drops "Disassociated" errors, because a closed connection is normal. The
/// warnings from remoting and from the cluster remain. Akka's own log filters do not apply to this logger.
/// </summary>
internal sealed class HostLogger : LoggerFactoryLogger
{
    protected override bool Receive(object message) =>
        (message is Error error && error.Message.ToString()?.StartsWith("Disassociated", StringComparison.Ordinal) == true)
        || base.Receive(message);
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
