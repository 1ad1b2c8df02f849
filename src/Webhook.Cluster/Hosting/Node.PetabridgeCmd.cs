using Akka.Hosting;
using Petabridge.Cmd.Cluster;
using Petabridge.Cmd.Cluster.Sharding;
using Petabridge.Cmd.Host;

namespace Webhook.Cluster.Hosting;

/// <summary>The optional Petabridge.Cmd host. Compiled only with <c>-p:PetabridgeCmd=true</c>.</summary>
public static partial class Node
{
    // The Petabridge.Cmd port has no authentication, so it listens on loopback only.
    static partial void AddPetabridgeCmd(AkkaConfigurationBuilder akka) => akka
        .AddHocon("petabridge.cmd { host = \"127.0.0.1\", port = 9110 }", HoconAddMode.Prepend)
        .AddPetabridgeCmd(cmd =>
        {
            cmd.RegisterCommandPalette(ClusterCommands.Instance);
            cmd.RegisterCommandPalette(ClusterShardingCommands.Instance);
        });
}
