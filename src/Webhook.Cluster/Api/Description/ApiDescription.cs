using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using Microsoft.OpenApi.Reader;
using Webhook.Cluster.Subscriptions;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Api.Description;

/// <summary>
/// Adds the details that route metadata cannot express to <c>/openapi/v1.json</c>, so that generated clients are correct.
/// </summary>
internal static class ApiDescription
{
    private const string Lesson = "LessonCompleted";
    private const string Key = "key";

    /// <summary>The OpenAPI description of the webhook request that customers receive.</summary>
    private const string Delivery = """
        {
          "post": {
            "tags": ["Deliveries"],
            "operationId": "LessonCompleted",
            "summary": "A learner completed a lesson; sent to the subscription's callback URL",
            "description": "The page /docs of every node says how to receive it.",
            "security": [{ "authorization": [] }, {}],
            "parameters": [
              { "name": "webhook-id", "in": "header", "required": true, "schema": { "type": "string" },
                "description": "The event's id, the same in every attempt." },
              { "name": "webhook-timestamp", "in": "header", "required": true, "schema": { "type": "integer", "format": "int64" },
                "description": "When the request was sent, in seconds since 1970." },
              { "name": "webhook-sequence", "in": "header", "required": true,
                "schema": { "type": "integer", "format": "int64" },
                "description": "The event's number, counted from 1 without gaps for each subscription; 0 in a test." },
              { "name": "webhook-complete-until", "in": "header", "required": true,
                "schema": { "type": "integer", "format": "int64" },
                "description":
                  "Each event up to this number was once delivered, parked, dropped or erased." },
              { "name": "webhook-signature", "in": "header", "schema": { "type": "string" },
                "description":
                  "Signatures as in Standard Webhooks 1.0, separated by spaces. Missing if the subscription has no secret." },
              { "name": "webhook-test", "in": "header", "schema": { "type": "string", "enum": ["true"] },
                "description": "Only in a test." }
            ],
            "responses": {
              "2XX": { "description": "Delivered." },
              "429": { "description": "The next request comes later, at the earliest after Retry-After." },
              "4XX": {
                "description":
                  "Refused: others are sent, this event comes again later. 401, 407, 408, 421 and 425 are failures." },
              "default": { "description": "Failed: the event is sent again later." }
            }
          }
        }
        """;

    /// <summary>Example request bodies by operation id. Events use the sample payload instead.</summary>
    private static readonly Dictionary<string, string> Examples = new()
    {
        ["PutSubscription"] = """{ "callback_url": "https://example.com/webhooks", "authorization": "Bearer their-token" }""",
        ["PreviewTransformation"] = """{ "transformation": "{learner: user.id, score: score_percent || `0`}" }""",
        ["CreateLink"] = """{ "valid_for": "7.00:00:00" }""",
        ["VerifyContact"] = """{ "email": "webhooks@example.com" }""",
        ["ReplayEvents"] = """{ "events": ["event-1"] }""",
        ["EraseLearner"] = """{ "email": "ann@example.com", "dry_run": true }""",
        ["TestMail"] = """{ "to": "ann@example.com" }""",
        ["LeaveCluster"] = """{ "address": "akka.tcp://webhook@node-3:4053" }""",
        ["DownMember"] = """{ "address": "akka.tcp://webhook@node-3:4053" }""",
    };

    private static readonly Dictionary<string, string> Tags = new()
    {
        ["Events"] = "Hand over events, see what became of them, send them again, erase them.",
        ["Subscriptions"] = "Customers' webhooks: settings, state, tests.",
        ["Audit"] = "Who changed what and when.",
        ["Cluster"] = "Members and shards.",
        ["Mail"] = "The mail server by which customers are told that they get no data.",
        ["Deliveries"] = "What customers receive.",
    };

    public static void Describe(OpenApiOptions api)
    {
        // Inline JsonElement, which means any JSON. A named schema would become an empty class in generated clients.
        api.CreateSchemaReferenceId = type =>
            type.Type == typeof(JsonElement) || type.Type == typeof(JsonElement?)
                ? null
                : OpenApiOptions.CreateDefaultSchemaReferenceId(type);
        api.AddSchemaTransformer((schema, context, _) =>
        {
            if (context.JsonTypeInfo.Type == typeof(JsonElement))
            {
                schema.Type = JsonSchemaType.Object;
            }
            else if (schema.Enum is { Count: > 0 })
            {
                schema.Type ??= JsonSchemaType.String;
            }

            return ProblemSchema.DescribeAsync(schema, context);
        });
        api.AddDocumentTransformer((document, _, _) =>
        {
            Complete(document);
            return Task.CompletedTask;
        });
    }

