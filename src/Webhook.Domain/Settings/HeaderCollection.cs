using System.Collections;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Webhook.Domain;

/// <summary>Custom header values by case-insensitive name. In a settings change, a null value removes the header.</summary>
[JsonConverter(typeof(HeaderCollectionConverter))]
public sealed class HeaderCollection : IReadOnlyCollection<KeyValuePair<string, Secret?>>, IEquatable<HeaderCollection>
{
    public static readonly HeaderCollection None = new(
        ImmutableSortedDictionary.Create<string, Secret?>(StringComparer.OrdinalIgnoreCase));

    private readonly ImmutableSortedDictionary<string, Secret?> _byName;

    private HeaderCollection(ImmutableSortedDictionary<string, Secret?> byName) => _byName = byName;

    public int Count => _byName.Count;

    /// <summary>The header names in alphabetical order.</summary>
    public IEnumerable<string> Names => _byName.Keys;

    public Secret? this[string name] => _byName.GetValueOrDefault(name);

    /// <summary>Adds or replaces a header.</summary>
    public HeaderCollection With(string name, Secret? value) => new(_byName.Remove(name).Add(name, value));

    /// <summary>Whether the header is present, even with a null value.</summary>
    public bool Contains(string name) => _byName.ContainsKey(name);

    /// <summary>Maps each non-null value.</summary>
    public HeaderCollection Select(Func<string, Secret, Secret?> valueOf) =>
        new(
            _byName.ToImmutableSortedDictionary(
                header => header.Key, header => header.Value is { } value ? valueOf(header.Key, value) : null,
                StringComparer.OrdinalIgnoreCase));

    /// <summary>Merges <paramref name="change"/> into these headers. Returns null if no headers remain.</summary>
    public HeaderCollection? After(HeaderCollection change)
    {
        ArgumentNullException.ThrowIfNull(change);
        var byName = _byName;
        foreach (var (name, value) in change)
        {
            byName =
                string.IsNullOrWhiteSpace(value?.Value) ? byName.Remove(name)
                : byName.GetValueOrDefault(name) == value ? byName
                : byName.Remove(name).Add(name, value);
        }

        return byName.IsEmpty ? null : new HeaderCollection(byName);
    }

    public bool Equals(HeaderCollection? other) =>
        other is not null
        && Count == other.Count
        && _byName.All(header => other.Contains(header.Key) && other[header.Key] == header.Value);

    public override bool Equals(object? obj) => Equals(obj as HeaderCollection);

    public override int GetHashCode() =>
        _byName.Aggregate(0, (hash, header) =>
            HashCode.Combine(hash, StringComparer.OrdinalIgnoreCase.GetHashCode(header.Key), header.Value));

    /// <summary>Lists only the names, since the values are secret.</summary>
    public override string ToString() => string.Join(", ", Names);

    public IEnumerator<KeyValuePair<string, Secret?>> GetEnumerator() => _byName.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}

/// <summary>Serializes headers in records and messages as a JSON object of encrypted values.</summary>
internal sealed class HeaderCollectionConverter : JsonConverter<HeaderCollection>
{
    private static readonly SecretConverter Value = new();

    public override HeaderCollection Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            throw new JsonException("Expected a JSON object for headers.");
        }

        var headers = HeaderCollection.None;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = reader.GetString()!;
            reader.Read();
            headers = headers.With(
                name, reader.TokenType == JsonTokenType.Null ? null : Value.Read(ref reader, typeof(Secret), options));
        }

        return headers;
    }

    public override void Write(Utf8JsonWriter writer, HeaderCollection value, JsonSerializerOptions options)
    {
        writer.WriteStartObject();
        foreach (var (name, secret) in value)
        {
            writer.WritePropertyName(name);
            if (secret is null)
            {
                writer.WriteNullValue();
            }
            else
            {
                Value.Write(writer, secret, options);
            }
        }

        writer.WriteEndObject();
    }
}
