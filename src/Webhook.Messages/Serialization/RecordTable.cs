using System.Collections.Frozen;
using System.Runtime.Serialization;

namespace Webhook.Messages.Serialization;

/// <summary>
/// The formats that a serializer supports. Once a released version has written a manifest, it must stay in the table.
/// </summary>
public sealed class RecordTable
{
    private readonly FrozenDictionary<string, RecordFormat> _byManifest;
    private readonly FrozenDictionary<Type, RecordFormat[]> _byType;

    /// <summary>Creates a table. If several formats apply to a value, the last one is used for writing.</summary>
    public RecordTable(params IReadOnlyList<RecordFormat> formats)
    {
        _byManifest = formats
            .SelectMany(format => format.Aliases.Append(format.Manifest), (format, manifest) => (manifest, format))
            .ToFrozenDictionary(entry => entry.manifest, entry => entry.format, StringComparer.Ordinal);
        _byType = formats.GroupBy(f => f.Type).ToFrozenDictionary(g => g.Key, g => g.Reverse().ToArray());
    }

    /// <summary>All manifests in the table. Tests use this to check that each has a golden file.</summary>
    public IEnumerable<string> Manifests => _byManifest.Keys;

    /// <summary>Returns the manifest under which <paramref name="value"/> is written.</summary>
    /// <exception cref="SerializationException">The type is not in the table.</exception>
    public string ManifestOf(object value) => FormatOf(value).Manifest;

    /// <summary>Serializes <paramref name="value"/>.</summary>
    /// <exception cref="SerializationException">The type is not in the table.</exception>
    public byte[] Write(object value) => FormatOf(value).Write(value);

    /// <summary>Deserializes a value in the format that <paramref name="manifest"/> identifies.</summary>
    /// <exception cref="SerializationException">The manifest is unknown, or the data is not valid in its format.</exception>
    public object Read(byte[] bytes, string manifest) =>
        _byManifest.TryGetValue(manifest, out var format)
            ? format.Read(bytes)
            : throw new SerializationException(
                $"Unknown manifest ({manifest.Length} characters). A newer version may have written the record.");

    internal bool HasFormatFor(Type type) => _byType.ContainsKey(type);

    internal RecordFormat FormatOf(object value)
    {
        // Hot path: this runs several times per event, so it must not allocate.
        foreach (var format in _byType.GetValueOrDefault(value.GetType(), []))
        {
            if (format.Condition?.Invoke(value) != false)
            {
                return format;
            }
        }

        throw new SerializationException($"{value.GetType().FullName} has no registered format.");
    }
}
