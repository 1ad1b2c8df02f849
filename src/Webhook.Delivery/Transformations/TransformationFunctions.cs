using DevLab.JmesPath.Functions;
using DevLab.JmesPath.Interop;
using DevLab.JmesPath.Utils;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;

namespace Webhook.Delivery.Transformations;

/// <summary>Metadata of the event being transformed, for the custom functions.</summary>
internal sealed class TransformedEvent
{
    private string _subscriptionId = "";
    private string? _uuid;

    public string Id { get; private set; } = "";

    public bool IsTest { get; private set; }

    /// <summary>Whether <c>merge()</c> follows the specification in this evaluation, which only serves as a comparison.</summary>
    public bool UsesStandardMerge { get; set; }

    /// <summary>Computed once, because a hash costs more than a call is charged.</summary>
    public string Uuid => _uuid ??= EventUuid.Create(_subscriptionId, Id).ToString();

    public void Set(string subscriptionId, string id, bool isTest)
    {
        _subscriptionId = subscriptionId;
        _uuid = null;
        Id = id;
        IsTest = isTest;
    }
}

/// <summary>
/// The functions available to expressions. A call is charged for the size of its arguments and its result, so a function that
/// does more work than that must charge it first.
/// </summary>
internal sealed class TransformationFunctions(WorkMeter meter, TransformedEvent current) : IFunctionRepository
{
    private readonly Dictionary<string, JmesPathFunction> _allowed = new JmesPathFunction[]
    {
        new AvgFunction(),
        new CeilFunction(),
        new EndsWithFunction(),
        new FloorFunction(),
        new FromItemsFunction(),
        new ItemsFunction(),
        new KeysFunction(),
        new LowerFunction(),
        new MapFunction(),
        new NotNullFunction(),
        new StartsWithFunction(),
        new SumFunction(),
        new ToArrayFunction(),
        new TypeFunction(),
        new UpperFunction(),
        new ValuesFunction(),
        new ZipFunction(),

        new Abs(),
        new GroupBy(),
        new Merge(current),
        new Ordered("sort", byExpression: false, static items => new JArray(items)),
        new Ordered("sort_by", byExpression: true, static items => new JArray(items)),
        new Ordered("min", byExpression: false, First),
        new Ordered("min_by", byExpression: true, First),
        new Ordered("max", byExpression: false, Last),
        new Ordered("max_by", byExpression: true, Last),

        new TextFunctions.Contains(meter),
        new TextFunctions.Join(meter),
        new TextFunctions.Length(),
        new TextFunctions.Reverse(),
        new TextFunctions.ToNumber(),
        new TextFunctions.ToText(meter),
        new TextFunctions.Trim("trim", trimsStart: true, trimsEnd: true),
        new TextFunctions.Trim("trim_left", trimsStart: true, trimsEnd: false),
        new TextFunctions.Trim("trim_right", trimsStart: false, trimsEnd: true),

        new Metadata("event_id", () => new JValue(current.Id)),
        new Metadata("event_uuid", () => new JValue(current.Uuid)),
        new Metadata("is_test", () => new JValue(current.IsTest)),
    }.ToDictionary(function => function.Name);

    public IEnumerable<string> Names => _allowed.Keys;

    public JmesPathFunction this[string name] => _allowed[name];

    public bool Contains(string name) => _allowed.ContainsKey(name);

    private static JToken First(IEnumerable<JToken> items) => items.FirstOrDefault() ?? JTokens.Null;

    private static JToken Last(IEnumerable<JToken> items) => items.LastOrDefault() ?? JTokens.Null;

    /// <summary>Returns event metadata that is not in the payload, for receivers that cannot read headers.</summary>
    private sealed class Metadata(string name, Func<JToken> read) : JmesPathFunction(name, 0)
    {
        public override JToken Execute(params JmesPathFunctionArgument[] args) => read();
    }

    /// <summary>Sorts the original tokens. The library's functions create new numbers and round some of them.</summary>
    private sealed class Ordered(string name, bool byExpression, Func<IEnumerable<JToken>, JToken> pick)
        : JmesPathFunction(name, byExpression ? 2 : 1)
    {
        public override void Validate(params JmesPathFunctionArgument[] args)
        {
            if (args[0].IsExpressionType || args[0].Token is not JArray || (byExpression && !args[1].IsExpressionType))
            {
                throw new TransformationException(
                    $"The function {Name} takes an array{(byExpression ? " and an expression, as in &age" : "")}.");
            }
        }

        public override JToken Execute(params JmesPathFunctionArgument[] args)
        {
            var items = ((JArray)args[0].Token)
                .Select(item => (Item: item, Key: byExpression ? args[1].Expression.Transform(item).AsJToken() : item)).ToList();
            return items.TrueForAll(item => item.Key.Type is JTokenType.Integer or JTokenType.Float)
                    ? pick(items.OrderBy(item => (double)item.Key).Select(item => item.Item))
                : items.TrueForAll(item => item.Key.Type == JTokenType.String)
                    ? pick(items.OrderBy(item => item.Key.Value<string>(), StringComparer.Ordinal).Select(item => item.Item))
                : throw new TransformationException($"The function {Name} requires all numbers or all strings.");
        }
    }

    /// <summary>
    /// <c>merge()</c>, in which a later array replaces an earlier one; the library appends it. Unlike in the specification,
    /// nested objects are merged and null replaces nothing, because stored expressions rely on that.
    /// </summary>
    private sealed class Merge(TransformedEvent current) : MergeFunction
    {
        private static readonly JsonMergeSettings Settings = new() { MergeArrayHandling = MergeArrayHandling.Replace };

        public override JToken Execute(params JmesPathFunctionArgument[] args)
        {
            var merged = new JObject();
            foreach (var argument in args)
            {
                if (!current.UsesStandardMerge)
                {
                    merged.Merge(argument.Token, Settings);
                    continue;
                }

                foreach (var property in argument.Token.Children<JProperty>())
                {
                    merged[property.Name] = property.Value.DeepClone();
                }
            }

            return merged;
        }
    }

    /// <summary>The library's <c>abs()</c> fails for integers beyond 32 bits.</summary>
    private sealed class Abs : AbsFunction
    {
        public override JToken Execute(params JmesPathFunctionArgument[] args) =>
            args[0].Token is JValue { Value: long whole and not long.MinValue }
                ? new JValue(Math.Abs(whole))
                : new JValue(Math.Abs((double)args[0].Token));
    }

    /// <summary>The library's error for a key that is not text indents that key, which can take a hundred megabytes.</summary>
    private sealed class GroupBy : GroupByFunction
    {
        public override JToken Execute(params JmesPathFunctionArgument[] args)
        {
            var groups = new JObject();
            foreach (var item in (JArray)args[0].Token)
            {
                var key = args[1].Expression.Transform(item).AsJToken();
                if (key is JValue { Value: string name })
                {
                    groups[name] ??= new JArray();
                    ((JArray)groups[name]!).Add(item);
                }
                else if (key != JTokens.Null)
                {
                    throw new TransformationException(
                        "The function group_by requires keys that are text.",
                        cause: new ArgumentException($"One key is {key.ToString(Formatting.None)}."));
                }
            }

            return groups;
        }
    }
}
