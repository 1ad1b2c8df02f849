using System.Text.Json;

namespace Webhook.Delivery.Transformations;

/// <summary>A field of an example event, with its JSON type. The fields of a list's items count as fields of the list.</summary>
internal sealed class ExampleField
{
    private ExampleField(string path) => Path = path;

    /// <summary>In JMESPath syntax; empty for the event itself.</summary>
    public string Path { get; }

    /// <summary>The JSON type, such as "a number"; null if the value is null.</summary>
    public string? Type { get; private set; }

    /// <summary>The JSON type of a list's first item that is not null.</summary>
    public string? ItemType { get; private set; }

    public bool IsList { get; private set; }

    public OrderedDictionary<string, ExampleField> Fields { get; } = [];

    public static ExampleField Parse(ReadOnlyMemory<byte> example)
    {
        var root = new ExampleField("");
        root.Add(JsonElement.Parse(example.Span));
        return root;
    }

    /// <summary>Appends a field's name to a path, in quotes if JMESPath requires them.</summary>
    public static string Append(string path, string name) =>
        $"{path}{(path.Length == 0 ? "" : ".")}{(ExpressionAdvice.IsPlainName(name) ? name : $"\"{name}\"")}";

    private static string? TypeOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => "text",
        JsonValueKind.Number => "a number",
        JsonValueKind.Object => "an object",
        JsonValueKind.Array => "a list",
        JsonValueKind.Null => null,
        _ => "a Boolean",
    };

    private void Add(JsonElement value)
    {
        Type ??= TypeOf(value);
        if (value.ValueKind == JsonValueKind.Array)
        {
            IsList = true;
            foreach (var item in value.EnumerateArray())
            {
                ItemType ??= TypeOf(item);
                Add(item);
            }
        }
        else if (value.ValueKind == JsonValueKind.Object)
        {
            foreach (var property in value.EnumerateObject())
            {
                Fields.TryAdd(property.Name, new ExampleField(Append(IsList ? $"{Path}[]" : Path, property.Name)));
                Fields[property.Name].Add(property.Value);
            }
        }
    }
}
