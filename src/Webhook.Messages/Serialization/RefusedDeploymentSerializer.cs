using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;

namespace Webhook.Messages.Serialization;

/// <summary>
/// Disables remote deployment by replacing its serializer. Remote deployment would let a peer create an actor of any type in this
/// process.
/// </summary>
/// <param name="system">The actor system.</param>
public sealed class RefusedDeploymentSerializer(ExtendedActorSystem system) : Serializer(system)
{
    /// <summary>The id of the Akka serializer that this one replaces.</summary>
    public override int Identifier => 3;

    /// <inheritdoc />
    public override bool IncludeManifest => false;

    /// <inheritdoc />
    public override byte[] ToBinary(object obj) => throw new SerializationException("Remote deployment is disabled.");

    /// <inheritdoc />
    public override object FromBinary(byte[] bytes, Type type) =>
        throw new SerializationException("Remote deployment is disabled.");
}