    private static void Complete(OpenApiDocument document)
    {
        document.Info = new OpenApiInfo
        {
            Title = "Webhook.Actors",
            Version = "v1",
            Description =
                "Delivers webhooks. Fields that a request leaves out stay as they are; null removes. So a client must not write "
                    + "null for what was not set.",
        };
        document.Tags = Tags.Select(t => new OpenApiTag { Name = t.Key, Description = t.Value }).ToHashSet();
        var lesson = Parse<OpenApiSchema>(LessonFiles.Read(LessonFiles.Schema), document);
        lesson.Schema = null;
        // Delivered payloads always include the email address, but senders may omit it.
        ((OpenApiSchema)lesson.Properties!["user"]).Required!.Remove("email");
        AllowNull(lesson);
        document.AddComponent(Lesson, lesson);
        document.AddComponent(
            Key,
            new OpenApiSecurityScheme
            {
                Type = SecuritySchemeType.Http,
                Scheme = "bearer",
                Description =
                    "An API key. Events are handed over with the role sender, states and attempts read with reader, and "
                        + "learners' data with support; operator may do everything. A node without configured keys asks for "
                        + "none.",
            });
        document.AddComponent("authorization", new OpenApiSecurityScheme
        {
            Type = SecuritySchemeType.ApiKey,
            In = ParameterLocation.Header,
            Name = "Authorization",
            Description = "The value that the subscription has for this header.",
        });
        document.Security = [new OpenApiSecurityRequirement { [new OpenApiSecuritySchemeReference(Key, document)] = [] }];

        foreach (var (path, item) in document.Paths)
        {
            foreach (var operation in item.Operations!.Values)
            {
                Complete(operation, path, document);
            }
        }

        var delivery = Parse<OpenApiPathItem>(Delivery, document);
        delivery.Operations!.Values.Single().RequestBody = LessonBody(document);
        document.Webhooks = new Dictionary<string, IOpenApiPathItem> { ["lessonCompleted"] = delivery };
    }

    private static void Complete(OpenApiOperation operation, string path, OpenApiDocument document)
    {
        operation.Tags = new HashSet<OpenApiTagReference> { new(GetTag(path), document) };
        operation.Responses!.TryAdd(
            "default",
            new OpenApiResponse
            {
                Description = "Any other problem, such as 401 without a key, or 503, which is worth repeating.",
                Content = new Dictionary<string, OpenApiMediaType>
                {
                    ["application/problem+json"] = new OpenApiMediaType
                    {
                        Schema = new OpenApiSchemaReference(nameof(Microsoft.AspNetCore.Mvc.ProblemDetails), document),
                    },
                },
            });
        foreach (var response in
            operation.Responses.Where(r => r.Key is "429" or "503").Select(r => r.Value).OfType<OpenApiResponse>())
        {
            response.Headers = new Dictionary<string, IOpenApiHeader>
            {
                ["Retry-After"] = new OpenApiHeader
                {
                    Description = "After how many seconds to repeat the call. Missing if that would not help.",
                    Schema = new OpenApiSchema { Type = JsonSchemaType.Integer, Format = "int32" },
                },
            };
        }

        if (Examples.TryGetValue(operation.OperationId!, out var example))
        {
            operation.RequestBody!.Content!["application/json"].Example = JsonNode.Parse(example);
        }

        switch (operation.OperationId)
        {
            case "HandOverEvent":
                operation.RequestBody = LessonBody(document);
                (operation.Parameters ??= []).Add(
                    new OpenApiParameter
                    {
                        Name = "Idempotency-Key",
                        In = ParameterLocation.Header,
                        Required = true,
                        Description =
                            "The event's id, chosen by the sender. Sending an event again under its id is safe; another event "
                                + "needs another id.",
                        Schema = new OpenApiSchema { Type = JsonSchemaType.String, Pattern = "^[A-Za-z0-9_:-]{1,128}$" },
                        Example = "event-1",
                    });
                break;
            case "CreateLink" when operation.RequestBody is OpenApiRequestBody body:
                body.Required = false;
                break;
            case "ListEvents"
                when operation.Parameters?.FirstOrDefault(p => p.Name == "state")
                    is OpenApiParameter { Schema: OpenApiSchema state }:
                state.Enum = [.. EventFilter.States.Select(name => JsonValue.Create(name)!)];
                break;
            case "ListSubscriptions" when operation.Parameters?.FirstOrDefault(p => p.Name == "phase") is OpenApiParameter phase:
                phase.Schema = new OpenApiSchemaReference(nameof(Phase), document);
                break;
        }
    }

    /// <summary>Tags a route by its first segment after <c>/v1</c>. Event, replay and erasure routes are tagged Events.</summary>
    private static string GetTag(string path) => path.Split('/') switch
    {
        [_, _, "erasures", ..] or [_, _, "subscriptions", _, "events" or "replay", ..] => "Events",
        [_, _, var resource, ..] => Tags.Keys.Single(tag => tag.Equals(resource, StringComparison.OrdinalIgnoreCase)),
        _ => throw new ArgumentException($"{path} has no tag.", nameof(path)),
    };

    /// <summary>
    /// Makes optional fields nullable; nodes treat null as missing. Otherwise, clients in languages with value types would send a
    /// score of 0 and a date in the year 1 for unset fields.
    /// </summary>
    private static void AllowNull(OpenApiSchema schema)
    {
        foreach (var (name, property) in schema.Properties ?? new Dictionary<string, IOpenApiSchema>())
        {
            var field = (OpenApiSchema)property;
            field.Type |= schema.Required?.Contains(name) == true ? 0 : JsonSchemaType.Null;
            AllowNull(field);
        }
    }

    private static OpenApiRequestBody LessonBody(OpenApiDocument document) => new()
    {
        Required = true,
        Content = new Dictionary<string, OpenApiMediaType>
        {
            ["application/json"] = new OpenApiMediaType
            {
                Schema = new OpenApiSchemaReference(Lesson, document),
                Example = JsonNode.Parse(LessonFiles.Read(LessonFiles.Sample)),
            },
        },
    };

    private static T Parse<T>(string json, OpenApiDocument document)
        where T : IOpenApiElement =>
        new OpenApiJsonReader().ReadFragment<T>(JsonNode.Parse(json)!, OpenApiSpecVersion.OpenApi3_1, document, out _)
        ?? throw new InvalidOperationException($"This is no {typeof(T).Name}: {json}");
}
