using System.Collections;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Webhook.Domain;

/// <summary>Values of headers by their names, which are the same in either case. In a change, null removes a header.</summary>
[JsonConverter(typeof(HeaderCollectionConverter))]
public sealed class HeaderCollection : IReadOnlyCollection<KeyValuePair<string, Secret?>>, IEquatable<HeaderCollection>
{
    /// <summary>No header.</summary>
    public static readonly HeaderCollection None = new(
        ImmutableSortedDictionary.Create<string, Secret?>(StringComparer.OrdinalIgnoreCase));

    private readonly ImmutableSortedDictionary<string, Secret?> _byName;

    private HeaderCollection(ImmutableSortedDictionary<string, Secret?> byName) => _byName = byName;

    /// <summary>How many headers there are.</summary>
    public int Count => _byName.Count;

    /// <summary>Their names, in alphabetical order.</summary>
    public IEnumerable<string> Names => _byName.Keys;

    /// <summary>The value of the header <paramref name="name"/>; null when there is none.</summary>
    public Secret? this[string name] => _byName.GetValueOrDefault(name);

    /// <summary>The same with this value, in the place of another one of the same name.</summary>
    public HeaderCollection With(string name, Secret? value) => new(_byName.Remove(name).Add(name, value));

    /// <summary>Whether the header <paramref name="name"/> is among them, be it to remove it.</summary>
    public bool Contains(string name) => _byName.ContainsKey(name);

    /// <summary>The same names with other values; null stays null.</summary>
    public HeaderCollection Select(Func<string, Secret, Secret?> valueOf) =>
        new(
            _byName.ToImmutableSortedDictionary(
                header => header.Key, header => header.Value is { } value ? valueOf(header.Key, value) : null,
                StringComparer.OrdinalIgnoreCase));

    /// <summary>What <paramref name="change"/> makes of them; null when none is left.</summary>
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

    /// <inheritdoc />
    public bool Equals(HeaderCollection? other) =>
        other is not null
        && Count == other.Count
        && _byName.All(header => other.Contains(header.Key) && other[header.Key] == header.Value);

    /// <inheritdoc />
    public override bool Equals(object? obj) => Equals(obj as HeaderCollection);

    /// <inheritdoc />
    public override int GetHashCode() =>
        _byName.Aggregate(0, (hash, header) =>
            HashCode.Combine(hash, StringComparer.OrdinalIgnoreCase.GetHashCode(header.Key), header.Value));

    /// <summary>The names only.</summary>
    public override string ToString() => string.Join(", ", Names);

    /// <inheritdoc />
    public IEnumerator<KeyValuePair<string, Secret?>> GetEnumerator() => _byName.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}

/// <summary>How headers stand in records and messages: an object of sealed values.</summary>
internal sealed class HeaderCollectionConverter : JsonConverter<HeaderCollection>
{
    private static readonly SecretConverter Value = new();

    public override HeaderCollection Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            throw new JsonException("Headers are not an object.");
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
