using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Telemetry;
using Webhook.Messages;

namespace Webhook.Cluster.Ingestion;

/// <summary>Passes events from HTTP requests to the gateway, so that they follow the same rules as events by remoting.</summary>
internal sealed class GatewayClient(
    ActorSystem system, IRequiredActor<LessonGateway> gateway, NodeShutdown shutdown, ReceiptRecorder recorder)
{
    /// <summary>The limit on the payloads of all requests that are waiting for receipts.</summary>
    internal const int MaxWaitingBytes = 64 * 1024 * 1024;

    private static readonly TimeSpan StartupPeriod = TimeSpan.FromMinutes(1);

    private long _waitingBytes;
    private long _requests;

    /// <summary>
    /// Returns one receipt for each event, in order. An event without a timely receipt is <c>Overloaded</c>, although it may
    /// still be accepted.
    /// </summary>
    public async Task<IReadOnlyList<Receipt>> SendAsync(IReadOnlyList<RenderedEvent> events)
    {
        var bytes = events.Sum(static rendered => (long)rendered.Payload.Length);
        try
        {
            if (Interlocked.Add(ref _waitingBytes, bytes) > MaxWaitingBytes)
            {
                return [.. events.Select(rendered => Reject(rendered, "Too many events are pending. Retry the event."))];
            }

            var isLeaving = shutdown.Begun.IsCancellationRequested;
            if (events.Count == 0 || (isLeaving ? FindPeer() : SendLocally) is not { } send)
            {
                return [.. events.Select(rendered => Reject(rendered, NodeShutdown.TryAnotherNode))];
            }

            var done = new TaskCompletionSource<Receipt?[]>(TaskCreationOptions.RunContinuationsAsynchronously);
            // The overload with an expression would compile code for each request.
            var collector = system.ActorOf(
                Props.Create<ReceiptCollector>(send, events, done, TimeProvider.System, IsStartingAlone()),
                $"{ReceiptCollector.NamePrefix}{Interlocked.Increment(ref _requests)}");
            // A stopping shard region drops its buffered messages without replying.
            await using var stop = isLeaving ? default : shutdown.HandedOff.Register(() => collector.Tell(PoisonPill.Instance));
            var receipts = await done.Task;
            return [.. events.Select((rendered, i) => receipts[i] ?? Reject(rendered, SubscriptionClient.TimeoutDetail))];
        }
        finally
        {
            Interlocked.Add(ref _waitingBytes, -bytes);
        }
    }

    /// <summary>Asks the gateway directly, because a collector would add a quarter to the request's CPU time.</summary>
    public async Task<Receipt> SendAsync(RenderedEvent rendered)
    {
        // Unlike a batch, a single event gets a 503, so that a proxy or the sender can try another node.
        if (shutdown.Begun.IsCancellationRequested)
        {
            return Reject(rendered, NodeShutdown.TryAnotherNode);
        }

        try
        {
            var batch = new LessonGateway.LocalBatch([rendered]);
            return await gateway.ActorRef.Ask<Receipt>(batch, ReceiptCollector.Timeout, shutdown.HandedOff);
        }
        catch (AskTimeoutException)
        {
            return Reject(rendered, SubscriptionClient.TimeoutDetail);
        }
        catch (OperationCanceledException)
        {
            return Reject(rendered, NodeShutdown.TryAnotherNode);
        }
    }

    /// <summary>Records an event that the sender rejected itself.</summary>
    public void Report(Rejected report) => gateway.ActorRef.Tell(report);

    /// <summary>Such a node starts all shards, one after another, so one request's receipts can arrive seconds apart.</summary>
    private bool IsStartingAlone() => system.Uptime < StartupPeriod && Akka.Cluster.Cluster.Get(system).State.Members.Count == 1;

    private void SendLocally(IReadOnlyList<RenderedEvent> events, IActorRef replyTo) =>
        gateway.ActorRef.Tell(new LessonGateway.LocalBatch(events), replyTo);

    /// <summary>
    /// Returns a way to send events through another member; null if there is none. A proxy keeps sending requests to a leaving
    /// node until its port closes, which takes seconds.
    /// </summary>
    private Action<IReadOnlyList<RenderedEvent>, IActorRef>? FindPeer()
    {
        var cluster = Akka.Cluster.Cluster.Get(system);
        if (cluster.IsTerminated || cluster.SelfMember.Status is MemberStatus.Down or MemberStatus.Removed)
        {
            return null;
        }

        if (cluster.GetWorkingPeers().FirstOrDefault() is not { } peer)
        {
            return null;
        }

        var peerGateway = system.ActorSelection(new RootActorPath(peer) / "user" / LessonGateway.Name);
        return (events, replyTo) =>
        {
            // One at a time, because a whole request may not fit into a remoting frame.
            foreach (var rendered in events)
            {
                peerGateway.Tell(rendered, replyTo);
            }
        };
    }

    private Rejected Reject(RenderedEvent rendered, string detail)
    {
        var rejected = new Rejected(rendered.SubscriptionId, rendered.EventId, RejectReason.Overloaded, null, detail);
        recorder.Record(rejected);
        return rejected;
    }
}
