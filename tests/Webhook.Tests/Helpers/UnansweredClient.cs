using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Domain.Commands;

namespace Webhook.Tests;

internal static class UnansweredClient
{
    /// <summary>Creates a client for which messages of one type time out, as when a shard moves during a request.</summary>
    public static SubscriptionClient Create<TMessage>(ApiNode node) =>
        Through(node, region => Props.Create(() => new Proxy<TMessage>(region)));

    /// <summary>Creates a client whose messages go to an actor that stands in for the shard region.</summary>
    public static SubscriptionClient Through(ApiNode node, Func<IActorRef, Props> createProxy)
    {
        var region = node.Services.GetRequiredService<IRequiredActor<SubscriptionActor>>().ActorRef;
        var proxy = node.System.ActorOf(createProxy(region));
        return ActivatorUtilities.CreateInstance<SubscriptionClient>(node.Services, new Region(proxy));
    }

    private sealed class Proxy<TMessage> : ReceiveActor
    {
        public Proxy(IActorRef region)
        {
            Receive<TMessage>(_ => Sender.Tell(new CommandRejected(CommandError.Unavailable, null, "Request timed out.")));
            ReceiveAny(region.Forward);
        }
    }

    private sealed record Region(IActorRef ActorRef) : IRequiredActor<SubscriptionActor>
    {
        public Task<IActorRef> GetAsync(CancellationToken cancellationToken = default) => Task.FromResult(ActorRef);
    }
}
