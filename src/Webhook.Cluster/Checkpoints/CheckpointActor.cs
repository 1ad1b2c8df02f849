using Akka.Actor;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Cluster.Checkpoints;

/// <summary>Receives senders' checkpoint requests at <c>/user/outbox-checkpoints</c> on every node.</summary>
internal sealed class CheckpointActor(CheckpointService checkpoints) : UntypedActor
{
    /// <summary>Each outbox has one request in flight, but a sender that reconnects sends all that it has buffered.</summary>
    private const int MaxInFlight = 16;

    private const int MaxWaiting = CheckpointTable.MaxOutboxes;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly Queue<(CheckpointRequest Request, IActorRef ReplyTo)> _waiting = new();
    private int _inFlight;

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case CheckpointRequest when _waiting.Count >= MaxWaiting:
                Sender.Tell(new CheckpointRejected("Too many checkpoint requests are pending. Retry shortly."));
                break;
            case CheckpointRequest request:
                _waiting.Enqueue((request, Sender));
                break;
            case Handled handled:
                _inFlight--;
                handled.ReplyTo.Tell(handled.Reply);
                break;
            default:
                Unhandled(message);
                break;
        }

        while (_inFlight < MaxInFlight && _waiting.TryDequeue(out var next))
        {
            _inFlight++;
            // SQLite's driver blocks its caller.
            Task.Run(() => HandleAsync(next.Request, next.ReplyTo)).PipeTo(Self);
        }
    }

    private async Task<Handled> HandleAsync(CheckpointRequest request, IActorRef replyTo)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        try
        {
            var result = await checkpoints.HandleAsync(request, timeout.Token);
            return new Handled(result.IsRejected ? new CheckpointRejected(result.Rejection.Detail) : result.Value, replyTo);
        }
        catch (Exception e)
        {
            // The outbox logs a lasting fault.
            return new Handled(new CheckpointRejected($"The cluster's database failed: {DatabaseFault.Describe(e)}"), replyTo);
        }
    }

    private sealed record Handled(ICheckpointMessage Reply, IActorRef ReplyTo) : INoSerializationVerificationNeeded;
}
