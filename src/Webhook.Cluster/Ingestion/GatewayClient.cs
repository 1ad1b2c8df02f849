using Akka.Actor;
using Akka.Hosting;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Telemetry;
using Webhook.Messages;

namespace Webhook.Cluster.Ingestion;

/// <summary>Passes batches from HTTP requests to the gateway, so that they follow the same rules as events by remoting.</summary>
internal sealed class GatewayClient(
    ActorSystem system, IRequiredActor<LessonGateway> gateway, NodeShutdown shutdown, ReceiptRecorder recorder)
{
    /// <summary>The limit on the payloads of all requests that are waiting for receipts.</summary>
    internal const int MaxWaitingBytes = 64 * 1024 * 1024;

    private long _waitingBytes;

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

            if (events.Count == 0 || shutdown.Begun.IsCancellationRequested)
            {
                return [.. events.Select(rendered => Reject(rendered, NodeShutdown.TryAnotherNode))];
            }

            var done = new TaskCompletionSource<Receipt?[]>(TaskCreationOptions.RunContinuationsAsynchronously);
            // The overload with an expression would compile code for each request.
            var collector = system.ActorOf(Props.Create<ReceiptCollector>(gateway.ActorRef, events, done, TimeProvider.System));
            // A stopping shard region drops its buffered messages without replying.
            await using var stop = shutdown.HandedOff.Register(() => collector.Tell(PoisonPill.Instance));
            var receipts = await done.Task;
            return [.. events.Select((rendered, i) => receipts[i] ?? Reject(rendered, SubscriptionClient.TimeoutDetail))];
        }
        finally
        {
            Interlocked.Add(ref _waitingBytes, -bytes);
        }
    }

    /// <summary>Records an event that the sender rejected itself.</summary>
    public void Report(Rejected report) => gateway.ActorRef.Tell(report);

    private Rejected Reject(RenderedEvent rendered, string detail)
    {
        var rejected = new Rejected(rendered.SubscriptionId, rendered.EventId, RejectReason.Overloaded, null, detail);
        recorder.Record(rejected);
        return rejected;
    }
}
