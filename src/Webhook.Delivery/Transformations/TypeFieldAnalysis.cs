using Webhook.Messages;

namespace Webhook.Delivery.Transformations;

/// <summary>
/// Finds out whether an expression reads the event's own field <c>type</c>, by following the event through the syntax tree. Each
/// node is visited once, so an actor can afford it. In doubt, the field counts as read.
/// </summary>
internal sealed class TypeFieldAnalysis : ExpressionWalker<TypeFieldAnalysis.Value>
{
    private bool _readsType;

    protected override Value Other { get; } = new(0);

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

    protected override Value Combine(params Value[] parts) =>
        new(parts.Aggregate(0UL, (depths, part) => depths | part.EventDepths));

    protected override Value SelectField(Value parent, string name)
    {
        var built = parent.Fields?.GetValueOrDefault(name);
        _readsType |= parent.MayBeEvent && name == EventType.Field && built is null;
        return built ?? parent.Unnest();
    }

    protected override Value SelectAll(Value parent) => parent.Unnest();

    protected override Value CreateObject(Dictionary<string, Value> fields) =>
        Combine([.. fields.Values]).Nest() with { Fields = fields };

    protected override Value Call(string? function, Value[] arguments) => function switch
    {
        "merge" => Merge(arguments),
        "items" => Combine(arguments).Unnest(),
        "group_by" or "from_items" => Combine(arguments).Nest(),
        _ => Combine(arguments),
    };

    private Value Merge(Value[] objects)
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

    /// <param name="EventDepths">Bit n is set if the whole event may be n objects deep. The last bit means any depth.</param>
    internal sealed record Value(ulong EventDepths)
    {
        private const ulong AnyDepth = 1UL << 63;

        public static readonly Value Event = new(1);

        /// <summary>The fields that the expression has given this object.</summary>
        public Dictionary<string, Value>? Fields { get; init; }

        public bool MayBeEvent => (EventDepths & (1 | AnyDepth)) != 0;

        public Value Nest() => new((EventDepths << 1) | (EventDepths & AnyDepth));

        public Value Unnest() => new((EventDepths >> 1) | (EventDepths & AnyDepth));
    }
}
