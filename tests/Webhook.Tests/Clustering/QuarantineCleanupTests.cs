using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Remote;
using Akka.TestKit.Xunit2;
using Webhook.Cluster.Clustering;
using Webhook.Messages;

namespace Webhook.Tests.Clustering;

public sealed class QuarantineCleanupTests : TestKit
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    /// <summary>If the case without the workaround fails after an upgrade, Akka has fixed its bug.</summary>
    [Theory]
    [InlineData(true, false, 1)]
    [InlineData(true, true, 1)]
    [InlineData(false, false, 2)]
    public async Task Messages_after_a_quarantine_share_one_connection(bool hasWorkaround, bool usesTls, int connections)
    {
        using var folder = new TempFolder();
        var setup = ActorSystemSetup.Empty;
        if (usesTls)
        {
            using var authority = ShortKeys.Open(Path.Combine(folder.Path, "ca"));
            setup = setup.And(ClusterTls.Load(authority.Issue("node"), null, authority.CertificatePath).ToSetup());
        }

        // The peer can connect to the survivor, but advertises a port that never responds.
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        using var survivor = Start(publicPort: 0);
        using var peer = Start(((IPEndPoint)silent.LocalEndpoint).Port);
        if (hasWorkaround)
        {
            QuarantineCleanup.Install(survivor);
        }

        await peer.ActorSelection($"{survivor.Provider.DefaultAddress}/user").ResolveOne(Patience);
        var target = survivor.ActorSelection($"{peer.Provider.DefaultAddress}/user");
        var manager = (ActorRefWithCell)await survivor.ActorSelection("/system/endpointManager").ResolveOne(Patience);
        var stopped = Assert.Single(Writers());

        // The first message must reach the manager before it learns that the quarantined writer has ended.
        manager.Suspend();
        ((IRemoteActorRefProvider)survivor.Provider).Quarantine(peer.Provider.DefaultAddress, AddressUidExtension.Uid(peer));
        target.Tell(new Identify(null));
        manager.Resume();
        await Eventually.TrueAsync(() => !Writers().Contains(stopped), "the quarantined writer has ended");
        await manager.Ask<ActorIdentity>(new Identify(null), Patience);
        target.Tell(new Identify(null));
        await manager.Ask<ActorIdentity>(new Identify(null), Patience);

        // Each writer opens one connection.
        Assert.Equal(connections, Writers().Count);
        await Eventually.TrueAsync(silent.Pending, "the survivor is connecting");
        silent.Stop();
        await Task.WhenAll(survivor.Terminate(), peer.Terminate());

        List<IActorRef> Writers() =>
            [.. manager.Children.Where(child => child.Path.Name.StartsWith("reliableEndpointWriter", StringComparison.Ordinal))];

        ExtendedActorSystem Start(int publicPort)
        {
            var config = ConfigurationFactory.ParseString($$"""
                akka.loglevel = OFF
                akka.stdout-loglevel = OFF
                akka.actor.provider = remote
                akka.remote.flush-wait-on-shutdown = 100ms
                akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0, public-port = {{publicPort}} }
                """);
            config = usesTls ? config.WithFallback(TlsTransport.Hocon) : config;
            return (ExtendedActorSystem)ActorSystem.Create("webhook", setup.And(BootstrapSetup.Create().WithConfig(config)));
        }
    }

    [Fact]
    public void Missing_private_field_is_a_warning() =>
        EventFilter.Warning(contains: "workaround").ExpectOne(Patience, () => QuarantineCleanup.Install(Sys, "_renamed"));
}
