using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Webhook.Messages;

namespace Webhook.Tests.Hosting.Remoting;

/// <summary>
/// Tests an untrusted peer on the remoting port: no object is instantiated and the node survives. One node gets all the
/// attacks and must still deliver after each.
/// </summary>
[Trait("Category", "Gate")]
public sealed class HostileClientTests(HostileTarget target) : IClassFixture<HostileTarget>
{
    private Address Address => target.Address;

    public static TheoryData<int, string, byte[]> Messages() => new()
    {
        { 1, Gadget.Manifest, Gadget.Json },
        { 1, "", Gadget.Json },
        { 1, "System.Diagnostics.Process, System.Diagnostics.Process", "{}"u8.ToArray() },
        { 3, "", [1, 2, 3] },
        { 2, "", [255, 255, 255] },
        { 6, "", [8, 1, 18, 255] },
        { 16, "no-such-manifest", [1] },
        { 22, "", [1, 2, 3] },
        { 8401, "lc1", "{\"subscription_id\":"u8.ToArray() },
        { 8401, "zz9", [0] },
        { 8402, "sc2", Gadget.Json },
        { 8403, "hb1", "{\"manifest\":\"hb1\"}\n{\"manifest\":\"hb1\"}\n"u8.ToArray() },
        { 8403, "er1", "{\"events\":[{\"subscription_id\":\"a\",\"event_id\":\"b\",\"length\":1000}]}\n{}"u8.ToArray() },
        { 8403, "er1", "{\"events\":[{\"subscription_id\":\"../no id/\",\"event_id\":\"\",\"length\":2}]}\n{}"u8.ToArray() },
        { 8403, "er1", "{\"events\":[]}\n"u8.ToArray() },
        { 8403, Gadget.Manifest, Gadget.Json },
        { 4711, Gadget.Manifest, Gadget.Json },
        { -1, new string('x', 10_000), new byte[100_000] },
        { 8401, "lc1", new byte[800_000] },
    };

    [Theory]
    [MemberData(nameof(Messages), DisableDiscoveryEnumeration = true)]
    public async Task A_message_of_any_serializer_and_manifest_creates_nothing_and_brings_nothing_down(int serializer, string manifest, byte[] bytes)
    {
        var before = Gadget.Created;
        using var stranger = HostileSystem.Claiming(serializer);
        foreach (var path in new[] { "/user/lesson-events", "/system/receptionist", "/system/cluster/core/daemon", "/system/sharding/subscription", "/remote" })
        {
            stranger.ActorSelection($"{Address}{path}").Tell(new Raw(manifest, bytes));
        }

        await AnsweredAsync(stranger);
        await DeliversAsync();
        Assert.Equal(before, Gadget.Created);
        await stranger.Terminate();
    }

    [Fact]
    public async Task Default_Akka_serializer_would_instantiate_the_rejected_object()
    {
        using var open = HostileSystem.Plain();
        var before = Gadget.Created;
        open.Serialization.Deserialize(Gadget.Json, 1, Gadget.Manifest);
        Assert.Equal(before + 1, Gadget.Created);
        await open.Terminate();
    }

    [Fact]
    public async Task Remote_deployment_by_an_untrusted_peer_is_blocked()
    {
        using var open = HostileSystem.Plain(name: "open");
        using var stranger = HostileSystem.Plain();
        Deploy(stranger, ((ExtendedActorSystem)open).Provider.DefaultAddress);
        await Eventually.TrueAsync(() => GadgetActor.Created == 1, "an open system is deployed to");
        Deploy(stranger, Address);
        await AnsweredAsync(stranger);
        await DeliversAsync();
        Assert.Equal(1, GadgetActor.Created);
        await stranger.Terminate();
        await open.Terminate();
    }

    public static TheoryData<byte[]> Frames()
    {
        var noise = new byte[300_000];
        new Random(4).NextBytes(noise);
        return
        [
            noise,
            "GET / HTTP/1.1\r\nHost: a\r\n\r\n"u8.ToArray(),
            Frame(int.MaxValue, noise),
            Frame(-1, noise),
            Frame(0, []),
            Frame(256_001, noise),
            Frame(64, new byte[64]),
            Frame(8, [255, 255, 255, 255, 255, 255, 255, 255]),
            // A handshake with a valid envelope and truncated contents.
            Frame(6, [0x12, 0x7f, 0x08, 0x01, 0x12, 0x7f]),
            Frame(1_000, [1]),
        ];
    }

    [Theory]
    // Enumerating these rows at discovery would make xunit serialize every byte, which takes many seconds.
    [MemberData(nameof(Frames), DisableDiscoveryEnumeration = true)]
    public async Task Invalid_frames_and_idle_connections_do_not_crash_the_node(byte[] bytes)
    {
        var connections = new List<TcpClient>();
        for (var i = 0; i < 50; i++)
        {
            var connection = new TcpClient();
            connections.Add(connection);
            await connection.ConnectAsync(IPAddress.Loopback, Address.Port!.Value);
            try
            {
                await connection.GetStream().WriteAsync(bytes);
            }
            catch (IOException)
            {
                // The node has already closed the connection.
            }
        }

        await DeliversAsync();
        connections.ForEach(c => c.Dispose());
        await DeliversAsync();
    }

    private static void Deploy(ActorSystem stranger, Address target) =>
        stranger.ActorOf(Props.Create(() => new GadgetActor()).WithDeploy(Akka.Actor.Deploy.None.WithScope(new RemoteScope(target))));

    /// <summary>Little-endian length, then the frame, as the transport writes them.</summary>
    private static byte[] Frame(int length, byte[] content)
    {
        var frame = new byte[4 + content.Length];
        BinaryPrimitives.WriteInt32LittleEndian(frame, length);
        content.CopyTo(frame, 4);
        return frame;
    }

    /// <summary>The node replies on the same connection, so all earlier messages have arrived. The reply may be raw bytes.</summary>
    private Task AnsweredAsync(ActorSystem stranger) => Eventually.TrueAsync(
        async () =>
        {
            try
            {
                var gateway = stranger.ActorSelection($"{Address}/user/lesson-events");
                return await gateway.Ask<object>(new Identify(1), TimeSpan.FromSeconds(2)) is ActorIdentity { Subject: not null } or Raw;
            }
            catch (AskTimeoutException)
            {
                return false;
            }
        },
        "the gateway answers");

    private async Task DeliversAsync()
    {
        var eventId = $"event-{Guid.NewGuid():N}";
        await using var sender = LessonEventSender.Connect(new LessonEventSenderOptions
        {
            ContactPoints = [$"{Address.Host}:{Address.Port}"],
            // The first exchange is slow, and a retry in the meantime would be a duplicate.
            FirstWait = TimeSpan.FromSeconds(20),
            LongestWait = TimeSpan.FromSeconds(20),
        });
        Assert.IsType<Accepted>(await sender.SendAsync(Lessons.Sample(HostileTarget.Subscription, eventId)).WaitAsync(TimeSpan.FromSeconds(30)));
        await Eventually.TrueAsync(() => target.Endpoint.All.Any(r => r.WebhookId == eventId), "the event is delivered");
    }
}
