using System.Collections.ObjectModel;

namespace Webhook.Domain;

/// <summary>Values by event type, sorted by name. Equal to a map with equal values, so that a record can contain it.</summary>
internal sealed class TypeMap<T> : ReadOnlyDictionary<string, T>
{
    private TypeMap(SortedList<string, T> values)
        : base(values)
    {
    }

    public static new TypeMap<T> Empty { get; } = new([]);

    /// <summary>Null if there are no values.</summary>
    public static TypeMap<T>? From(IReadOnlyDictionary<string, T>? values)
    {
        if (values is null or { Count: 0 })
        {
            return null;
        }

        return values as TypeMap<T> ?? new TypeMap<T>(new SortedList<string, T>(values.ToDictionary(), StringComparer.Ordinal));
    }

    public override bool Equals(object? obj) =>
        obj is TypeMap<T> other && Keys.SequenceEqual(other.Keys) && Values.SequenceEqual(other.Values);

    public override int GetHashCode() => Count;
}
