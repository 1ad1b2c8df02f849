using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;

namespace Webhook.Messages.Serialization;

/// <summary>
/// Disables Akka's default JSON serializer by replacing it. That serializer instantiates any type named in a message, which
/// allows remote code execution. All of our messages have explicit serializers.
/// </summary>
public sealed class RefusedJsonSerializer : Serializer
{
    /// <summary>Used by Akka when there are no settings for the JSON serializer.</summary>
    public RefusedJsonSerializer(ExtendedActorSystem system)
        : base(system)
    {
    }

    /// <summary>Used by Akka when there are settings for the JSON serializer. The settings are ignored.</summary>
    public RefusedJsonSerializer(ExtendedActorSystem system, Akka.Configuration.Config settings)
        : base(system) => _ = settings;

    /// <summary>The id of the Akka serializer that this one replaces.</summary>
    public override int Identifier => 1;

    /// <inheritdoc />
    public override bool IncludeManifest => false;

    /// <inheritdoc />
    public override byte[] ToBinary(object obj) =>
        throw new SerializationException(
            $"{obj?.GetType().FullName} has no serializer binding, and the default JSON serializer is disabled.");

    /// <inheritdoc />
    public override object FromBinary(byte[] bytes, Type type) =>
        throw new SerializationException("The default JSON serializer is disabled, because it trusts type names in messages.");
}
