using System.Text;
using System.Text.Json;
using DevLab.JmesPath.Functions;
using DevLab.JmesPath.Interop;
using DevLab.JmesPath.Utils;
using Newtonsoft.Json.Linq;

namespace Webhook.Delivery.Transformations;

/// <summary>Metadata of the event being transformed, for the custom functions.</summary>
internal sealed class TransformedEvent
{
    public string SubscriptionId { get; set; } = "";

    public string Id { get; set; } = "";

    public bool IsTest { get; set; }
}

/// <summary>
/// The functions available to expressions: all standard JMESPath functions, the library's extensions whose cost is bounded by the
/// size of their arguments, and our own <c>event_id()</c>, <c>event_uuid()</c> and <c>is_test()</c>.
/// </summary>
internal sealed class TransformationFunctions : IFunctionRepository
{
    private static readonly HashSet<string> Excluded = ["pad_left", "pad_right", "replace", "split", "find_first", "find_last"];

    private readonly JmesPathFunctionFactory _all = JmesPathFunctionFactory.Create();

    public TransformationFunctions(WorkMeter meter, TransformedEvent current) => _all
        .Register("event_id", new Metadata("event_id", () => new JValue(current.Id)))
        .Register(
            "event_uuid", new Metadata("event_uuid", () => new JValue($"{EventUuid.Create(current.SubscriptionId, current.Id)}")))
        .Register("is_test", new Metadata("is_test", () => new JValue(current.IsTest)))
        .Register("join", new Join(meter))
        .Register("contains", new Contains(meter))
        .Register("merge", new Merge())
        .Register("to_string", new Text())
        .Register("to_number", new Number())
        .Register("sort", new Ordered("sort", byExpression: false, static items => new JArray(items)))
        .Register("sort_by", new Ordered("sort_by", byExpression: true, static items => new JArray(items)))
        .Register("min", new Ordered("min", byExpression: false, First))
        .Register("min_by", new Ordered("min_by", byExpression: true, First))
        .Register("max", new Ordered("max", byExpression: false, Last))
        .Register("max_by", new Ordered("max_by", byExpression: true, Last));

    public IEnumerable<string> Names => _all.Names.Where(name => !Excluded.Contains(name));

    public JmesPathFunction this[string name] => _all[name];

    bool IFunctionRepository.Contains(string name) => _all.Contains(name) && !Excluded.Contains(name);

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
                    ? pick(items.OrderBy(item => item.Key.Value<double>()).Select(item => item.Item))
                : items.TrueForAll(item => item.Key.Type == JTokenType.String)
                    ? pick(items.OrderBy(item => item.Key.Value<string>(), StringComparer.Ordinal).Select(item => item.Item))
                : throw new TransformationException($"The function {Name} requires all numbers or all strings.");
        }
    }

    private sealed class Join(WorkMeter meter) : JoinFunction
    {
        public override JToken Execute(params JmesPathFunctionArgument[] args)
        {
            meter.Charge((long)args[0].Token.Value<string>()!.Length * ((JArray)args[1].Token).Count);
            return base.Execute(args);
        }
    }

    private sealed class Contains(WorkMeter meter) : ContainsFunction
    {
        public override JToken Execute(params JmesPathFunctionArgument[] args)
        {
            if (args[0].Token is JArray items)
            {
                return new JValue(items.Any(item => ExactJson.AreEqual(item, args[1].Token)));
            }

            // The library's contains() finds a number's digits in a string, which the JMESPath specification does not allow.
            if (args[1].Token.Type != JTokenType.String)
            {
                return new JValue(false);
            }

            var (text, part) = (args[0].Token.Value<string>()!, args[1].Token.Value<string>()!);
            meter.Charge((long)text.Length * part.Length / 64);
            return new JValue(text.Contains(part, StringComparison.Ordinal));
        }
    }

    /// <summary>
    /// <c>merge()</c>, in which a later array replaces an earlier one; the library appends it. Unlike in the specification,
    /// nested objects are merged and null replaces nothing, because stored expressions rely on that.
    /// </summary>
    private sealed class Merge : MergeFunction
    {
        private static readonly JsonMergeSettings Settings = new() { MergeArrayHandling = MergeArrayHandling.Replace };

        public override JToken Execute(params JmesPathFunctionArgument[] args)
        {
            var merged = new JObject();
            foreach (var argument in args)
            {
                merged.Merge(argument.Token, Settings);
            }

            return merged;
        }
    }

    /// <summary><c>to_string()</c>, preserving the original text of numbers.</summary>
    private sealed class Text : ToStringFunction
    {
        public override JToken Execute(params JmesPathFunctionArgument[] args)
        {
            if (args[0].Token.Type == JTokenType.String)
            {
                return args[0].Token;
            }

            using var buffer = new MemoryStream();
            using (var writer = new Utf8JsonWriter(buffer, TransformationExpression.WriterOptions))
            {
                ExactJson.Write(writer, args[0].Token);
            }

            return new JValue(Encoding.UTF8.GetString(buffer.GetBuffer(), 0, (int)buffer.Length));
        }
    }

    /// <summary><c>to_number()</c>, preserving the number's text from the string.</summary>
    private sealed class Number : ToNumberFunction
    {
        public override JToken Execute(params JmesPathFunctionArgument[] args)
        {
            if (args[0].Token.Type != JTokenType.String)
            {
                return base.Execute(args);
            }

            try
            {
                using var number = JsonDocument.Parse(args[0].Token.Value<string>()!);
                return number.RootElement.ValueKind == JsonValueKind.Number
                    ? ExactJson.Read(number.RootElement)
                    : JValue.CreateNull();
            }
            catch (JsonException)
            {
                return JValue.CreateNull();
            }
        }
    }
}
