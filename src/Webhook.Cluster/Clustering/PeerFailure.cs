using Akka;
using Akka.Actor;

namespace Webhook.Cluster.Clustering;

/// <summary>
/// Handles node failures. Once a node has been unreachable for <see cref="StableAfter"/>, the split-brain resolver (configured in
/// <c>webhook.hocon</c>) downs it, and its subscriptions restart on the remaining nodes. A downed node that is still running
/// exits.
/// </summary>
public static class PeerFailure
{
    /// <summary>How long a downed node may take to shut down gracefully.</summary>
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long a node must be unreachable before the other members take over its subscriptions.</summary>
    public static TimeSpan StableAfter => NetworkSetup.Hocon.GetTimeSpan("akka.cluster.split-brain-resolver.stable-after");

    /// <summary>
    /// Forces a downed node to exit if its graceful shutdown hangs. By then, its subscriptions run on other nodes.
    /// </summary>
    public static void ExitWhenDowned(CoordinatedShutdown shutdown) =>
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "end-though-downed", () =>
        {
            if (shutdown.ShutdownReason is CoordinatedShutdown.ClusterDowningReason { ExitCode: var code })
            {
                _ = Task.Delay(ShutdownTimeout).ContinueWith(_ => Environment.Exit(code), TaskScheduler.Default);
            }

            return Task.FromResult(Done.Instance);
        });
}
