using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using Webhook.Cluster.Problems;

namespace Webhook.Cluster.Api.Description;

/// <summary>The OpenAPI schema of problem details.</summary>
internal static class ProblemSchema
{
    /// <summary>Adds the <c>field</c> member and lists the possible values of <c>type</c>.</summary>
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
                    "Tells problems apart; more types may be "
                        + $"added.\n\n{string.Join('\n', ProblemType.Descriptions.Select(t => $"- `{t.Key}`: {t.Value}"))}",
            };
            schema.Properties["field"] = new OpenApiSchema
            {
                Type = JsonSchemaType.String,
                Description = "The field, parameter or header that is wrong; left out where none is.",
            };
        }

        return Task.CompletedTask;
    }
}
