using DevLab.JmesPath.Expressions;

namespace Webhook.Delivery.Transformations;

/// <summary>Follows values through every branch of an expression's syntax tree, and visits each node once.</summary>
/// <typeparam name="TValue">
/// What a node can evaluate to. A list counts as any of its items, and JSON text as its value.
/// </typeparam>
internal abstract class ExpressionWalker<TValue>
{
    /// <summary>A value that contains nothing of the event, such as a literal or the result of a comparison.</summary>
    protected abstract TValue Other { get; }

    /// <summary>A value that is made of all <paramref name="parts"/>.</summary>
    protected abstract TValue Combine(params TValue[] parts);

    protected abstract TValue SelectField(TValue parent, string name);

    protected abstract TValue SelectAll(TValue parent);

    protected abstract TValue CreateObject(Dictionary<string, TValue> fields);

    /// <summary>The result of a function that passes on its arguments in some form.</summary>
    protected virtual TValue Call(string? function, TValue[] arguments) => Combine(arguments);

    protected TValue Visit(MeteredExpression node, TValue current)
    {
        var operands = node.Operands;
        switch (node.Inner)
        {
            case JmesPathIdentifier identifier:
                return SelectField(current, identifier.Name);
            case JmesPathCurrentNodeExpression:
                return current;
            case PathStep or JmesPathPipeExpression:
                return Visit(operands[1], Visit(operands[0], current));
            case JmesPathHashWildcardProjection:
                return SelectAll(current);
            case JmesPathIndex or JmesPathProjection:
                VisitAll(operands, current);
                return current;
            case JmesPathMultiSelectList or JmesPathOrExpression:
                return Combine(VisitAll(operands, current));
            case JmesPathMultiSelectHash:
                return CreateObject(node.Keys.Zip(VisitAll(operands, current)).ToDictionary(StringComparer.Ordinal));
            case JmesPathAndExpression:
                // The left side is the result only if it is false or empty.
                return VisitAll(operands, current)[1];
            case JmesPathFunctionExpression:
                return VisitFunction(node, current);
            default:
                VisitAll(operands, current);
                return Other;
        }
    }

    private TValue[] VisitAll(MeteredExpression[] nodes, TValue current) => Array.ConvertAll(nodes, node => Visit(node, current));

    private TValue VisitFunction(MeteredExpression node, TValue current)
    {
        var arguments = VisitAll([.. node.Operands.Where(operand => !operand.IsExpressionType)], current);
        // A function applies an &expression to each item of its other argument.
        var applied = VisitAll([.. node.Operands.Where(operand => operand.IsExpressionType)], Combine(arguments));
        return node.Name switch
        {
            "map" => Combine(applied),
            "values" => SelectAll(Combine(arguments)),
            "keys" or "contains" or "starts_with" or "ends_with" or "length" or "type" or "to_number" => Other,
            _ => Call(node.Name, arguments),
        };
    }
}
