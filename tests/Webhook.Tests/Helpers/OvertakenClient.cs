using Akka.Actor;
using Webhook.Cluster.Actors;

namespace Webhook.Tests;

internal static class OvertakenClient
{
    /// <summary>Creates a client whose first message of one type waits until another action has finished.</summary>
    public static SubscriptionClient Create<TMessage>(ApiNode node, Func<Task> action, Predicate<TMessage>? matches = null) =>
        UnansweredClient.Through(node, region => Props.Create(() => new Proxy<TMessage>(region, action, matches)));

    private sealed class Proxy<TMessage> : ReceiveActor
    {
        public Proxy(IActorRef region, Func<Task> action, Predicate<TMessage>? matches)
        {
            var hasRun = false;
            ReceiveAsync<TMessage>(
                message => !hasRun && (matches is null || matches(message)),
                async message =>
                {
                    hasRun = true;
                    await action();
                    region.Forward(message);
                });
            ReceiveAny(region.Forward);
        }
    }
}
