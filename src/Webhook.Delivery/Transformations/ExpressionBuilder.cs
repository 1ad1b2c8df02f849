using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using DevLab.JmesPath;
using DevLab.JmesPath.Expressions;
using Newtonsoft.Json.Linq;
using Webhook.Domain;

namespace Webhook.Delivery.Transformations;

/// <summary>Builds an expression tree from the JMESPath parser's callbacks, and meters the work of every node.</summary>
internal sealed partial class ExpressionBuilder : IJmesPathGenerator
{
    public const int MaxDepth = 64;

    private readonly string _text;
    private readonly WorkMeter _meter = new();
    private readonly TransformedEvent _event = new();
    private readonly TransformationFunctions _functions;
    private readonly Stack<MeteredExpression> _parts = new();

    /// <summary>The items of each list, object or function call that is still being parsed.</summary>
    private readonly Stack<List<(string Name, MeteredExpression Value)>> _items = new();

    private ExpressionBuilder(string text)
    {
        _text = text;
        _functions = new TransformationFunctions(_meter, _event);
    }

    /// <summary>Matches the parser's syntax error message, capturing the line, the column and the unexpected text.</summary>
    [GeneratedRegex(@"^Error\((\d+), (\d+)\): syntax, near '(.*)'\.$", RegexOptions.Singleline)]
    private static partial Regex SyntaxError { get; }

    /// <exception cref="TransformationException">The expression is invalid or unsupported.</exception>
    public static TransformationExpression Build(string text)
    {
        if (SettingsRules.CheckTransformation(text) is { } tooLong)
        {
            throw new TransformationException(tooLong.Detail);
        }

        var builder = new ExpressionBuilder(text);
        try
        {
            using var stream = new MemoryStream(Encoding.UTF8.GetBytes(text));
            Parser.Parse(stream, Encoding.UTF8, builder);
            return new TransformationExpression(text, builder._parts.Single(), builder._meter, builder._event);
        }
        catch (Exception e) when (e is not (TransformationException or OutOfMemoryException))
        {
            throw SyntaxError.Match(e.Message) is { Success: true } error
                ? builder.SyntaxErrorAt(
                    int.Parse(error.Groups[1].Value, CultureInfo.InvariantCulture),
                    int.Parse(error.Groups[2].Value, CultureInfo.InvariantCulture), error.Groups[3].Value)
                : new TransformationException("Invalid JMESPath expression.", cause: e);
        }
    }

    public bool IsProjection() => _parts.TryPeek(out var latest) && latest.Inner is JmesPathProjection;

    public void OnExpression()
    {
    }

    public void OnIdentifier(string name) => Push(new JmesPathIdentifier(name)).NameCost = name.Length / WorkMeter.HashedPerUnit;

    public void OnLiteralString(string literal)
    {
        using var document = JsonDocument.Parse(literal);
        Push(new JmesPathLiteral(ExactJson.Read(document.RootElement)));
    }

    public void OnRawString(string value) => Push(new JmesPathRawString(value)).Name = value;

    public void OnCurrentNode() => Push(new JmesPathCurrentNodeExpression());

    public void OnRootNode() => throw Unsupported("$", "The root of the event ($)");

    public void OnVariableReference(string name) => throw Unsupported("$", "A variable");

    public void OnLetExpression() => throw Unsupported("let", "let");

    public void OnLetBindings() => throw Unsupported("let", "let");

    public void OnLetBinding(string name) => throw Unsupported("let", "let");

    public void OnAndExpression()
    {
        Join(static (left, right) => new JmesPathAndExpression(left, right));
        _parts.Peek().IsConditional = true;
    }

    public void OnOrExpression()
    {
        // In "condition && a || b", every event has a result unless b is null. A bare null is a field that does not exist.
        var fallback = _parts.Peek();
        var hasFallback = !fallback.IsConditional
            && fallback.Inner is not (JmesPathIdentifier { Name: "null" } or JmesPathLiteral { Value.Type: JTokenType.Null });
        Join(static (left, right) => new JmesPathOrExpression(left, right));
        _parts.Peek().IsConditional &= !hasFallback;
    }

    public void OnNotExpression() => Wrap(static part => new JmesPathNotExpression(part));

