using System.Diagnostics;
using Akka.Actor;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Actors;

/// <summary>The sender of a traced event, with the spans that stay open until its receipt is sent.</summary>
internal sealed class TracedSender(IActorRef sender, Activity accepting) : IDisposable
{
    private Activity? _writing;

    public IActorRef Sender => sender;

    /// <summary>Starts the acceptance span and makes it the event's trace parent. Null if the event is not traced.</summary>
    public static TracedSender? Begin(IActorRef sender, ref AcceptEvent accept)
    {
        if (Tracing.Begin("webhook accept", ActivityKind.Consumer, accept.TraceParent, accept.SubscriptionId, accept.EventId)
            is not { } activity)
        {
            return null;
        }

        // The span ends while the actor handles a later message, so other work must not become its child.
        Activity.Current = null;
        accept = accept with { TraceParent = activity.Id };
        return new TracedSender(sender, activity);
    }

    public void BeginWriting()
    {
        _writing = Tracing.Source.StartActivity("webhook journal", ActivityKind.Internal, accepting.Context);
        Activity.Current = null;
    }

    public void Dispose()
    {
        _writing?.Dispose();
        accepting.Dispose();
    }
}
