using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Webhook.Messages;
using Webhook.Messages.Serialization;

namespace Webhook.Tests.Messages;

public sealed class BindingsConfigTests
{
    [Fact]
    public void BindingsConfig_adds_our_messages_and_keeps_the_services_own_serializers()
    {
        using var system = Create(MessagesSerializer.BindingsConfig);
        var serializer = system.Serialization.FindSerializerFor(new Course("c-1"));
        Assert.Equal(new Course("c-1"), serializer.FromBinary<Course>(serializer.ToBinary(new Course("c-1"))));
        Assert.Equal("DaemonMsgCreateSerializer", DeploymentSerializer(system));
        AssertBindsOurMessages(system);
    }

    [Fact]
    public void Config_also_disables_the_default_serializer_and_remote_deployment()
    {
        using var system = Create(MessagesSerializer.Config);
        Assert.Throws<SerializationException>(() => system.Serialization.Serialize(new Course("c-1")));
        Assert.Equal(nameof(RefusedDeploymentSerializer), DeploymentSerializer(system));
        AssertBindsOurMessages(system);
    }

    private static ActorSystem Create(Config fallback) => ActorSystem.Create("service", ConfigurationFactory
        .ParseString("""
            akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            """)
        .WithFallback(fallback));

    private static string DeploymentSerializer(ActorSystem system) =>
        system.Serialization.FindSerializerForType(Type.GetType("Akka.Remote.DaemonMsgCreate, Akka.Remote", throwOnError: true)).GetType().Name;

    private static void AssertBindsOurMessages(ActorSystem system) => Assert.All(
        [typeof(LessonCompleted), typeof(RenderedEvent), typeof(EventBatch), typeof(Accepted), typeof(Rejected), typeof(ReceiptBatch)],
        type => Assert.IsType<MessagesSerializer>(system.Serialization.FindSerializerForType(type)));

    public sealed record Course(string Id);
}
