using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Domain.Commands;

namespace Webhook.Tests;

/// <summary>Stands in for a node's shard region. Replies to some messages itself, and forwards the others.</summary>
internal sealed class ScriptedRegion : IRequiredActor<SubscriptionActor>
{
    private readonly ApiNode _node;

    public ScriptedRegion(ApiNode node, Func<object, bool> matches, object reply)
    {
        _node = node;
        var region = node.Services.GetRequiredService<IRequiredActor<SubscriptionActor>>().ActorRef;
        ActorRef = node.System.ActorOf(Props.Create(() => new Proxy(region, matches, reply, Reached)));
    }

    public IActorRef ActorRef { get; }

    /// <summary>The subscription of each forwarded message.</summary>
    public ConcurrentQueue<string?> Reached { get; } = new();

    /// <summary>Makes every request to one subscription throw.</summary>
    public static ScriptedRegion FailingFor(ApiNode node, string id) =>
        new(node, message => SubscriptionOf(message) == id, new Status.Failure(new InvalidOperationException()));

    public SubscriptionClient CreateClient() => ActivatorUtilities.CreateInstance<SubscriptionClient>(_node.Services, this);

    public Task<IActorRef> GetAsync(CancellationToken cancellationToken = default) => Task.FromResult(ActorRef);

    private static string? SubscriptionOf(object message) =>
        (message as ISubscriptionMessage)?.SubscriptionId ?? (message as GetEntityLocation)?.EntityId;

    private sealed class Proxy(IActorRef region, Func<object, bool> matches, object reply, ConcurrentQueue<string?> reached)
        : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (matches(message))
            {
                Sender.Tell(reply);
                return;
            }

            reached.Enqueue(SubscriptionOf(message));
            region.Forward(message);
        }
    }
}
