using Akka;
using Akka.Actor;
using Webhook.Messages;

namespace Webhook.Cluster.Clustering;

/// <summary>Makes a node exit if it can never work again, so that its supervisor restarts it.</summary>
internal static class ExitRules
{
    /// <summary>How long a downed node may take to shut down. By then, its subscriptions run on other nodes.</summary>
    private static readonly TimeSpan DownedTimeout = TimeSpan.FromSeconds(10);

    /// <summary>A downed node's shard region stops shortly before its shutdown, which has its own exit code.</summary>
    private static readonly TimeSpan StopGracePeriod = TimeSpan.FromSeconds(10);

    /// <summary>Forces the process to exit if its shutdown hangs. Supervisors limit only those that they begin.</summary>
    public static void LimitShutdown(CoordinatedShutdown shutdown) =>
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "limit-shutdown", () =>
        {
            var (code, timeout) = shutdown.ShutdownReason is CoordinatedShutdown.ClusterDowningReason downed
                ? (downed.ExitCode, DownedTimeout)
                : (1, NetworkSetup.ShutdownTimeout + DownedTimeout);
            // Uses its own thread, because an exhausted thread pool may be why the shutdown hangs.
            new Thread(() =>
            {
                Thread.Sleep(timeout);
                ProcessExit.Now(code, $"Shutdown did not finish within {timeout.TotalSeconds} s. Exiting.");
            })
            {
                IsBackground = true,
                Name = "shutdown-limit",
            }.Start();
            return Task.FromResult(Done.Instance);
        });

    /// <summary>Shuts the node down if one of <paramref name="actors"/> stops. Nothing else would start it again.</summary>
    public static async Task RequireAsync(ActorSystem system, params IActorRef[] actors)
    {
        var shutdown = CoordinatedShutdown.Get(system);
        var stopped = await await Task.WhenAny(actors.Select(async actor =>
        {
            await actor.WatchAsync();
            return actor;
        }));
        await system.WhenTerminated.EndsWithinAsync(StopGracePeriod);
        if (shutdown.ShutdownReason is null && !system.WhenTerminated.IsCompleted)
        {
            await shutdown.Run(new StoppedActorReason(stopped.Path.ToStringWithoutAddress()));
        }
    }
}

/// <summary>The shutdown reason of a node that has lost an actor that it needs.</summary>
internal sealed class StoppedActorReason(string path) : CoordinatedShutdown.Reason
{
    public override int ExitCode => 1;

    /// <summary>The error message for the operator.</summary>
    public override string ToString() => $"The actor {path} stopped, and the node cannot work without it. Restart the node.";
}
