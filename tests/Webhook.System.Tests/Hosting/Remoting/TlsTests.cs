using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Akka.Actor;
using Akka.Remote;
using Akka.Remote.Transport.DotNetty;
using Webhook.Harness.Nodes;
using Webhook.Messages;
using Webhook.Tests.Messages;

namespace Webhook.Tests.Hosting.Remoting;

/// <summary>With TLS enabled, only certificates from the cluster's CA are accepted.</summary>
[Trait("Category", "Gate")]
public sealed class TlsTests(TlsCluster cluster) : IClassFixture<TlsCluster>
{
    private Address Address => cluster.Address;

    [Fact]
    public async Task Nodes_with_certificates_from_the_cluster_CA_join_and_deliver()
    {
        Assert.Equal("akka.ssl.tcp", Address.Protocol);
        await cluster.JoinsAndDeliversAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Peer_without_a_certificate_from_the_cluster_CA_cannot_join_or_send(bool withStrangeCertificate)
    {
        // The peer trusts any certificate, so only the node's rejection can keep it out.
        var tls = withStrangeCertificate ? new DotNettySslSetup(cluster.Strange, suppressValidation: true, requireMutualAuthentication: true) : null;
        var address = withStrangeCertificate ? Address : Address.WithProtocol("akka.tcp");
        using var stranger = HostileSystem.Plain(tls, "webhook", "akka.actor.provider = cluster");
        var failures = new Failures();
        stranger.EventStream.Subscribe(stranger.ActorOf(Props.Create(() => new Watcher(failures))), typeof(RemotingLifecycleEvent));
        Akka.Cluster.Cluster.Get(stranger).Join(address);
        var gateway = stranger.ActorSelection($"{address}/user/lesson-events");
        await Eventually.TrueAsync(
            async () =>
            {
                Assert.False(await IsAnsweredAsync(gateway), "a stranger was answered");
                return failures.Count > 0;
            },
            "the peer tried and was rejected",
            seconds: 60);
        Assert.Equal(1, await cluster.MembersAsync());
        await stranger.Terminate();
        await cluster.JoinsAndDeliversAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Peer_without_a_certificate_from_the_cluster_CA_cannot_read(bool withStrangeCertificate)
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPAddress.Loopback, Address.Port!.Value);
        await using var stream = new SslStream(connection.GetStream(), false, (_, certificate, _, _) => certificate is not null);
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        var read = 0;
        try
        {
            await stream.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    TargetHost = "node",
                    ClientCertificates = withStrangeCertificate ? [cluster.Strange] : null
                },
                timeout.Token);
            await stream.WriteAsync(new byte[64], timeout.Token);
            read = await stream.ReadAsync(new byte[64], timeout.Token);
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            // Which of the three steps fails depends on the version of TLS.
        }

        Assert.Equal(0, read);
        Assert.False(timeout.IsCancellationRequested, "the connection was left open");
    }

    [Fact]
    public async Task TCP_probes_are_not_logged_but_a_peer_without_TLS_is()
    {
        List<int> probes = [];
        foreach (var reset in new[] { false, true, false, true })
        {
            using var probe = await ConnectAsync();
            probe.LingerState = new LingerOption(reset, 0);
            probes.Add(((IPEndPoint)probe.LocalEndPoint!).Port);
        }

        // Connections are spread over a few threads. Once each thread has logged a later connection, it has handled its probes.
        for (var i = 0; i < 4; i++)
        {
            using var peer = await ConnectAsync();
            await peer.SendAsync("This is not TLS"u8.ToArray());
            await Eventually.TrueAsync(
                () => LinesAbout(((IPEndPoint)peer.LocalEndPoint!).Port).Any(line => line.Contains("handshake failed", StringComparison.Ordinal)),
                "the failed handshake is logged");
        }

        Assert.Empty(probes.SelectMany(LinesAbout));

        IEnumerable<string> LinesAbout(int port) => cluster.Log.Where(line => line.Contains($":{port}]", StringComparison.Ordinal));

        async Task<Socket> ConnectAsync()
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            // An ephemeral port could be one that an earlier test's log lines mention.
            socket.Bind(new IPEndPoint(IPAddress.Loopback, Ports.Free()));
            await socket.ConnectAsync(IPAddress.Loopback, Address.Port!.Value);
            return socket;
        }
    }

    [Fact]
    public async Task A_sender_keeps_working_after_a_connection_closes_during_the_handshake()
    {
        using var unavailable = new TcpRelay(Ports.Free());
        await using var sender = LessonEventSender.Connect(new LessonEventSenderOptions
        {
            ContactPoints = [$"127.0.0.1:{unavailable.Port}", $"{Address.Host}:{Address.Port}"],
            Tls = new SenderTlsOptions { CertificatePath = cluster.SenderCertificate, Password = "trial", AuthorityPath = cluster.Authority },
        });
        await Eventually.TrueAsync(() => unavailable.Accepted > 0, "the sender has tried the unavailable node");
        foreach (var eventId in new[] { "event-1", "event-2" })
        {
            var receipt = await sender.SendAsync(Lessons.Sample("nobody", eventId)).WaitAsync(TimeSpan.FromSeconds(60));
            Assert.Equal(RejectReason.NoSubscription, Assert.IsType<Rejected>(receipt).Reason);
        }
    }

    [Fact]
    public async Task A_node_logs_a_failed_outbound_handshake_and_keeps_working()
    {
        using var unavailable = new TcpRelay(Ports.Free());
        cluster.System.ActorSelection($"{Address.WithPort(unavailable.Port)}/user/lesson-events").Tell(new Identify(1));
        await Eventually.TrueAsync(
            () => cluster.Log.Any(line => line.Contains("handshake failed", StringComparison.Ordinal)
                && line.Contains($":{unavailable.Port}]", StringComparison.Ordinal)),
            "the failed handshake is logged");
        await cluster.JoinsAndDeliversAsync();
        Assert.Null(CoordinatedShutdown.Get(cluster.System).ShutdownReason);
    }

    [Fact]
    public void Certificate_from_another_CA_or_a_seed_without_TLS_prevents_startup()
    {
        var theirs = cluster.StrangeAuthority;
        Assert.Contains("was not issued by", Assert.Single(Faults(("Remoting:Tls:AuthorityPath", theirs))), StringComparison.Ordinal);
        Assert.Contains("akka.ssl.tcp://", Assert.Single(Faults(("Cluster:SeedNodes:0", "akka.tcp://webhook@127.0.0.1:4053"))), StringComparison.Ordinal);
        Assert.Empty(Faults(("Cluster:SeedNodes:0", "akka.ssl.tcp://webhook@127.0.0.1:4053")));
        Assert.StartsWith(
            "Webhook:Remoting:Tls:CertificatePath is missing",
            Assert.Single(Faults(("Remoting:Tls:CertificatePath", ""))),
            StringComparison.Ordinal);
        var fault = Assert.Throws<ArgumentException>(() => LessonEventSender.Connect(new LessonEventSenderOptions
        {
            ContactPoints = ["127.0.0.1:1"],
            Tls = new SenderTlsOptions { CertificatePath = cluster.SenderCertificate, Password = "wrong", AuthorityPath = cluster.Authority },
        }));
        Assert.StartsWith("CertificatePath cannot be read", fault.Message, StringComparison.Ordinal);
    }

    /// <summary>An undeliverable message may become a dead letter, which replies that the actor was not found.</summary>
    private static async Task<bool> IsAnsweredAsync(ActorSelection gateway)
    {
        try
        {
            return (await gateway.Ask<ActorIdentity>(new Identify(1), TimeSpan.FromSeconds(2))).Subject is not null;
        }
        catch (AskTimeoutException)
        {
            return false;
        }
    }

    private IReadOnlyList<string> Faults(params (string Key, string Value)[] settings) => OptionsFaults.Of(
    [
        ("Remoting:Tls:CertificatePath", cluster.NodeCertificate), ("Remoting:Tls:Password", "trial"), ("Remoting:Tls:AuthorityPath", cluster.Authority),
        .. settings,
    ]);

    private sealed class Failures
    {
        private int _count;

        public int Count => Volatile.Read(ref _count);

        public void Add() => Interlocked.Increment(ref _count);
    }

    private sealed class Watcher : ReceiveActor
    {
        public Watcher(Failures failures)
        {
            Receive<AssociationErrorEvent>(_ => failures.Add());
            Receive<DisassociatedEvent>(_ => failures.Add());
        }
    }
}
