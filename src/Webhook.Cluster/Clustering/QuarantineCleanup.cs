using System.Reflection;
using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Event;
using Akka.Remote;

namespace Webhook.Cluster.Clustering;

/// <summary>
/// Works around a bug in Akka.Remote 1.5.75. A quarantine stops an address's writer, but leaves it registered. When that writer
/// has ended, Akka unregisters its successor instead, and opens a second connection. A restarted peer may then read only from the
/// orphaned connection, and the resolver downs both nodes.
/// </summary>
/// <remarks>This is not an actor, because it must run inside the endpoint manager, before that gets its next message.</remarks>
internal sealed class QuarantineCleanup(IActorRefProvider provider, PropertyInfo actor, FieldInfo registry, FieldInfo writers)
    : MinimalActorRef
{
    private const BindingFlags AnyMember = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    public override ActorPath Path { get; } = provider.TempPath();

    public override IActorRefProvider Provider => provider;

    public static void Install(ActorSystem system, string writersField = "_writableToAddress")
    {
        var actor = typeof(ActorCell).GetProperty("Actor", AnyMember);
        var registry = Type.GetType("Akka.Remote.EndpointManager, Akka.Remote")?.GetField("_endpoints", AnyMember);
        var writers = registry?.FieldType.GetField(writersField, AnyMember);
        if (actor is null || registry is null || writers is null || writers.FieldType != typeof(Dictionary<IActorRef, Address>))
        {
            system.Log.Warning(
                "The workaround for orphaned connections is off, because Akka.Remote's private fields have changed. A node that "
                    + "restarts during a network partition may fail to rejoin; if so, restart it again.");
            return;
        }

        var cleanup = new QuarantineCleanup(((ExtendedActorSystem)system).Provider, actor, registry, writers);
        system.EventStream.Subscribe(cleanup, typeof(QuarantinedEvent));
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        var publisher = InternalCurrentActorCellKeeper.Current is { } cell ? actor.GetValue(cell) : null;
        if (message is not QuarantinedEvent quarantined || publisher?.GetType() != registry.DeclaringType)
        {
            return;
        }

        var addresses = (Dictionary<IActorRef, Address>)writers.GetValue(registry.GetValue(publisher))!;
        foreach (var (writer, _) in addresses.Where(entry => entry.Value.Equals(quarantined.Address)).ToList())
        {
            addresses.Remove(writer);
        }
    }
}
