using System.Collections.ObjectModel;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>Names of event types, sorted and distinct. Stored as one text, in which spaces separate the names.</summary>
[JsonConverter(typeof(Converter))]
[CollectionBuilder(typeof(EventTypeList), nameof(Create))]
public sealed class EventTypeList : ReadOnlyCollection<string>, IEquatable<EventTypeList>
{
    internal const string Field = "event_types";

    internal const int MaxTypes = 100;

    /// <summary>Leaves room for a separator and a space after each name.</summary>
    private const int MaxLength = MaxTypes * (EventType.MaxLength + 2);

    private const int MaxNamesInMessage = 5;

    private readonly string[] _names;

    private EventTypeList(string[] names)
        : base(names) => _names = names;

    public static EventTypeList Create(ReadOnlySpan<string> names) =>
        new([.. names.ToArray().Distinct().Order(StringComparer.Ordinal)]);

    /// <summary>Splits an entered or stored list, without checking its names. Null if the text is blank.</summary>
    public static EventTypeList? Parse(string? list)
    {
        if (string.IsNullOrWhiteSpace(list))
        {
            return null;
        }

        // Next to commas, a space is part of a name, so that "Lesson completed, Course completed" is rejected.
        var separators = list.AsSpan().ContainsAny(',', ';') ? ",;\t\r\n" : " \t\r\n";
        return Create(
            list.Split(separators.ToCharArray(), StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));
    }

    public bool Equals(EventTypeList? other) => other is not null && _names.AsSpan().SequenceEqual(other._names);

    public override bool Equals(object? obj) => Equals(obj as EventTypeList);

    public override int GetHashCode() => HashCode.Combine(Count, _names.FirstOrDefault());

    /// <summary>The stored form, which <see cref="Parse"/> reads.</summary>
    public override string ToString() => string.Join(' ', _names);

    internal static CommandRejected? Check(string? list)
    {
        var error = list?.Length > MaxLength ? $"The list is too long. List at most {MaxTypes} types." : CheckNames(Parse(list));
        return error is null ? null : new CommandRejected(CommandError.Invalid, Field, error);
    }

    /// <summary>Returns what is wrong with the names, or null.</summary>
    internal static string? CheckNames(IReadOnlyCollection<string>? names)
    {
        if (names?.Count is 0 or > MaxTypes)
        {
            return $"The list has {names.Count} types. List 1 to {MaxTypes} types, or remove the list to receive only lessons.";
        }

        return names?.Select(CheckName).FirstOrDefault(problem => problem is not null);
    }

    /// <inheritdoc cref="CheckNames"/>
    internal static string? CheckName(string name)
    {
        if (EventType.IsValid(name))
        {
            return null;
        }

        if (EventType.DescribeExcessLength(name) is { } tooLong)
        {
            return $"\"{ValueTexts.Printable(name)}\" is not the name of a type. {tooLong}.";
        }

        var advice = name.Contains('*')
            ? "Wildcards are not supported, so list each type."
            : $"A name has {EventType.NameRule}, such as course.completed.";
        return $"\"{ValueTexts.Printable(name)}\" is not the name of a type. {advice}";
    }

    /// <summary>Joins the first few names for a message.</summary>
    internal static string Describe(IReadOnlyCollection<string> names) =>
        string.Join(", ", names.Take(MaxNamesInMessage))
        + (names.Count > MaxNamesInMessage ? $" and {names.Count - MaxNamesInMessage} more" : "");

    internal bool Has(string name) => Array.BinarySearch(_names, name, StringComparer.Ordinal) >= 0;

    internal sealed class Converter : JsonConverter<EventTypeList>
    {
        public override EventTypeList? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Parse(reader.GetString());

        public override void Write(Utf8JsonWriter writer, EventTypeList value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString());
    }
}
