using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Webhook.Messages;

/// <summary>JSON options and helpers for reading and writing payloads.</summary>
[JsonSerializable(typeof(string))]
internal sealed partial class PayloadJson : JsonSerializerContext
{
    /// <summary>Uses minimal escaping, so that receivers see strings as they were sent.</summary>
    public static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Serializes a single string with the same escaping as the rest of the payload.</summary>
    public static readonly PayloadJson Texts = new(new JsonSerializerOptions { Encoder = WriterOptions.Encoder });

    /// <summary>Options for parsing custom fields. Duplicate names are errors, because they would silently lose data.</summary>
    public static readonly JsonDocumentOptions CustomFieldOptions = new()
    {
        AllowDuplicateProperties = false,
        AllowTrailingCommas = true,
        MaxDepth = MaxCustomFieldDepth,
    };

    /// <summary>The maximum nesting depth of custom fields.</summary>
    private const int MaxCustomFieldDepth = 30;

    /// <summary>No depth limit: <see cref="CustomFieldOptions"/> enforces it, so the error can name the field.</summary>
    private static readonly JsonReaderOptions ReaderOptions = new() { AllowTrailingCommas = true, MaxDepth = int.MaxValue };

    /// <summary>Returns a reader positioned on the first token of <paramref name="json"/>.</summary>
    /// <exception cref="JsonException">The input does not start with a valid token.</exception>
    public static Utf8JsonReader Open(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, ReaderOptions);
        reader.Read();
        return reader;
    }

    /// <summary>Explains why a well-formed object failed to parse with <see cref="CustomFieldOptions"/>.</summary>
    public static string ExplainCustomFieldError(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, ReaderOptions);
        var names = new Stack<HashSet<string>>();
        while (reader.Read())
        {
            switch (reader.TokenType)
            {
                case JsonTokenType.StartObject or JsonTokenType.StartArray when reader.CurrentDepth >= MaxCustomFieldDepth:
                    return $"The value is nested deeper than {MaxCustomFieldDepth} levels";
                case JsonTokenType.StartObject:
                    names.Push(new HashSet<string>(StringComparer.Ordinal));
                    break;
                case JsonTokenType.EndObject:
                    names.Pop();
                    break;
                case JsonTokenType.PropertyName when reader.GetString() is { } name && !names.Peek().Add(name):
                    return $"The name \"{ValueTexts.Printable(name)}\" appears twice";
            }
        }

        return "The value cannot be parsed";
    }

    /// <summary>
    /// Returns the path of the field that has over half of the bytes, at most two levels deep. Null if there is none. The JSON
    /// may be truncated or malformed.
    /// </summary>
    public static string? FindDominantField(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, isFinalBlock: false, new JsonReaderState(ReaderOptions));
        var open = new Stack<(string Path, long Start)>();
        var half = json.Length / 2;
        string? dominant = null;
        try
        {
            while (reader.Read())
            {
                if (reader.TokenType == JsonTokenType.PropertyName && reader.CurrentDepth <= 2)
                {
                    EndFields(reader.CurrentDepth, reader.TokenStartIndex);
                    var name = ValueTexts.Printable(reader.GetString()!);
                    open.Push((open.TryPeek(out var parent) ? $"{parent.Path}.{name}" : name, reader.TokenStartIndex));
                }
            }
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // The JSON is malformed or a name is not UTF-8. Count the remaining bytes towards the current field.
        }

        EndFields(depth: 1, json.Length);
        return dominant;

        // An inner field ends first, and so takes precedence over its parent.
        void EndFields(int depth, long end)
        {
            while (open.Count >= depth)
            {
                var (path, start) = open.Pop();
                dominant ??= end - start > half ? path : null;
            }
        }
    }
}
