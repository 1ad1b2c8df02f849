using Akka.Actor;
using Akka.Hosting;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions;

/// <summary>
/// Sends events, commands and queries to subscriptions, wherever in the cluster they are, without waking those that never
/// existed.
/// </summary>
public sealed class SubscriptionClient(
    IRequiredActor<SubscriptionActor> region, SubscriptionDirectory directory, NodeShutdown shutdown, WebhookMeter meter)
{
    private const string NoAnswer = "No answer in time: the subscription is moving, or the database does not answer; try again.";

    private static readonly CommandRejected Leaving = new(CommandFault.Unavailable, null, NodeShutdown.TryAnotherNode);

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The receipt for an event that passed <see cref="EventCheck"/>, or for a notification to operators.</summary>
    /// <param name="accept">The event.</param>
    /// <param name="cancellation">Ends the wait. The event may be accepted all the same.</param>
    public async Task<Receipt> HandOverAsync(AcceptEvent accept, CancellationToken cancellation)
    {
        var answer = await AskAsync(accept, cancellation);
        if (answer is not CommandRejected refused)
        {
            return (Receipt)answer;
        }

        var reason = refused.Reason == CommandFault.NotFound ? RejectReason.NoSubscription : RejectReason.Overloaded;
        var rejected = new Rejected(accept.SubscriptionId, accept.EventId, reason, null, refused.Detail);
        if (accept.HappenedAt is null)
        {
            // Subscriptions count their own receipts. That operators have no subscription is not worth counting.
            meter.Answered(rejected);
        }

        return rejected;
    }

    /// <summary>The answer to <paramref name="message"/>: a reply, or a <see cref="CommandRejected"/>.</summary>
    /// <param name="message">A command or query.</param>
    /// <param name="cancellation">Ends the wait, not the command.</param>
    /// <param name="timeout">How long to wait; ten seconds if not given.</param>
    public async Task<object> AskAsync(ISubscriptionMessage message, CancellationToken cancellation, TimeSpan? timeout = null)
    {
        if (shutdown.Begun.IsCancellationRequested)
        {
            return Leaving;
        }

        // The region never answers messages that wait in it when it stops.
        using var ends = CancellationTokenSource.CreateLinkedTokenSource(cancellation, shutdown.HandedOff);
        try
        {
            if (message is not PutSubscription && !await directory.ExistsAsync(message.SubscriptionId, ends.Token))
            {
                return new CommandRejected(CommandFault.NotFound, "id", SubscriptionRules.NoSubscription);
            }

            var answer = await region.ActorRef.Ask<object>(message, timeout ?? DefaultTimeout, ends.Token);
            if (answer is SubscriptionStored)
            {
                directory.Remember(message.SubscriptionId);
            }

            return answer;
        }
        catch (Exception e) when (e is AskTimeoutException || Database.IsFault(e))
        {
            return new CommandRejected(CommandFault.Unavailable, null, NoAnswer);
        }
        catch (OperationCanceledException)
            when (shutdown.HandedOff.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            return Leaving;
        }
    }

    /// <summary>
    /// The held events that <paramref name="query"/> finds, up to its limit, however many pages that takes: an
    /// <see cref="EventList"/>, or a <see cref="CommandRejected"/>.
    /// </summary>
    public async Task<object> AskForHeldAsync(GetHeldEvents query, CancellationToken cancellation)
    {
        var (events, limit) = (new List<EventView>(), query.Limit);
        while (true)
        {
            var answer = await AskAsync(query with { Limit = limit - events.Count }, cancellation);
            if (answer is not EventList page)
            {
                return answer;
            }

            events.AddRange(page.Events);
            if (page.Next is not { } next || events.Count >= limit)
            {
                return new EventList(events, page.Next);
            }

            query = query with { After = next };
        }
    }
}
