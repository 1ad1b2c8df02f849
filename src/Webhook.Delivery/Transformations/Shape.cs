using Newtonsoft.Json.Linq;
using Webhook.Messages;

namespace Webhook.Delivery.Transformations;

internal enum ValueKind
{
    Unknown,
    Null,
    Boolean,
    Number,
    Text,
    List,
    Object,
}

/// <summary>What is known about a part of an expression before any event arrives.</summary>
/// <param name="Kind">The value's type, unless the value is missing.</param>
/// <param name="Name">How a warning refers to the value: a field's path, a constant as it is written, or a description.</param>
internal sealed record Shape(ValueKind Kind, string Name)
{
    public static readonly Shape Unknown = new(ValueKind.Unknown, "a value");

    public static readonly Shape Condition = new(ValueKind.Boolean, "a condition");

    public static readonly Shape Event = new(ValueKind.Object, "the event") { Fields = FromFields(PayloadField.Root, "") };

    private static readonly Shape LabelledLesson = Event with
    {
        Fields = FromFields([PayloadField.TypedRoot[0], .. PayloadField.Root], ""),
    };

    private static readonly Shape TypedEvent = Event with { Fields = FromFields(PayloadField.TypedRoot, "") };

    /// <summary>Whether <see cref="Name"/> is a path in the payload.</summary>
    public bool IsPath { get; init; }

    /// <summary>The field's schema; null for custom fields and computed values.</summary>
    public PayloadField? Schema { get; init; }

    /// <summary>An object's fields; null if it can have any.</summary>
    public IReadOnlyDictionary<string, Shape>? Fields { get; init; }

    /// <summary>The items of a list that the expression spells out.</summary>
    public IReadOnlyList<Shape> Items { get; init; } = [];

    public JToken? Constant { get; init; }

    /// <summary>The comparisons of a field with a constant that this condition joins with the same operator.</summary>
    public IReadOnlyList<FieldTest> Tests { get; init; } = [];

    /// <summary>The logical operator that computes the value.</summary>
    public string? Operator { get; init; }

    public string? ConstantText => Kind == ValueKind.Text ? Constant?.Value<string>() : null;

    public bool IsDate => Schema?.Kind == FieldKind.Date;

    /// <summary>The upper limit of a score.</summary>
    public int? Max => Kind == ValueKind.Number ? Schema?.Max : null;

    public string KindName => Kind switch
    {
        ValueKind.Boolean => "true or false",
        ValueKind.Number => "a number",
        ValueKind.Text => "text",
        ValueKind.List => "a list",
        ValueKind.Object => "an object",
        _ => "null",
    };

    /// <summary>This object's fields, and theirs.</summary>
    public IEnumerable<Shape> Descendants => Fields?.Values.SelectMany(child => child.Descendants.Prepend(child)) ?? [];

    /// <summary>The events whose field <c>type</c> has this value. Null means lessons without that field.</summary>
    public static Shape EventFor(string? label) => label switch
    {
        null => Event,
        EventType.Lesson => LabelledLesson,
        _ => TypedEvent,
    };

    public static Shape FromConstant(JToken value)
    {
        var shape = value.Type switch
        {
            JTokenType.Null => new Shape(ValueKind.Null, "null"),
            JTokenType.Boolean => new Shape(ValueKind.Boolean, value.Value<bool>() ? "`true`" : "`false`"),
            JTokenType.String => new Shape(ValueKind.Text, Quote(value.Value<string>()!)),
            JTokenType.Array => new Shape(ValueKind.List, "a list") { Items = [.. value.Select(FromConstant)] },
            JTokenType.Object => new Shape(ValueKind.Object, "an object"),
            _ => new Shape(ValueKind.Number, $"`{value.ToString(Newtonsoft.Json.Formatting.None)}`"),
        };
        return shape with { Constant = value };
    }

    /// <summary>Writes <paramref name="text"/> as a JMESPath string.</summary>
    public static string Quote(string text) => $"'{text.Replace("'", "\\'", StringComparison.Ordinal)}'";

    private static Dictionary<string, Shape> FromFields(PayloadField[] fields, string prefix) => fields.ToDictionary(
        field => field.Name,
        field => new Shape(KindOf(field), prefix + field.Name)
        {
            IsPath = true,
            Schema = field,
            Fields = field.Fields is null ? null : FromFields(field.Fields, $"{prefix}{field.Name}."),
        });

    private static ValueKind KindOf(PayloadField field) => field.Kind switch
    {
        FieldKind.Text or FieldKind.Date => ValueKind.Text,
        FieldKind.Number => ValueKind.Number,
        FieldKind.Object => ValueKind.Object,
        _ => throw new ArgumentOutOfRangeException(nameof(field), field.Kind, "Unknown kind of field."),
    };
}

/// <summary>A comparison such as <c>lesson.id == '1000'</c>.</summary>
internal sealed record FieldTest(string Path, string Operator, string Value)
{
    public override string ToString() => $"{Path} {Operator} {Value}";
}
