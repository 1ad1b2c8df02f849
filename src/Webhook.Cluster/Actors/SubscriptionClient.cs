using Akka.Actor;
using Akka.Hosting;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Cluster.Actors;

/// <summary>
/// Sends events, commands and queries to subscriptions anywhere in the cluster. Messages for unknown subscriptions are rejected
/// without starting an actor.
/// </summary>
public sealed class SubscriptionClient(
    IRequiredActor<SubscriptionActor> region, SubscriptionDirectory directory, NodeShutdown shutdown,
    ReceiptRecorder recorder)
    : IOperatorNotifier
{
    internal const string TimeoutDetail =
        "Request timed out: the subscription is moving to another node, its node is low on memory, or the database is "
        + "unavailable. Retry shortly.";

    private static readonly CommandRejected ShuttingDown = new(CommandError.Unavailable, null, NodeShutdown.TryAnotherNode);

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Sends an event that passed <see cref="EventCheck"/>, or an operator notification, and returns the receipt. The event may
    /// still be accepted after <paramref name="cancellation"/> is cancelled.
    /// </summary>
    public async Task<Receipt> SendAsync(AcceptEvent accept, CancellationToken cancellation)
    {
        var reply = await AskAsync(accept, cancellation);
        if (!reply.IsRejected)
        {
            return reply.Value;
        }

        var rejection = reply.Rejection;
        var reason = rejection.Reason == CommandError.NotFound ? RejectReason.NoSubscription : RejectReason.Overloaded;
        var rejected = new Rejected(accept.SubscriptionId, accept.EventId, reason, null, rejection.Detail);
        if (accept.HappenedAt is null)
        {
            // Subscriptions count their own receipts. Operator notifications that have no subscription are not counted.
            recorder.Record(rejected);
        }

        return rejected;
    }

    /// <summary>Waits for the reply that the message names. <paramref name="cancellation"/> does not cancel a command.</summary>
    public async Task<Result<TReply>> AskAsync<TReply>(
        ISubscriptionMessage<TReply> message, CancellationToken cancellation, TimeSpan? timeout = null)
        where TReply : class
    {
        if (shutdown.Begun.IsCancellationRequested)
        {
            return ShuttingDown;
        }

        // A stopping shard region drops its buffered messages without replying.
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, shutdown.HandedOff);
        try
        {
            if (message is not PutSubscription && !await directory.ExistsAsync(message.SubscriptionId, linked.Token))
            {
                return new CommandRejected(CommandError.NotFound, "id", SubscriptionRules.NoSubscription);
            }

            var reply = await region.ActorRef.Ask<object>(message, timeout ?? DefaultTimeout, linked.Token);
            if (reply is SubscriptionStored)
            {
                directory.Remember(message.SubscriptionId);
            }

            return reply is CommandRejected rejected ? rejected : new Result<TReply>((TReply)reply);
        }
        catch (Exception e) when (e is AskTimeoutException || Database.IsFault(e))
        {
            return new CommandRejected(CommandError.Unavailable, null, TimeoutDetail);
        }
        catch (OperationCanceledException)
            when (shutdown.HandedOff.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            return ShuttingDown;
        }
    }

    /// <summary>
    /// Waits for a commit, and returns null once it has succeeded. Without one, a query can show an earlier change that has
    /// timed out, and that the standby has not confirmed.
    /// </summary>
    internal async Task<CommandRejected?> ConfirmStateAsync(string id, CancellationToken cancellation)
    {
        // A drop replies only after a commit, even for an id that no event has.
        var reply = await AskAsync(new DropEvent(id, EventId: ""), cancellation);
        return reply.Rejection is { Reason: CommandError.NotFound } ? null : reply.Rejection;
    }

    /// <summary>Pages through queued or parked events up to the query's limit.</summary>
    public async Task<Result<EventList>> GetHeldEventsAsync(GetHeldEvents query, CancellationToken cancellation)
    {
        var (events, limit) = (new List<EventView>(), query.Limit);
        while (true)
        {
            var reply = await AskAsync(query with { Limit = limit - events.Count }, cancellation);
            if (reply.Value is not { } page)
            {
                return reply;
            }

            events.AddRange(page.Events);
            if (page.Next is not { } next || events.Count >= limit)
            {
                return new EventList(events, page.Next);
            }

            query = query with { After = next };
        }
    }

    Task<Receipt> IOperatorNotifier.NotifyAsync(AcceptEvent notification) => SendAsync(notification, CancellationToken.None);
}
