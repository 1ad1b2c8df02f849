namespace Webhook.Delivery.Transformations;

/// <summary>
/// Finds the fields of an example that an expression reads. It follows every branch of the syntax tree, because real events take
/// branches that the example does not. A field that becomes part of the result is read with all its own fields.
/// </summary>
internal sealed class FieldReads : ExpressionWalker<FieldReads.Value>
{
    private readonly HashSet<ExampleField> _read = [];

    /// <summary>A pipe that repeats <c>@</c> reaches the same parts very many times.</summary>
    private readonly HashSet<object> _returned = [];

    protected override Value Other { get; } = new([], []);

    public static IReadOnlySet<ExampleField> Find(MeteredExpression expression, ExampleField example)
    {
        var reads = new FieldReads();
        reads.Return(reads.Visit(expression, new Value([example], [])));
        return reads._read;
    }

    protected override Value Combine(params Value[] parts) => new(
        [.. parts.SelectMany(part => part.Fields)], [.. parts.SelectMany(part => part.Objects)]);

    protected override Value SelectField(Value parent, string name) => Select(parent, key => key == name);

    protected override Value SelectAll(Value parent) => Select(parent, _ => true);

    protected override Value CreateObject(Dictionary<string, Value> fields) => new([], [fields]);

    private Value Select(Value parent, Func<string, bool> matches)
    {
        var fields = parent.Fields.SelectMany(field => field.Fields).Where(field => matches(field.Key));
        var selected = new Value([.. fields.Select(field => field.Value)], []);
        _read.UnionWith(selected.Fields);
        var built = parent.Objects.SelectMany(properties => properties).Where(property => matches(property.Key));
        return Combine([selected, .. built.Select(property => property.Value)]);
    }

    private void Return(Value value)
    {
        foreach (var field in value.Fields.Where(_returned.Add))
        {
            Return(SelectAll(new Value([field], [])));
        }

        foreach (var properties in value.Objects.Where(_returned.Add))
        {
            Return(Combine([.. properties.Values]));
        }
    }

    /// <param name="Fields">Fields of the example.</param>
    /// <param name="Objects">Objects that the expression has built.</param>
    internal sealed record Value(HashSet<ExampleField> Fields, HashSet<Dictionary<string, Value>> Objects);
}
