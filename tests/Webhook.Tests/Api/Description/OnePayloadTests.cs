using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Webhook.Delivery;
using Webhook.Messages;

namespace Webhook.Tests.Api.Description;

/// <summary>The payload is documented in many places. All of them must match what the product sends.</summary>
public sealed class OnePayloadTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string SampleFile = "docs/lesson.json";
    private const string SchemaFile = "docs/lesson.schema.json";

    private static readonly string Sample = Repository.Read(SampleFile);
    private static readonly string Schema = Repository.Read(SchemaFile);

    private static List<Field> SchemaFields => [.. FieldsOf(JsonSerializer.Deserialize<JsonElement>(Schema))];

    [Fact]
    public async Task A_test_delivery_sends_the_sample_payload()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync("payload-1", endpoint.Url);

        await shared.Node.OkAsync(HttpMethod.Post, "/v1/subscriptions/payload-1/test");

        var sent = Encoding.UTF8.GetString(Assert.Single(endpoint.All).Body);
        Assert.True(sent == Canonical(Sample), $"SampleLesson.cs differs from {SampleFile}:\n{sent}\n{Canonical(Sample)}");
    }

    [Fact]
    public void The_manual_repeats_the_sample_payload_exactly()
    {
        foreach (var page in GuideText.Pages)
        {
            var copies = GuideText.CodeIn(Repository.Read("docs", page), "json");
            Assert.True(copies.All(copy => copy == Sample), $"The JSON in docs/{page} differs from {SampleFile}.");
        }

        AssertHas("docs/receiving.md", $"\nbody='{Canonical(Sample)}'\n");
        AssertHas("docs/samples/receivers/post-sample.sh", $"\nbody='{Canonical(Sample)}'\n");
        AssertHas("docs/sending-over-http.md", "(lesson.json)");
    }

    [Fact]
    public void The_sample_and_the_schema_have_the_declared_fields()
    {
        var declared = DeclaredFields(PayloadField.Root, "").ToList();

        AssertSame(SampleFile, declared.Select(field => field.Path), LeavesOf(Sample));
        AssertSame(SchemaFile, declared, SchemaFields.Select(field => new DeclaredField(field.Path, field.Kind, field.Max)));
    }

    [Fact]
    public async Task The_schema_accepts_the_sample_and_requires_the_fields_that_are_always_delivered()
    {
        var validator = await NJsonSchema.JsonSchema.FromJsonAsync(Schema);
        var errors = validator.Validate(Sample);
        Assert.True(errors.Count == 0, $"{SchemaFile} rejects {SampleFile}: {string.Join("; ", errors)}");
        foreach (var field in SchemaFields)
        {
            // Senders may omit the email address, but it is always delivered.
            var without = Without(Sample, field.Path);
            var isAlwaysDelivered = Canonical(without) is not { } canonical || LeavesOf(canonical).Contains(field.Path);
            var isRequired = validator.Validate(without).Count > 0;
            Assert.True(isRequired == isAlwaysDelivered, $"{SchemaFile} is wrong about whether {field.Path} is required.");
        }
    }

    [Fact]
    public void The_receiver_reference_describes_each_field_as_the_schema_does()
    {
        foreach (var field in SchemaFields)
        {
            var type = field.Required ? $"{field.Type}, required" : field.Type;
            AssertHas("docs/receiver-reference.md", $"\n| `{field.Path}` | {type} | {field.Description} |\n");
        }
    }

    [Fact]
    public async Task OpenAPI_has_the_schema_and_the_sample()
    {
        var description = await shared.Node.GetAsync("/openapi/v1.json");
        Assert.Equal(
            SchemaFields.Select(f => f with { Required = Canonical(Without(Sample, f.Path)) is null }),
            FieldsOf(description.GetProperty("components").GetProperty("schemas").GetProperty("LessonCompleted")));
        var send = description.GetProperty("paths").GetProperty("/v1/subscriptions/{id}/events");
        foreach (var call in new[] { send, description.GetProperty("webhooks").GetProperty("lessonCompleted") })
        {
            var body = call.GetProperty("post").GetProperty("requestBody").GetProperty("content").GetProperty("application/json");
            Assert.Equal("#/components/schemas/LessonCompleted", body.GetProperty("schema").GetProperty("$ref").GetString());
            Assert.Equal(Canonical(Sample), Canonical(body.GetProperty("example").GetRawText()));
        }
    }

    private static void AssertHas(string file, string text) =>
        Assert.True(Repository.Read(file).Contains(text, StringComparison.Ordinal), $"{file} lacks this text: {text}");

    private static void AssertSame<T>(string file, IEnumerable<T> declared, IEnumerable<T> documented)
    {
        string[] differences =
        [
            .. declared.Except(documented).Select(field => $"Only PayloadField.cs has {field}."),
            .. documented.Except(declared).Select(field => $"Only {file} has {field}."),
        ];
        Assert.True(differences.Length == 0, $"{file} differs from PayloadField.cs. {string.Join(' ', differences)}");
    }

    private static IEnumerable<DeclaredField> DeclaredFields(PayloadField[] fields, string path) => fields.SelectMany(field =>
        field.Fields is { } inner
            ? DeclaredFields(inner, $"{path}{field.Name}.")
            : [new DeclaredField(path + field.Name, field.Kind, field.Max)]);

    /// <summary>The payload as it is sent, or null if it is rejected.</summary>
    private static string? Canonical(string payload) =>
        EventCheck.Check(new RenderedEvent("payload-1", "event-1", Encoding.UTF8.GetBytes(payload))).Canonical is { } found
            ? Encoding.UTF8.GetString(PostBody.Encode(found.Payload).Span)
            : null;

    private static string Without(string payload, string path)
    {
        var root = JsonNode.Parse(payload)!.AsObject();
        var names = path.Split('.');
        names[..^1].Aggregate(root, (at, name) => at[name]!.AsObject()).Remove(names[^1]);
        return root.ToJsonString();
    }

    /// <summary>The fields of a payload, excluding the contents of custom fields.</summary>
    private static IEnumerable<string> LeavesOf(string payload) => LeavesOf(JsonSerializer.Deserialize<JsonElement>(payload), "");

    private static IEnumerable<string> LeavesOf(JsonElement value, string path) => value.EnumerateObject().SelectMany(field =>
        field.Value.ValueKind == JsonValueKind.Object && field.Name != "custom_fields" ? LeavesOf(field.Value, $"{path}{field.Name}.") : [path + field.Name]);

    private static IEnumerable<Field> FieldsOf(JsonElement schema, string path = "")
    {
        var required = schema.GetProperty("required").EnumerateArray().Select(name => name.GetString()).ToList();
        return schema.GetProperty("properties").EnumerateObject().SelectMany(property => property.Value.TryGetProperty("properties", out _)
            ? FieldsOf(property.Value, $"{path}{property.Name}.")
            : [
                new Field(
                    path + property.Name,
                    TypeOf(property.Value),
                    required.Contains(property.Name),
                    property.Value.GetProperty("description").GetString()!,
                    property.Value.TryGetProperty("maximum", out var max) ? max.GetInt32() : null)
            ]);
    }

    /// <summary>The type as the manual names it. Null is ignored, because in requests it only means that a field is missing.</summary>
    private static string TypeOf(JsonElement schema)
    {
        var type = schema.GetProperty("type");
        var name = type.ValueKind == JsonValueKind.Array ? type.EnumerateArray().Select(t => t.GetString()!).Single(t => t != "null") : type.GetString()!;
        return (schema.TryGetProperty("format", out var format) ? format.GetString() : null) switch
        {
            "date-time" => "date",
            "uri" => "URL",
            _ => name,
        };
    }

    private sealed record Field(string Path, string Type, bool Required, string Description, int? Max)
    {
        public FieldKind Kind => Type switch
        {
            "integer" or "number" => FieldKind.Number,
            "date" => FieldKind.Date,
            "object" => FieldKind.Object,
            "string" or "URL" => FieldKind.Text,
            _ => throw new NotSupportedException($"Add the type {Type} of {Path} to {nameof(OnePayloadTests)}."),
        };
    }

    private sealed record DeclaredField(string Path, FieldKind Kind, int? Max);
}
