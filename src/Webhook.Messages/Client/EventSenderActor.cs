using Akka.Actor;
using Akka.Cluster.Tools.Client;

namespace Webhook.Messages;

/// <summary>Sends events to a node's gateway through a cluster client, batching events that arrive close together.</summary>
/// <remarks>
/// <see cref="ClusterClient"/> never returns to its initial contact points. If every node that it knows is gone, this actor
/// replaces it. That is also the only way to discard the messages that it has buffered.
/// </remarks>
internal sealed class EventSenderActor : UntypedActor
{
    /// <summary>The name of the gateway actor, which receives events on every node.</summary>
    public const string GatewayName = "lesson-events";

    private const string Gateway = "/user/" + GatewayName;

    private const string Checkpoints = "/user/" + CheckpointRequest.ActorName;

    /// <summary>The cluster client is replaced when retries have produced no receipt for this long.</summary>
    internal static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The shorter timeout after a cancellation. A disconnected client would send the cancelled event from its buffer once it
    /// reconnects, ahead of any older events that an outbox is resending.
    /// </summary>
    internal static readonly TimeSpan SilenceTimeoutAfterCancellation = TimeSpan.FromSeconds(2);

    private readonly Func<IEnumerable<ActorPath>, Props> _createClient;
    private readonly HashSet<ActorPath> _knownNodes;
    private readonly ReceiptReceivers _receivers;
    private readonly Func<TimeSpan> _silence;
    private readonly TimeProvider _clock;
    private readonly ActorBatcher<RenderedEvent> _batcher;

    private IActorRef _client;
    private IActorRef _batchReceiver = ActorRefs.Nobody;
    private long _clientSince;
    private bool _hasCancellation;

    /// <param name="createClient">Creates a cluster client that starts with the contact points and the given nodes.</param>
    /// <param name="knownNodes">The nodes discovered so far. The actor keeps this set up to date for its successor.</param>
    /// <param name="receipts">The calls that are waiting for a receipt.</param>
    /// <param name="silence">Returns how long the sender has been waiting without any receipt.</param>
    /// <param name="clock">Measures the cluster client's age.</param>
    public EventSenderActor(
        Func<IEnumerable<ActorPath>, Props> createClient, HashSet<ActorPath> knownNodes, PendingReceipts receipts,
        Func<TimeSpan> silence, TimeProvider clock)
    {
        _createClient = createClient;
        _knownNodes = knownNodes;
        _receivers = new ReceiptReceivers(Context, receipts);
        _silence = silence;
        _clock = clock;
        _client = StartClient();
        _batcher = new ActorBatcher<RenderedEvent>(
            EventBatch.MaxEvents, EventBatch.MaxBytes, EventBatch.SizeOf, events => Send(events, _batchReceiver),
            TimeProvider.System);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case PendingReceipt call:
                AddToBatch(call);
                break;
            case Retry retry:
                ReplaceSilentClient();
                // The retry must not overtake older events that are still waiting for their batch.
                _batcher.Send();
                Send([retry.Call.Event], _receivers.ForRetry(retry.Call));
                break;
            case Cancellation:
                _hasCancellation = true;
                ReplaceSilentClient();
                break;
            case Rejected report:
                _client.Tell(new ClusterClient.Send(Gateway, report, localAffinity: true), Self);
                break;
            case CheckpointRequest request:
                _client.Tell(new ClusterClient.Send(Checkpoints, request, localAffinity: true), Sender);
                break;
            case Unanswered:
                ReplaceSilentClient();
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

    private void AddToBatch(PendingReceipt call)
    {
        var receiver = _receivers.ForBatch(call);
        if (!ReferenceEquals(receiver, _batchReceiver))
        {
            _batcher.Send();
            _batchReceiver = receiver;
        }

        _batcher.Add(call.Event, Self);
    }

    private void ReplaceSilentClient()
    {
        var timeout = _hasCancellation ? SilenceTimeoutAfterCancellation : SilenceTimeout;
        if (_silence() >= timeout && _clock.GetElapsedTime(_clientSince) >= timeout)
        {
            _hasCancellation = false;
            // Events still buffered in the old client get no receipt, so they are retried.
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

    private void Send(IReadOnlyList<RenderedEvent> events, IActorRef receiver) =>
        _client.Tell(
            new ClusterClient.Send(Gateway, events is [var only] ? only : new EventBatch(events), localAffinity: true),
            receiver);

    /// <summary>A retried event. Retries are never batched, so a batch that a node cannot read costs only one retry.</summary>
    internal sealed record Retry(PendingReceipt Call) : INoSerializationVerificationNeeded;

    /// <summary>A checkpoint request got no reply. An idle sender has no other way to notice that its nodes are gone.</summary>
    internal sealed record Unanswered : INoSerializationVerificationNeeded
    {
        public static readonly Unanswered Instance = new();
    }

    /// <summary>A caller has cancelled an event that had no receipt yet.</summary>
    internal sealed record Cancellation : INoSerializationVerificationNeeded
    {
        public static readonly Cancellation Instance = new();
    }
}
