using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Webhook.Messages.Serialization;

/// <summary>
/// The serialized format of one type: a line of JSON, optionally followed by a line feed and the raw payload. The type is looked
/// up by manifest in a fixed table, and is never read from the data.
/// </summary>
public abstract class RecordFormat
{
    private protected RecordFormat(string manifest, Type type)
    {
        Manifest = manifest;
        Type = type;
    }

    /// <summary>The short, versioned name that identifies this format and is stored with the data.</summary>
    public string Manifest { get; }

    /// <summary>The type that this format serializes.</summary>
    public Type Type { get; }

    /// <summary>Other manifests of this format, which are read but never written.</summary>
    internal IReadOnlyList<string> Aliases { get; private set; } = [];

    /// <summary>Selects the values that are written in this format; null for every value of <see cref="Type"/>.</summary>
    internal Func<object, bool>? Condition { get; private set; }

    /// <summary>
    /// Restricts writing in this format to values that match <paramref name="needs"/>. Use it when adding fields, so that values
    /// without them stay readable by the previous release.
    /// </summary>
    public RecordFormat OnlyIf<T>(Func<T, bool> needs)
        where T : class
    {
        Condition = value => needs((T)value);
        return this;
    }

    /// <summary>Also reads this format under the manifests that released versions wrote it with.</summary>
    internal RecordFormat WithAliases(params string[] manifests)
    {
        Aliases = manifests;
        return this;
    }

    /// <summary>Creates a format for a type without a payload.</summary>
    public static RecordFormat Of<T>(string manifest, JsonTypeInfo<T> json)
        where T : class => Of<T, T>(manifest, json, static value => value, static value => value);

    /// <summary>Creates a format for a type without a payload that is serialized as a <typeparamref name="TShape"/>.</summary>
    /// <param name="manifest">The manifest.</param>
    /// <param name="json">The JSON metadata of the serialized type.</param>
    /// <param name="to">Converts a value to the serialized type.</param>
    /// <param name="from">Converts the serialized type back to a value.</param>
    public static RecordFormat Of<T, TShape>(string manifest, JsonTypeInfo<TShape> json, Func<T, TShape> to, Func<TShape, T> from)
        where T : class
        where TShape : class => new Shaped<T, TShape>(manifest, json, to, from);

    /// <summary>
    /// Creates a format for a type that is serialized as a <typeparamref name="THeader"/> followed by a raw payload.
    /// </summary>
    /// <param name="manifest">The manifest.</param>
    /// <param name="json">The JSON metadata of the header.</param>
    /// <param name="split">Splits a value into its header and payload.</param>
    /// <param name="join">Rebuilds the value. The value may keep the payload's memory.</param>
    public static RecordFormat Of<T, THeader>(
        string manifest,
        JsonTypeInfo<THeader> json,
        Func<T, (THeader Header, ReadOnlyMemory<byte> Payload)> split,
        Func<THeader, ReadOnlyMemory<byte>, T> join)
        where T : class
        where THeader : class => new WithPayload<T, THeader>(manifest, json, split, join);

    /// <summary>Serializes <paramref name="value"/>, which must be an instance of <see cref="Type"/>.</summary>
    public abstract byte[] Write(object value);

    /// <summary>Deserializes a value.</summary>
    /// <exception cref="SerializationException">The data is not valid in this format.</exception>
    public object Read(byte[] bytes)
    {
        try
        {
            return ReadUnguarded(bytes);
        }
        // The JSON reader accepts null list elements, which only fail when the value is constructed.
        catch (Exception e)
            when (e is JsonException or ArgumentException or FormatException or InvalidOperationException or OverflowException
            or NotSupportedException or NullReferenceException)
        {
            throw new SerializationException($"The record with manifest {Manifest} is not a valid {Type.Name}.", e);
        }
    }

    private protected abstract object ReadUnguarded(byte[] bytes);

    private static TValue Required<TValue>(TValue? value, string manifest)
        where TValue : class => value ?? throw new SerializationException($"The record with manifest {manifest} is null.");

    private sealed class Shaped<T, TShape>(string manifest, JsonTypeInfo<TShape> json, Func<T, TShape> to, Func<TShape, T> from)
        : RecordFormat(manifest, typeof(T))
        where T : class
        where TShape : class
    {
        private readonly JsonTypeInfo<TShape> _reading = StrictReading.Create(json);

        public override byte[] Write(object value) => JsonSerializer.SerializeToUtf8Bytes(to((T)value), json);

        private protected override object ReadUnguarded(byte[] bytes) =>
            from(Required(JsonSerializer.Deserialize(bytes, _reading), Manifest));
    }

    private sealed class WithPayload<T, THeader>(
        string manifest,
        JsonTypeInfo<THeader> json,
        Func<T, (THeader Header, ReadOnlyMemory<byte> Payload)> split,
        Func<THeader, ReadOnlyMemory<byte>, T> join) : RecordFormat(manifest, typeof(T))
        where T : class
        where THeader : class
    {
        private const byte LineFeed = (byte)'\n';
        private readonly JsonTypeInfo<THeader> _reading = StrictReading.Create(json);

        public override byte[] Write(object value)
        {
            var (header, payload) = split((T)value);
            var line = JsonSerializer.SerializeToUtf8Bytes(header, json);
            var bytes = new byte[line.Length + 1 + payload.Length];
            line.CopyTo(bytes, 0);
            bytes[line.Length] = LineFeed;
            payload.Span.CopyTo(bytes.AsSpan(line.Length + 1));
            return bytes;
        }

        private protected override object ReadUnguarded(byte[] bytes)
        {
            var end = Array.IndexOf(bytes, LineFeed);
            if (end < 0)
            {
                throw new SerializationException($"The record with manifest {Manifest} has no payload.");
            }

            var header = Required(JsonSerializer.Deserialize(bytes.AsSpan(0, end), _reading), Manifest);
            return join(header, bytes.AsMemory(end + 1));
        }
    }
}
