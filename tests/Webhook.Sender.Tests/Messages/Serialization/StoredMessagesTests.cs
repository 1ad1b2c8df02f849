using System.Globalization;
using System.Text;
using Akka.Actor;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;
using Webhook.Messages;
using TextJson = System.Text.Json.JsonSerializer;
using TextJsonOptions = System.Text.Json.JsonSerializerOptions;

namespace Webhook.Tests.Messages.Serialization;

/// <summary>Messages that a sender stores with a general-purpose serializer.</summary>
public sealed class StoredMessagesTests(StoredMessagesTests.DefaultSystem akka) : IClassFixture<StoredMessagesTests.DefaultSystem>
{
    private const string DateText = "2020-01-02T03:04:05+02:00";
    private const string DateId = "2020-01-02T03:04:05-02:00";

    private static readonly JsonSerializerSettings SnakeCase = new()
    {
        ContractResolver = new DefaultContractResolver { NamingStrategy = new SnakeCaseNamingStrategy() },
    };

    private static readonly LessonCompleted Lesson = new(
        "customer-1",
        DateId,
        new User("1", "Zoë", "")
        {
            ExtUid = DateText,
            CustomFields = new CustomFields().Add("Grade", 2.50m).Add(DateText, DateText).AddJson("$type", "[1e3, null]"),
        },
        new Lesson("1000", DateText) { RetakeScore = 85 },
        DateTimeOffset.Parse("2026-03-01T09:30:00.1234567+05:30", CultureInfo.InvariantCulture))
    {
        Score = 0.8750m,
        ScorePercent = 87.50m,
        StartedAt = DateTimeOffset.Parse(DateText, CultureInfo.InvariantCulture),
        ViaPathId = DateText,
    };

    private static readonly Rejected Rejection = new("customer-1", DateId, RejectReason.OutboxFull, null, DateText)
    {
        RetryAfter = TimeSpan.FromSeconds(1.5),
    };

    public static TheoryData<string> Serializers => ["akka", "newtonsoft", "newtonsoft-snake", "text-json", "text-json-web"];

    [Theory]
    [MemberData(nameof(Serializers))]
    public void A_stored_lesson_renders_the_same_bytes(string serializer)
    {
        decimal?[] scores = [null, 0, 1, 1.0m, 0.50m, 2m / 3, 0.0000001m, decimal.MaxValue];
        LessonCompleted[] lessons =
        [
            Lessons.Sample("customer-1", "event-1"),
            Lesson with { User = new User("1", "", "") },
            Lesson with { User = Lesson.User with { CustomFields = new CustomFields() } },
            .. scores.Select(score => Lesson with { Score = score, ScorePercent = score }),
        ];

        Assert.All(lessons, lesson => Assert.Equal(Render(lesson), Render(Copy(serializer, lesson))));
        Assert.Equal(lessons, Copy(serializer, lessons));
    }

    [Theory]
    [MemberData(nameof(Serializers))]
    public void A_stored_rendered_event_keeps_its_payload(string serializer)
    {
        var rendered = LessonPayload.ToRendered(Lesson) with { TraceParent = "trace" };
        var empty = rendered with { Payload = default };

        Assert.Equal("trace", Copy(serializer, rendered).TraceParent);
        Assert.Equal([rendered, empty], Copy(serializer, new EventBatch([rendered, empty])).Events);
    }

    [Theory]
    [MemberData(nameof(Serializers))]
    public void Stored_receipts_and_checkpoints_keep_their_types_and_values(string serializer)
    {
        Receipt[] receipts = [new Accepted("a", DateId), new Duplicate("a", DateId), Rejection, Rejection];
        var state = new CheckpointState("epoch", new Checkpoint(Lesson.CompletedAt, "epoch", 2, Incomplete: true));

        Assert.All(receipts, receipt => Assert.Equal(receipt, Copy(serializer, receipt)));
        Assert.Equal(Rejection, Copy(serializer, Rejection));
        Assert.Equal(receipts, Copy(serializer, new ReceiptBatch([.. receipts])).Receipts);
        Assert.Null(Copy(serializer, Tuple.Create<Receipt?>(null)).Item1);
        Assert.Equal(state, Copy(serializer, state));
    }

    [Theory]
    [InlineData("akka")]
    [InlineData("newtonsoft")]
    [InlineData("text-json")]
    public void What_version_0_12_stored_is_read_with_its_custom_fields(string serializer)
    {
        var stored = Released(serializer);

        Assert.Equal(Render(Lesson), Render(Read<LessonCompleted>(serializer, stored[0])));
        Assert.Equal(Rejection, Read<Rejected>(serializer, stored[1]));
    }

    [Fact]
    public void A_journal_of_version_0_12_recovers_and_an_event_without_its_payload_is_rejected()
    {
        var stored = Released("akka");

        Assert.Equal([Rejection, Rejection], Read<ReceiptBatch>("akka", stored[2]).Receipts);
        Assert.Equal(RejectReason.Invalid, EventCheck.Check(Read<RenderedEvent>("akka", stored[3])).Fault?.Reason);
    }

    [Fact]
    public void A_damaged_custom_field_is_an_error() => Assert.ThrowsAny<System.Text.Json.JsonException>(
        () => Read<CustomFields>("text-json", """{"Fields":[{"Key":"a","Value":"1,"}]}"""));

    private static string[] Released(string serializer) =>
        Repository.Read("tests", "Webhook.Sender.Tests", "Messages", "Serialization", "0.12.0", $"{serializer}.jsonl")
            .Split('\n');

    private static string Render(LessonCompleted lesson) => Encoding.UTF8.GetString(LessonPayload.Render(lesson));

    private T Copy<T>(string serializer, T value) => Read<T>(serializer, serializer switch
    {
        "akka" => Encoding.UTF8.GetString(akka.Serializer.ToBinary(value!)),
        "newtonsoft" => JsonConvert.SerializeObject(value),
        "newtonsoft-snake" => JsonConvert.SerializeObject(value, SnakeCase),
        "text-json" => TextJson.Serialize(value),
        _ => TextJson.Serialize(value, TextJsonOptions.Web),
    });

    private T Read<T>(string serializer, string json) => serializer switch
    {
        "akka" => akka.Serializer.FromBinary<T>(Encoding.UTF8.GetBytes(json)),
        "newtonsoft" => JsonConvert.DeserializeObject<T>(json)!,
        "newtonsoft-snake" => JsonConvert.DeserializeObject<T>(json, SnakeCase)!,
        "text-json" => TextJson.Deserialize<T>(json)!,
        _ => TextJson.Deserialize<T>(json, TextJsonOptions.Web)!,
    };

    public sealed class DefaultSystem : IDisposable
    {
        private readonly ActorSystem _system = ActorSystem.Create("service", "akka { loglevel = OFF, stdout-loglevel = OFF }");

        public Akka.Serialization.Serializer Serializer => _system.Serialization.FindSerializerFor(Lesson);

        public void Dispose() => _system.Dispose();
    }
}
