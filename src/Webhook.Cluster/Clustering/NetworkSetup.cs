using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using DotNetty.Common;
using Webhook.Messages;

namespace Webhook.Cluster.Clustering;

/// <summary>Configures Akka remoting and clustering.</summary>
public static class NetworkSetup
{
    /// <summary>The actor system's name, which is part of every node's address.</summary>
    public const string SystemName = SenderSystem.ClusterName;

    /// <summary>The cluster role of a node with <c>Delivery:Enabled=false</c>.</summary>
    public const string DeliveryOffRole = "delivery-off";

    /// <summary>
    /// How long the host waits for a node to stop. It covers the timeouts of all coordinated shutdown phases, including the
    /// hand-off, plus the remaining HTTP requests. A supervisor's stop timeout must be longer.
    /// </summary>
    public static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(90);

    /// <summary>The settings of <c>webhook.hocon</c>.</summary>
    public static Config Hocon { get; } = ConfigurationFactory.FromResource<ClusterOptions>("webhook.hocon");

    /// <summary>
    /// Adds remoting and clustering, and routes Akka's log to the host's logger. <see cref="ClusterJoinService"/> performs the
    /// join.
    /// </summary>
    public static AkkaConfigurationBuilder WithWebhookNetwork(
        this AkkaConfigurationBuilder builder, ClusterOptions options, RemotingOptions remoting, bool delivers = true)
    {
        // DotNetty's leak detector captures a stack trace for 1% of all buffers, which costs a busy node 1% of its CPU time.
        ResourceLeakDetector.Level = ResourceLeakDetector.DetectionLevel.Disabled;
        if (remoting.Tls.IsOn)
        {
            builder
                .AddSetup(
                    ClusterTls.Load(remoting.Tls.CertificatePath!, remoting.Tls.Password, remoting.Tls.AuthorityPath!).ToSetup())
                .AddHocon(TlsTransport.Hocon, HoconAddMode.Prepend);
        }

        if (remoting.ResolveToIPv6)
        {
            builder.AddHocon("akka.remote.dot-netty.tcp.dns-use-ipv6 = true", HoconAddMode.Prepend);
        }

        return builder
            .AddHocon(Hocon, HoconAddMode.Prepend)
            .AddHocon(PeerFailure.Timeouts(options.StableAfter + PeerFailure.ResolverDelay), HoconAddMode.Prepend)
            .ConfigureLoggers(loggers =>
            {
                loggers.AddLoggerFactory();
                loggers.ClearLoggers();
                loggers.AddLogger<HostLogger>();
            })
            .WithRemoting(new RemoteOptions
            {
                HostName = remoting.HostName,
                Port = remoting.Port,
                PublicHostName = string.IsNullOrEmpty(remoting.PublicHostName) ? remoting.HostName : remoting.PublicHostName,
            })
            .WithActors((system, _) => QuarantineCleanup.Install(system))
            .WithClustering(new Akka.Cluster.Hosting.ClusterOptions
            {
                Roles = delivers ? options.Roles : [.. options.Roles, DeliveryOffRole],
                // Shards move only to nodes with the newest version, so a rolling upgrade moves each shard once.
                AppVersion = typeof(NetworkSetup).Assembly.GetName().Version!.ToString(3),
            });
    }

    internal static bool Delivers(IEnumerable<string> roles) => !roles.Contains(DeliveryOffRole);
}
