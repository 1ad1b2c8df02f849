using System.Text.Json;

namespace Webhook.Tests.Released;

/// <summary>What an OpenAPI document promises to a caller, as one sentence each, whatever way its schemas are cut.</summary>
internal static class OpenApiFacts
{
    public static HashSet<string> Of(JsonElement document)
    {
        var facts = new HashSet<string>();
        foreach (var path in document.GetProperty("paths").EnumerateObject())
        {
            foreach (var operation in path.Value.EnumerateObject().Where(o => o.Value.ValueKind == JsonValueKind.Object))
            {
                var call = $"{operation.Name.ToUpperInvariant()} {path.Name}";
                facts.Add(call);
                foreach (var parameter in Items(operation.Value, "parameters").Select(p => Resolve(document, p)))
                {
                    facts.Add($"{call} takes {parameter.GetProperty("in")} {parameter.GetProperty("name")}");
                }

                if (operation.Value.TryGetProperty("requestBody", out var body))
                {
                    AddContent(facts, document, $"{call} takes", body);
                }

                foreach (var answer in operation.Value.GetProperty("responses").EnumerateObject())
                {
                    facts.Add($"{call} answers {answer.Name}");
                    AddContent(facts, document, $"{call} answers {answer.Name}", answer.Value);
                }
            }
        }

        return facts;
    }

    private static void AddContent(HashSet<string> facts, JsonElement document, string begin, JsonElement body)
    {
        if (Resolve(document, body).TryGetProperty("content", out var content))
        {
            foreach (var type in content.EnumerateObject().Where(t => t.Value.TryGetProperty("schema", out _)))
            {
                AddSchema(facts, document, $"{begin} ", type.Value.GetProperty("schema"), depth: 0);
            }
        }
    }

    private static void AddSchema(HashSet<string> facts, JsonElement document, string begin, JsonElement schema, int depth)
    {
        schema = Resolve(document, schema);
        // No schema here is as deep, unless it holds itself.
        if (schema.ValueKind != JsonValueKind.Object || depth > 8)
        {
            return;
        }

        foreach (var value in Items(schema, "enum"))
        {
            facts.Add($"{begin.TrimEnd('.')} may be {value}");
        }

        if (schema.TryGetProperty("properties", out var properties))
        {
            foreach (var property in properties.EnumerateObject())
            {
                facts.Add($"{begin}{property.Name}");
                AddSchema(facts, document, $"{begin}{property.Name}.", property.Value, depth + 1);
            }
        }

        foreach (var part in new[] { "oneOf", "anyOf", "allOf" }
            .SelectMany(name => Items(schema, name))
            .Concat(schema.TryGetProperty("items", out var items) ? [items] : []))
        {
            AddSchema(facts, document, begin, part, depth + 1);
        }
    }

    private static JsonElement.ArrayEnumerator Items(JsonElement element, string name) =>
        element.TryGetProperty(name, out var array) ? array.EnumerateArray() : default;

    private static JsonElement Resolve(JsonElement document, JsonElement element)
    {
        while (element.ValueKind == JsonValueKind.Object && element.TryGetProperty("$ref", out var reference))
        {
            element = reference.GetString()!.Split('/').Skip(1).Aggregate(document, (at, name) => at.GetProperty(name));
        }

        return element;
    }
}
