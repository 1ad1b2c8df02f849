using Akka.Hosting;
using Petabridge.Cmd.Cluster;
using Petabridge.Cmd.Cluster.Sharding;
using Petabridge.Cmd.Host;

namespace Webhook.Cluster.Hosting;

/// <summary>The optional Petabridge.Cmd host. Compiled only with <c>-p:PetabridgeCmd=true</c>.</summary>
public static partial class Node
{
    // The Petabridge.Cmd port has no authentication, and the library's default is to listen on every interface.
    static partial void AddPetabridgeCmd(AkkaConfigurationBuilder akka, int port) => akka.AddPetabridgeCmd(
        new PetabridgeCmdOptions { Host = "127.0.0.1", Port = port },
        cmd =>
        {
            cmd.RegisterCommandPalette(ClusterCommands.Instance);
            cmd.RegisterCommandPalette(ClusterShardingCommands.Instance);
        });
}
