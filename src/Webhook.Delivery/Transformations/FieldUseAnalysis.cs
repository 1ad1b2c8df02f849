using DevLab.JmesPath.Expressions;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Delivery.Transformations;

/// <summary>
/// Finds which of an event's fields an expression uses, by following the event through the syntax tree. Each node is visited
/// once, so an actor can afford it. In doubt, a field counts as read, and <c>type</c> as neither tested nor passed on.
/// </summary>
internal sealed class FieldUseAnalysis
{
    private const string User = "user";

    private FieldUse _use;

    /// <summary>Returns null if the expression is invalid.</summary>
    public static FieldUse? Analyze(string expression)
    {
        if (TransformationExpression.TryParse(expression) is not { } parsed)
        {
            return null;
        }

        var analysis = new FieldUseAnalysis();
        var result = analysis.Visit(parsed.Root, Value.Event);
        return result.CarriesType ? analysis._use | FieldUse.PassesType : analysis._use;
    }

    /// <summary>Whether only lessons have this top-level field.</summary>
    public static bool IsLessonField(string name) => name != User && Shape.Event.Fields!.ContainsKey(name);

    /// <summary>A value that is made of all <paramref name="parts"/>.</summary>
    private static Value Combine(ReadOnlySpan<Value> parts)
    {
        var depths = 0UL;
        var carriesType = false;
        foreach (var part in parts)
        {
            depths |= part.EventDepths;
            carriesType |= part.CarriesType;
        }

        return new Value(depths, IsType: false, carriesType);
    }

    private static Value Merge(Value[] objects)
    {
        var fields = new Dictionary<string, Value>(StringComparer.Ordinal);
        var carriesType = false;
        foreach (var part in objects)
        {
            if (part.MayBeEvent)
            {
                fields.Remove(EventType.Field);
            }

            foreach (var (name, value) in part.Fields ?? [])
            {
                var isMerged = name != EventType.Field && fields.ContainsKey(name);
                fields[name] = isMerged ? Combine([fields[name], value]) : value;
            }

            carriesType |= part.Fields is null ? part.CarriesType : part.MayBeEvent && part.CarriesType;
        }

        var isTypeReplaced = fields.ContainsKey(EventType.Field);
        return Combine(objects) with
        {
            CarriesType = (carriesType && !isTypeReplaced) || fields.Values.Any(field => field.CarriesType),
            Fields = fields,
        };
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
                return SelectAll(current);
            case JmesPathIndex or JmesPathProjection:
                VisitAll(operands, current);
                return current;
            case JmesPathMultiSelectList:
                return Combine(VisitAll(operands, current));
            case JmesPathMultiSelectHash:
                var values = VisitAll(operands, current);
                return Combine(values).Nest() with { Fields = node.Keys.Zip(values).ToDictionary(StringComparer.Ordinal) };
            case JmesPathAndExpression:
                // The left side is the result only if it is false or empty.
                return VisitAll(operands, current)[1];
            case JmesPathOrExpression:
                return VisitAlternatives(node, current);
            case JmesPathFunctionExpression:
                return VisitFunction(node, current);
            case JmesPathNotExpression or Arithmetic or JmesPathLiteral or JmesPathRawString:
                VisitAll(operands, current);
                return Value.Other;
            default:
                // With a list, type is never null, so that comparison tells nothing.
                var compared = VisitAll(operands, current);
                return operands.Any(MergeComparison.IsNull) ? Value.Other : Test(compared);
        }
    }

    private Value[] VisitAll(MeteredExpression[] nodes, Value current) => Array.ConvertAll(nodes, node => Visit(node, current));

    private Value VisitAlternatives(MeteredExpression node, Value current)
    {
        var left = Visit(node.Operands[0], current);
        var right = Visit(node.Operands[1], current);
        var carriesType = left.CarriesType && (right.CarriesType || !node.Operands[0].IsConditional);
        return new Value(left.EventDepths | right.EventDepths, left.IsType, carriesType);
    }

    private Value VisitFunction(MeteredExpression node, Value current)
    {
        var arguments = VisitAll([.. node.Operands.Where(operand => !operand.IsExpressionType)], current);
        var all = Combine(arguments);
        // A function applies an &expression to each item of its other argument.
        var applied = VisitAll([.. node.Operands.Where(operand => operand.IsExpressionType)], all);
        switch (node.Name)
        {
            case "merge":
                return Merge(arguments);
            case "map":
                return Combine(applied);
            case "values" or "items":
                return SelectAll(all);
            case "group_by" or "from_items":
                return all.Nest();
            case "keys":
                SelectAll(all);
                return Value.Other;
            case "contains" or "starts_with" or "ends_with":
                return Test(arguments);
            case "length" or "type" or "to_number":
                return Value.Other;
            default:
                return all with { IsType = arguments is [{ IsType: true }, ..] };
        }
    }

    private Value Select(Value parent, string name)
    {
        var built = parent.Fields?.GetValueOrDefault(name);
        if (parent.MayBeEvent && name == EventType.Field && built is null)
        {
            _use |= FieldUse.ReadsType;
            return Value.Type;
        }

        if (parent.MayBeEvent && name == User)
        {
            _use |= FieldUse.ReadsUser;
        }
        else if (parent.MayBeEvent && name == "data")
        {
            _use |= FieldUse.ReadsData;
        }
        else if (parent.MayBeEvent && IsLessonField(name))
        {
            _use |= FieldUse.ReadsLesson;
        }

        return built ?? parent.Unnest();
    }

    private Value SelectAll(Value parent)
    {
        if (parent.MayBeEvent)
        {
            _use |= FieldUse.ReadsLesson | FieldUse.ReadsUser;
        }

        return parent.Unnest() with { CarriesType = parent.CarriesType };
    }

    private Value Test(Value[] operands)
    {
        if (operands.Any(operand => operand.IsType))
        {
            _use |= FieldUse.TestsType;
        }

        // As in contains(to_string(@), 'Safety').
        if (Combine(operands).EventDepths != 0)
        {
            _use |= FieldUse.ReadsLesson | FieldUse.ReadsUser;
        }

        return Value.Other;
    }

    /// <summary>What a node can evaluate to. A list counts as any of its items, and JSON text as its value.</summary>
    /// <param name="EventDepths">Bit n is set if the whole event may be n objects deep. The last bit means any depth.</param>
    /// <param name="IsType">Whether the value is the event's type, or a text that is derived from it.</param>
    /// <param name="CarriesType">Whether the type is somewhere in the value.</param>
    private sealed record Value(ulong EventDepths, bool IsType, bool CarriesType)
    {
        private const ulong AnyDepth = 1UL << 63;

        public static readonly Value Event = new(1, IsType: false, CarriesType: true);

        public static readonly Value Type = new(0, IsType: true, CarriesType: true);

        public static readonly Value Other = new(0, IsType: false, CarriesType: false);

        /// <summary>The fields that the expression has given this object.</summary>
        public Dictionary<string, Value>? Fields { get; init; }

        public bool MayBeEvent => (EventDepths & (1 | AnyDepth)) != 0;

        public Value Nest() => new((EventDepths << 1) | (EventDepths & AnyDepth), IsType: false, CarriesType);

        public Value Unnest()
        {
            var depths = (EventDepths >> 1) | (EventDepths & AnyDepth);
            return new Value(depths, IsType: false, CarriesType && depths != 0 && Fields is null);
        }
    }
}
