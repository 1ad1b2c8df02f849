using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Webhook.Delivery;
using Webhook.Messages;

namespace Webhook.Tests.Api.Description;

/// <summary>The payload is documented in many places. All of them must match what the product sends.</summary>
public sealed class OnePayloadTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Fact]
    public async Task Samples_schema_OpenAPI_docs_and_test_delivery_agree_on_the_payload()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync("payload-1", endpoint.Url);
        await shared.Node.OkAsync(HttpMethod.Post, "/v1/subscriptions/payload-1/test");
        var sent = Encoding.UTF8.GetString(Assert.Single(endpoint.All).Body);

        var sample = Repository.Read("docs", "lesson.json");
        var guide = GuideText.All;
        Assert.All(GuideText.CodeIn(guide, "json"), shown => Assert.Equal(sample, shown));
        Assert.Contains($"\nbody='{sent}'\n", Repository.Read("docs", "samples", "receivers", "post-sample.sh"), StringComparison.Ordinal);
        Assert.Contains("(lesson.json)", Repository.Read("docs", "sending-over-http.md"), StringComparison.Ordinal);
        Assert.Equal(sent, Canonical(sample));

        var schema = Repository.Read("docs", "lesson.schema.json");
        var validator = await NJsonSchema.JsonSchema.FromJsonAsync(schema);
        Assert.Empty(validator.Validate(sample));
        var fields = FieldsOf(JsonSerializer.Deserialize<JsonElement>(schema)).ToList();
        Assert.Equal(LeavesOf(sample).Order(StringComparer.Ordinal), fields.Select(f => f.Path).Order(StringComparer.Ordinal));
        Assert.All(fields, field =>
        {
            // Senders may omit the email address, but it is always delivered.
            var without = Without(sample, field.Path);
            Assert.Equal(field.Required, Canonical(without) is not { } canonical || LeavesOf(canonical).Contains(field.Path));
            Assert.Equal(field.Required, validator.Validate(without).Count > 0);
            Assert.Contains(
                $"\n| `{field.Path}` | {field.Type}{(field.Required ? ", required" : "")} | {field.Description} |\n",
                guide,
                StringComparison.Ordinal);
        });

        var description = await shared.Node.GetAsync("/openapi/v1.json");
        Assert.Equal(
            fields.Select(f => f with { Required = Canonical(Without(sample, f.Path)) is null }),
            FieldsOf(description.GetProperty("components").GetProperty("schemas").GetProperty("LessonCompleted")));
        var handedOver = description.GetProperty("paths").GetProperty("/v1/subscriptions/{id}/events");
        foreach (var call in new[] { handedOver, description.GetProperty("webhooks").GetProperty("lessonCompleted") })
        {
            var body = call.GetProperty("post").GetProperty("requestBody").GetProperty("content").GetProperty("application/json");
            Assert.Equal("#/components/schemas/LessonCompleted", body.GetProperty("schema").GetProperty("$ref").GetString());
            Assert.Equal(sent, Canonical(body.GetProperty("example").GetRawText()));
        }
    }

    /// <summary>The payload as it is sent, or null when it is refused.</summary>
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
                    property.Value.GetProperty("description").GetString()!)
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

    private sealed record Field(string Path, string Type, bool Required, string Description);
}
