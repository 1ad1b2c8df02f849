using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using Webhook.Cluster.Problems;

namespace Webhook.Cluster.Api.Description;

/// <summary>The OpenAPI schema of problem details.</summary>
internal static class ProblemSchema
{
    /// <summary>Adds the extension members and lists the possible values of <c>type</c>.</summary>
    public static Task DescribeAsync(OpenApiSchema schema, OpenApiSchemaTransformerContext context)
    {
        if (context.JsonTypeInfo.Type == typeof(ProblemDetails))
        {
            schema.Properties ??= new Dictionary<string, IOpenApiSchema>();
            schema.Properties["type"] = new OpenApiSchema
            {
                Type = JsonSchemaType.String,
                Format = "uri",
                Description =
                    "Identifies the kind of error. More types may be added.\n\n"
                        + string.Join('\n', ProblemType.Descriptions.Select(t => $"- `{t.Key}`: {t.Value}")),
            };
            Add("field", "The invalid field, parameter or header. Omitted if the error is not about a specific field.");
            Add(
                "code",
                "`syntax-error` if a filter or transformation cannot be parsed, `deep-merge` if its `merge()` is ambiguous, and "
                    + "`deep-nesting` if its parentheses are nested too deeply. `type-without-list` if it reads `type` although "
                    + "there is no list of event types, and `event-type-mismatch` if it does not fit the list. A dry run returns "
                    + "`new-host` if a new host would get stored credentials. Other codes exist, and more may be added.");
            Add("header", "The name of the custom header that is invalid, if the field is `headers`.");
            Add("trace_id", "Identifies the request's trace.");
            schema.Properties["rejection"] = new OpenApiSchema
            {
                Type = JsonSchemaType.Object,
                AdditionalProperties = new OpenApiSchema(),
                Description = "Why an event that was not found was rejected, in the format of the list of rejections.",
            };

            void Add(string name, string description) =>
                schema.Properties[name] = new OpenApiSchema { Type = JsonSchemaType.String, Description = description };
        }

        return Task.CompletedTask;
    }
}