    public void OnComparisonEqual() => Compare("==", static (left, right) => new Equality(left, right, expected: true));

    public void OnComparisonNotEqual() => Compare("!=", static (left, right) => new Equality(left, right, expected: false));

    public void OnComparisonGreater() => Order(">", static (left, right) => new JmesPathGreaterThanOperator(left, right));

    public void OnComparisonGreaterOrEqual() =>
        Order(">=", static (left, right) => new JmesPathGreaterThanOrEqualOperator(left, right));

    public void OnComparisonLesser() => Order("<", static (left, right) => new JmesPathLessThanOperator(left, right));

    public void OnComparisonLesserOrEqual() =>
        Order("<=", static (left, right) => new JmesPathLessThanOrEqualOperator(left, right));

    public void OnArithmeticUnaryPlus() => Wrap(part => new Arithmetic(null, "+", part, _meter));

    public void OnArithmeticUnaryMinus() => Wrap(part => new Arithmetic(null, "-", part, _meter));

    public void OnArithmeticAddition() => Calculate("+");

    public void OnArithmeticSubtraction() => Calculate("-");

    public void OnArithmeticMultiplication() => Calculate("*");

    public void OnArithmeticDivision() => Calculate("/");

    public void OnArithmeticModulo() => Calculate("%");

    public void OnArithmeticIntegerDivision() => Calculate("//");

    public void OnSubExpression() => Join(static (left, right) => new PathStep(left, right));

    public void OnPipeExpression()
    {
        Join(static (left, right) => new JmesPathPipeExpression(left, right));

        // Like f(list[?condition]), list[?condition] | f(@) has a result even if no item meets the condition.
        var pipe = _parts.Peek();
        if (pipe.Operands is [var input, var output] && SelectsItems(input)
            && FirstStepOf(output) is FunctionCall or JmesPathMultiSelectHash or JmesPathMultiSelectList)
        {
            pipe.IsConditional = output.IsConditional;
        }
    }

    public void OnIndexExpression() => Join(static (left, right) => new PathStep(left, right));

    public void OnIndex(int index) => Push(new JmesPathIndex(index));

    public void OnSliceExpression(int? start, int? stop, int? step) => Push(step == 0
        ? throw new TransformationException("The step of a slice cannot be 0.", PositionOf(":0"))
        : new Slice(start, stop, step ?? 1, _meter));

    public void OnFilterProjection() => Wrap(static part => new JmesPathFilterProjection(part));

    public void OnFlattenProjection() => Push(new Wildcard(flattens: true, _meter));

    public void OnHashWildcardProjection() => Push(new JmesPathHashWildcardProjection());

    public void OnListWildcardProjection() => Push(new Wildcard(flattens: false, _meter));

    public void PushMultiSelectHash() => _items.Push([]);

    public void AddMultiSelectHashExpression()
    {
        var value = PopCopied();
        var name = ((JmesPathIdentifier)_parts.Pop().Inner).Name;
        if (_items.Peek().Exists(item => item.Name == name))
        {
            throw new TransformationException($"Duplicate key {name} in an object. Use a different name.", PositionOf(name));
        }

        _items.Peek().Add((name, value));
    }

    public void PopMultiSelectHash()
    {
        var items = _items.Pop();
        var hash = new JmesPathMultiSelectHash(items.ToDictionary(item => item.Name, item => (JmesPathExpression)item.Value));
        Push(hash, [.. items.Select(item => item.Value)]).Keys = [.. items.Select(item => item.Name)];
        _parts.Peek().NameCost = items.Sum(item => item.Name.Length / WorkMeter.HashedPerUnit);
    }

    public void PushMultiSelectList() => _items.Push([]);

    public void AddMultiSelectListExpression() => _items.Peek().Add(("", PopCopied()));

    public void PopMultiSelectList()
    {
        MeteredExpression[] items = [.. _items.Pop().Select(item => item.Value)];
        Push(new JmesPathMultiSelectList(items), items);
    }

    public void PushFunction() => _items.Push([]);

    public void AddFunctionArg() => _items.Peek().Add(("", PopCopied()));

