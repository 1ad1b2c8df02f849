using DevLab.JmesPath.Expressions;

namespace Webhook.Delivery.Transformations;

/// <summary>
/// Finds the fields of an example that an expression reads. It follows every branch of the syntax tree, because real events take
/// branches that the example does not. A field that becomes part of the result is read with all its own fields.
/// </summary>
internal sealed class FieldReads
{
    private readonly HashSet<ExampleField> _read = [];

    /// <summary>A pipe that repeats <c>@</c> reaches the same parts very many times.</summary>
    private readonly HashSet<object> _returned = [];

    public static IReadOnlySet<ExampleField> Find(MeteredExpression expression, ExampleField example)
    {
        var reads = new FieldReads();
        reads.Return(reads.Visit(expression, new Value([example], [])));
        return reads._read;
    }

    private static Value Combine(params IReadOnlyCollection<Value> values) => new(
        [.. values.SelectMany(value => value.Fields)], [.. values.SelectMany(value => value.Objects)]);

    private Value Visit(MeteredExpression node, Value current)
    {
        var operands = node.Operands;
        switch (node.Inner)
        {
            case JmesPathIdentifier identifier:
                return Select(current, name => name == identifier.Name);
            case JmesPathCurrentNodeExpression:
                return current;
            case PathStep or JmesPathPipeExpression:
                return Visit(operands[1], Visit(operands[0], current));
            case JmesPathHashWildcardProjection:
                return Select(current, _ => true);
            case JmesPathIndex or JmesPathProjection:
                VisitAll(operands, current);
                return current;
            case JmesPathMultiSelectList or JmesPathOrExpression:
                return Combine(VisitAll(operands, current));
            case JmesPathMultiSelectHash:
                return new Value([], [node.Keys.Zip(VisitAll(operands, current)).ToDictionary(StringComparer.Ordinal)]);
            case JmesPathAndExpression:
                // The left side is the result only if it is false or empty.
                return VisitAll(operands, current)[1];
            case JmesPathFunctionExpression:
                return VisitFunction(node, current);
            default:
                VisitAll(operands, current);
                return Value.Other;
        }
    }

    private Value[] VisitAll(MeteredExpression[] nodes, Value current) => Array.ConvertAll(nodes, node => Visit(node, current));

    private Value VisitFunction(MeteredExpression node, Value current)
    {
        var arguments = Combine(VisitAll([.. node.Operands.Where(operand => !operand.IsExpressionType)], current));
        // A function applies an &expression to each item of its other argument.
        var applied = VisitAll([.. node.Operands.Where(operand => operand.IsExpressionType)], arguments);
        return node.Name switch
        {
            "map" => Combine(applied),
            "values" => Select(arguments, _ => true),
            "keys" or "contains" or "starts_with" or "ends_with" or "length" or "type" or "to_number" => Value.Other,
            _ => arguments,
        };
    }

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
            Return(Select(new Value([field], []), _ => true));
        }

        foreach (var properties in value.Objects.Where(_returned.Add))
        {
            Return(Combine(properties.Values));
        }
    }

    /// <summary>What a node can evaluate to. A list counts as any of its items, and JSON text as its value.</summary>
    /// <param name="Fields">Fields of the example.</param>
    /// <param name="Objects">Objects that the expression has built.</param>
    private sealed record Value(HashSet<ExampleField> Fields, HashSet<Dictionary<string, Value>> Objects)
    {
        public static readonly Value Other = new([], []);
    }
}
