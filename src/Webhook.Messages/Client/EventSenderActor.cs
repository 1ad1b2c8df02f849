using Akka.Actor;
using Akka.Cluster.Tools.Client;

namespace Webhook.Messages;

/// <summary>
/// Sends events to the gateway of some node, by way of a cluster client: several that come in together as one batch.
/// </summary>
/// <remarks>
/// <see cref="ClusterClient"/> never returns to its initial contact points. If every node that it knows is gone, this actor
/// replaces it.
/// </remarks>
internal sealed class EventSenderActor : UntypedActor
{
    /// <summary>The name of the actor that takes events in, on every node.</summary>
    public const string GatewayName = "lesson-events";

    private const string Gateway = "/user/" + GatewayName;

    /// <summary>A client is replaced after so long without any receipt, though events are repeated.</summary>
    internal static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(30);

    private readonly Func<IEnumerable<ActorPath>, Props> _createClient;
    private readonly HashSet<ActorPath> _knownNodes;
    private readonly IActorRef _receipts;
    private readonly Func<TimeSpan> _silence;
    private readonly TimeProvider _clock;
    private readonly ActorBatcher<RenderedEvent> _batcher;

    private IActorRef _client;
    private long _clientSince;

    /// <param name="createClient">Creates a cluster client that begins with the contact points and the given nodes.</param>
    /// <param name="knownNodes">The nodes discovered so far. The actor keeps this set up to date for its successor.</param>
    /// <param name="receipts">Takes the receipts.</param>
    /// <param name="silence">For how long no receipt has come in.</param>
    /// <param name="clock">Tells how old the client is.</param>
    public EventSenderActor(
        Func<IEnumerable<ActorPath>, Props> createClient, HashSet<ActorPath> knownNodes, IActorRef receipts,
        Func<TimeSpan> silence, TimeProvider clock)
    {
        _createClient = createClient;
        _knownNodes = knownNodes;
        _receipts = receipts;
        _silence = silence;
        _clock = clock;
        _client = StartClient();
        _batcher = new ActorBatcher<RenderedEvent>(
            EventBatch.EventsAtMost, EventBatch.BytesAtMost, EventBatch.BytesOf, Send, TimeProvider.System);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case RenderedEvent rendered:
                _batcher.Add(rendered, Self);
                break;
            case Repeat repeat:
                ReplaceSilentClient();
                Send([repeat.Event]);
                break;
            case ContactPoints known:
                _knownNodes.Clear();
                _knownNodes.UnionWith(known.ContactPointsList);
                break;
            case ContactPointAdded added:
                _knownNodes.Add(added.ContactPoint);
                break;
            case ContactPointRemoved removed:
                _knownNodes.Remove(removed.ContactPoint);
                break;
            case Flush:
                _batcher.Send();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void ReplaceSilentClient()
    {
        if (_silence() >= SilenceTimeout && _clock.GetElapsedTime(_clientSince) >= SilenceTimeout)
        {
            // The events that it still holds have no receipt, so they are repeated.
            Context.Stop(_client);
            _client = StartClient();
        }
    }

    private IActorRef StartClient()
    {
        _clientSince = _clock.GetTimestamp();
        var client = Context.ActorOf(_createClient(_knownNodes));
        client.Tell(SubscribeContactPoints.Instance);
        return client;
    }

    private void Send(IReadOnlyList<RenderedEvent> events) =>
        _client.Tell(
            new ClusterClient.Send(Gateway, events is [var only] ? only : new EventBatch(events), localAffinity: true),
            _receipts);

    /// <summary>An event that is sent again. It travels alone, so that nodes that do not know batches yet get it, too.</summary>
    internal sealed record Repeat(RenderedEvent Event) : INoSerializationVerificationNeeded;
}