    public void OnExpressionType() => JmesPathExpression.MakeExpressionType(_parts.Peek());

    public void PopFunction(string name)
    {
        if (!_functions.Contains(name))
        {
            throw new TransformationException(
                $"Unknown function {name}. Available functions: "
                + $"{string.Join(", ", _functions.Names.Order(StringComparer.Ordinal))}.",
                PositionOf($"{name}("));
        }

        MeteredExpression[] arguments = [.. _items.Pop().Select(item => item.Value)];
        try
        {
            Push(new FunctionCall(_functions, name, arguments), arguments).Name = name;
            _parts.Peek().IsCopied = true;
        }
        catch (Exception e) when (e is not TransformationException)
        {
            throw new TransformationException($"Invalid arguments for the function {name}.", PositionOf($"{name}("), e);
        }
    }

    /// <summary>Whether the node gives a list of the items that meet a condition.</summary>
    private static bool SelectsItems(MeteredExpression node) => node.Inner switch
    {
        JmesPathFilterProjection => true,
        PathStep => node.Operands.Any(SelectsItems),
        JmesPathPipeExpression when FirstStepOf(node.Operands[1]) is JmesPathProjection => node.Operands.Any(SelectsItems),
        JmesPathPipeExpression => SelectsItems(node.Operands[1]),
        _ => false,
    };

    private static JmesPathExpression FirstStepOf(MeteredExpression node) =>
        node.Inner is PathStep ? FirstStepOf(node.Operands[0]) : node.Inner;

    private MeteredExpression Push(JmesPathExpression part, params MeteredExpression[] inner)
    {
        var depth = 1;
        foreach (var child in inner)
        {
            depth = Math.Max(depth, child.Depth + 1);
        }

        if (depth > MaxDepth)
        {
            throw new TransformationException(
                $"The expression is nested more than {MaxDepth} levels deep. Simplify it. Each || or && adds a level, so "
                    + "match many values with a list, such as contains(['1000', '1001'], lesson.id).");
        }

        _parts.Push(new MeteredExpression(part, _meter, depth) { Operands = inner });
        return _parts.Peek();
    }

    private MeteredExpression PopCopied()
    {
        var part = _parts.Pop();
        part.IsCopied = true;
        return part;
    }

    private void Wrap(Func<JmesPathExpression, JmesPathExpression> build)
    {
        var part = _parts.Pop();
        Push(build(part), part);
        _parts.Peek().IsConditional = part.IsConditional;
    }

    private void Join(Func<JmesPathExpression, JmesPathExpression, JmesPathExpression> build)
    {
        var right = _parts.Pop();
        var left = _parts.Pop();
        Push(build(left, right), left, right);
        _parts.Peek().IsConditional = left.IsConditional || right.IsConditional;
    }

    private void Calculate(string symbol) => Join((left, right) => new Arithmetic(left, symbol, right, _meter));

    private void Compare(string comparator, Func<JmesPathExpression, JmesPathExpression, JmesPathExpression> build)
    {
        var right = PopCopied();
        var left = PopCopied();
        Push(build(left, right), left, right).Name = comparator;
        _parts.Peek().IsConditional = true;
    }

    private void Order(string comparator, Func<JmesPathExpression, JmesPathExpression, JmesPathExpression> build) =>
        Compare(comparator, (left, right) => build(new OrderedOperand(left), new OrderedOperand(right)));

    private TransformationException SyntaxErrorAt(int line, int column, string near)
    {
        var start = 0;
        for (; line > 1 && _text.IndexOf('\n', start) is >= 0 and var end; line--)
        {
            start = end + 1;
        }

        var position = Math.Min(start + column, _text.Length) + 1;
        return near.Length == 0
            ? new TransformationException(
                "Unexpected end of expression. Check for a missing closing bracket.", _text.Length + 1)
            : new TransformationException($"Unexpected “{near}”.", position);
    }

    private TransformationException Unsupported(string text, string what) =>
        new($"{what} is not supported. Use standard JMESPath, as specified at jmespath.org.", PositionOf(text));

    private int? PositionOf(string text) => _text.IndexOf(text, StringComparison.Ordinal) is >= 0 and var at ? at + 1 : null;
}
