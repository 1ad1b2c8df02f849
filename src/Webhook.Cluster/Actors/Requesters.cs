using System.Diagnostics;
using Akka.Actor;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Actors;

/// <summary>The sender of a command or a query.</summary>
internal sealed class Requester(IActorRef sender) : IRequester
{
    public void Reply(object message) => sender.Tell(message);
}

/// <summary>The sender of an event. Holds the event's admission permit and its spans until the receipt is sent.</summary>
internal sealed class EventRequester(IActorRef sender, SubscriptionServices services, Activity? accepting) : IRequester
{
    private Activity? _writing;

    /// <summary>Takes a permit, and makes the acceptance span the event's trace parent.</summary>
    /// <returns>Null if too many events are waiting for the journal.</returns>
    public static EventRequester? TryAdmit(ref AcceptEvent accept, IActorRef sender, SubscriptionServices services)
    {
        var span = Tracing.Begin(
            "webhook accept", ActivityKind.Consumer, accept.TraceParent, accept.SubscriptionId, accept.EventId);
        if (span is not null)
        {
            // The span ends while the actor handles a later message, so other work must not become its child.
            Activity.Current = null;
            accept = accept with { TraceParent = span.Id };
        }

        if (services.Admission.Wait(0))
        {
            return new EventRequester(sender, services, span);
        }

        Tracing.SetRejection(span, RejectReason.Overloaded);
        span?.Dispose();
        return null;
    }

    public void WriteStarted()
    {
        if (accepting is not null)
        {
            _writing = Tracing.Source.StartActivity("webhook journal", ActivityKind.Internal, accepting.Context);
            Activity.Current = null;
        }
    }

    public void Reply(object message)
    {
        var receipt = (Receipt)message;
        if (receipt is Accepted)
        {
            FailPoint.Reach(FailPoint.BeforeReceipt);
        }

        services.Admission.Release();
        services.Receipts.Record(receipt);
        sender.Tell(receipt is Rejected rejected ? rejected.WithoutDetails() : receipt);
        _writing?.Dispose();
        Tracing.SetRejection(accepting, (receipt as Rejected)?.Reason);
        accepting?.Dispose();
    }
}
