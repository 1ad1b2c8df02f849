using System.Diagnostics.CodeAnalysis;
using Akka;
using Akka.Actor;

namespace Webhook.Cluster.Clustering;

/// <summary>Signals the stages of this node's shutdown to code that accepts work or waits for replies.</summary>
[SuppressMessage(
    "Design",
    "CA1001",
    Justification = "The token sources have no timers to release, and their tokens are still used while the host is disposed."
)]
public sealed class NodeShutdown
{
    /// <summary>The error message for requests that arrive after the node has started to leave.</summary>
    public const string TryAnotherNode = "This node is leaving the cluster. Retry on another node.";

    private readonly CancellationTokenSource _begun = new();
    private readonly CancellationTokenSource _handedOff = new();

    /// <summary>Cancelled when the node starts to leave or is downed. From then on, it accepts no new work.</summary>
    public CancellationToken Begun => _begun.Token;

    /// <summary>Cancelled when the node's shard region has stopped. From then on, no more replies arrive.</summary>
    public CancellationToken HandedOff => _handedOff.Token;

    /// <summary>
    /// Hooks into the coordinated shutdown of <paramref name="system"/>. The gateway closes first, so that senders switch to
    /// another node while this node's subscriptions are handed off.
    /// </summary>
    internal void Follow(ActorSystem system, Action closeGateway, IActorRef region)
    {
        CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "close-gateway", () =>
        {
            _begun.Cancel();
            closeGateway();
            return Task.FromResult(Done.Instance);
        });
        region.WatchAsync().ContinueWith(_ => _handedOff.Cancel(), TaskScheduler.Default);
    }
}
