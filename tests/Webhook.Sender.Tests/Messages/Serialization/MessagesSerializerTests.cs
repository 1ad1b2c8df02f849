using System.Runtime.Serialization;
using Akka.Actor;
using Akka.TestKit.Xunit2;
using CsCheck;
using Webhook.Messages;
using Webhook.Messages.Serialization;

namespace Webhook.Tests.Messages;

public sealed class MessagesSerializerTests : TestKit
{
    private const string Id = "customer-1";

    private static readonly Checkpoint SampleCheckpoint = new(
        new DateTimeOffset(2026, 3, 1, 12, 0, 0, 250, TimeSpan.Zero), "epoch-1", Resending: 7, Incomplete: true);

    public MessagesSerializerTests()
        : base(MessagesSerializer.Config)
    {
    }

    public static TheoryData<object> Messages() =>
    [
        new RenderedEvent(Id, "event-1", "{\"a\":\"\\n\"}\n\0"u8.ToArray()),
        new EventBatch([new RenderedEvent(Id, "event-1", "{\"a\":\"\\n\"}\n"u8.ToArray()), new RenderedEvent("customer-2", "event-1", "{}"u8.ToArray())]),
        new ReceiptBatch(
            [
                new Accepted(Id, "event-1"),
                new Duplicate(Id, "event-2"),
                new Rejected(Id, "event-3", RejectReason.TooLarge, null, "It is too large.")
            ]),
        new Accepted(Id, "event-1"),
        new Duplicate(Id, "event-1"),
        new Rejected(Id, "event-1", RejectReason.Invalid, "lesson.title", "It is missing; it is required."),
        new CheckpointRequest("lessons-1"),
        new CheckpointState("epoch-2", SampleCheckpoint),
        new CheckpointRejected("The database is unavailable."),
    ];

    [Fact]
    public void Checkpoint_write_and_missing_checkpoint_keep_their_wire_format()
    {
        GoldenFile.Check(MessagesSerializer.Table, "messages", new CheckpointRequest("lessons-1", SampleCheckpoint), "write");
        GoldenFile.Check(MessagesSerializer.Table, "messages", new CheckpointState("epoch-2"), "missing");
    }

    [Theory]
    [MemberData(nameof(Messages))]
    public void Wire_format_matches_the_golden_file(object message) => GoldenFile.Check(MessagesSerializer.Table, "messages", message);

    public static TheoryData<object> Repeatable()
    {
        var full = new Rejected(Id, "event-1", RejectReason.OutboxFull, null, "It is full.") { RetryAfter = TimeSpan.FromSeconds(1.5) };
        return [full, new ReceiptBatch([full])];
    }

    [Theory]
    [MemberData(nameof(Repeatable))]
    public void RetryAfter_keeps_its_wire_format(object message) =>
        GoldenFile.Check(MessagesSerializer.Table, "messages", message, "retry");

    [Fact]
    public void Every_manifest_has_a_golden_file() =>
        Assert.Equal(MessagesSerializer.Table.Manifests.Order(StringComparer.Ordinal), GoldenFile.ManifestsOf("messages"));

    [Fact]
    public void A_typed_event_is_rendered_as_it_is_sent_and_arrives_rendered()
    {
        var lesson = Lessons.Sample(Id, "event-1");
        var serializer = Assert.IsType<MessagesSerializer>(Sys.Serialization.FindSerializerFor(lesson));
        var arrived = serializer.FromBinary(serializer.ToBinary(lesson), serializer.Manifest(lesson));
        Assert.Equal(LessonPayload.ToRendered(lesson), arrived);
    }

    [Fact]
    public void Hostile_bytes_raise_a_SerializationException_and_nothing_else()
    {
        var manifests = Gen.OneOf(Gen.OneOf("lc1", "lb1", "ra1", "rd1", "rr1", "rb1", "kq1", "ks1", "kr1"), Gen.String[0, 5]);
        Gen.Select(manifests, Gen.Byte.Array[0, 200]).Seeded().Sample((manifest, bytes) =>
        {
            try
            {
                MessagesSerializer.Table.Read(bytes, manifest);
                return true;
            }
            catch (SerializationException)
            {
                return true;
            }
        });
    }

    [Fact]
    public void Default_JSON_serializer_is_disabled_in_both_directions()
    {
        var serializer = Assert.IsType<RefusedJsonSerializer>(Sys.Serialization.FindSerializerFor(new Dictionary<string, string>()));
        Assert.Equal(1, serializer.Identifier);
        Assert.Throws<SerializationException>(() => serializer.ToBinary("text"));
        Assert.Throws<SerializationException>(() => serializer.FromBinary("{\"$type\":\"System.IO.FileInfo\"}"u8.ToArray(), typeof(object)));
        Assert.NotNull(new RefusedJsonSerializer((ExtendedActorSystem)Sys));
    }
}
