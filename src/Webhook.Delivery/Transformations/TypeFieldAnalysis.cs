using DevLab.JmesPath.Expressions;
using Webhook.Messages;

namespace Webhook.Delivery.Transformations;

/// <summary>
/// Finds out whether an expression reads the event's own field <c>type</c>, by following the event through the syntax tree. Each
/// node is visited once, so an actor can afford it. In doubt, the field counts as read.
/// </summary>
internal sealed class TypeFieldAnalysis
{
    private bool _readsType;

    /// <summary>False if the expression is invalid.</summary>
    public static bool ReadsType(string expression)
    {
        if (TransformationExpression.TryParse(expression) is not { } parsed)
        {
            return false;
        }

        var analysis = new TypeFieldAnalysis();
        analysis.Visit(parsed.Root, Value.Event);
        return analysis._readsType;
    }

    /// <summary>A value that is made of all <paramref name="parts"/>.</summary>
    private static Value Combine(params Value[] parts) => new(parts.Aggregate(0UL, (depths, part) => depths | part.EventDepths));

    private static Value Merge(Value[] objects)
    {
        var fields = new Dictionary<string, Value>(StringComparer.Ordinal);
        foreach (var part in objects)
        {
            if (part.MayBeEvent)
            {
                fields.Remove(EventType.Field);
            }

            foreach (var (name, value) in part.Fields ?? [])
            {
                var isMerged = name != EventType.Field && fields.ContainsKey(name);
                fields[name] = isMerged ? Combine(fields[name], value) : value;
            }
        }

        return Combine(objects) with { Fields = fields };
    }

    private Value Visit(MeteredExpression node, Value current)
    {
        var operands = node.Operands;
        switch (node.Inner)
        {
            case JmesPathIdentifier identifier:
                return Select(current, identifier.Name);
            case JmesPathCurrentNodeExpression:
                return current;
            case PathStep or JmesPathPipeExpression:
                return Visit(operands[1], Visit(operands[0], current));
            case JmesPathHashWildcardProjection:
                return current.Unnest();
            case JmesPathIndex or JmesPathProjection:
                VisitAll(operands, current);
                return current;
            case JmesPathMultiSelectList or JmesPathOrExpression:
                return Combine(VisitAll(operands, current));
            case JmesPathMultiSelectHash:
                var values = VisitAll(operands, current);
                return Combine(values).Nest() with { Fields = node.Keys.Zip(values).ToDictionary(StringComparer.Ordinal) };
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
        var arguments = VisitAll([.. node.Operands.Where(operand => !operand.IsExpressionType)], current);
        var all = Combine(arguments);
        // A function applies an &expression to each item of its other argument.
        var applied = VisitAll([.. node.Operands.Where(operand => operand.IsExpressionType)], all);
        return node.Name switch
        {
            "merge" => Merge(arguments),
            "map" => Combine(applied),
            "values" or "items" => all.Unnest(),
            "group_by" or "from_items" => all.Nest(),
            "keys" or "contains" or "starts_with" or "ends_with" or "length" or "type" or "to_number" => Value.Other,
            _ => all,
        };
    }

    private Value Select(Value parent, string name)
    {
        var built = parent.Fields?.GetValueOrDefault(name);
        _readsType |= parent.MayBeEvent && name == EventType.Field && built is null;
        return built ?? parent.Unnest();
    }

    /// <summary>What a node can evaluate to. A list counts as any of its items, and JSON text as its value.</summary>
    /// <param name="EventDepths">Bit n is set if the whole event may be n objects deep. The last bit means any depth.</param>
    private sealed record Value(ulong EventDepths)
    {
        private const ulong AnyDepth = 1UL << 63;

        public static readonly Value Event = new(1);

        public static readonly Value Other = new(0);

        /// <summary>The fields that the expression has given this object.</summary>
        public Dictionary<string, Value>? Fields { get; init; }

        public bool MayBeEvent => (EventDepths & (1 | AnyDepth)) != 0;

        public Value Nest() => new((EventDepths << 1) | (EventDepths & AnyDepth));

        public Value Unnest() => new((EventDepths >> 1) | (EventDepths & AnyDepth));
    }
}
