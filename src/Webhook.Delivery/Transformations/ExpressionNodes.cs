using DevLab.JmesPath.Expressions;
using DevLab.JmesPath.Functions;
using DevLab.JmesPath.Interop;
using Newtonsoft.Json.Linq;

namespace Webhook.Delivery.Transformations;

/// <summary><c>==</c> or <c>!=</c>. For the library, the 85.0 that <c>avg()</c> returns differs from 85.</summary>
internal sealed class Equality(JmesPathExpression left, JmesPathExpression right, bool expected) : JmesPathExpression
{
    protected override JmesPathArgument Transform(JToken json) =>
        ExactJson.AreEqual(left.Transform(json).AsJToken(), right.Transform(json).AsJToken()) == expected
            ? JmesPathArgument.True
            : JmesPathArgument.False;

    protected override string Format() => $"{left} {(expected ? "==" : "!=")} {right}";
}

/// <summary>
/// An operand of <c>&lt;</c>, <c>&lt;=</c>, <c>&gt;</c> or <c>&gt;=</c>. Ordering null must give null, but the library orders
/// it like a string. It does give null for a Boolean, so null is passed as one.
/// </summary>
internal sealed class OrderedOperand(JmesPathExpression operand) : JmesPathExpression
{
    protected override JmesPathArgument Transform(JToken json) =>
        operand.Transform(json).AsJToken() is { Type: not JTokenType.Null } value ? value : JmesPathArgument.False;

    protected override string Format() => operand.ToString();
}

/// <summary><c>a.b</c> or <c>a[…]</c>. The library copies a whole projection only to see that it is not null.</summary>
internal sealed class PathStep(JmesPathExpression left, JmesPathExpression right) : JmesPathExpression
{
    protected override JmesPathArgument Transform(JToken json)
    {
        var value = left.Transform(json);
        return value.Token is { Type: JTokenType.Null } ? value : right.Transform(value);
    }

    protected override string Format() => $"{left}.{right}";
}

/// <summary>The library's call leaves its input in the function, where it would stay in memory until the next event.</summary>
internal sealed class FunctionCall(IFunctionRepository functions, string name, JmesPathExpression[] arguments)
    : JmesPathFunctionExpression(functions, name, arguments)
{
    private readonly JmesPathFunction _function = functions[name];

    protected override JmesPathArgument Transform(JToken json)
    {
        var values = new JmesPathFunctionArgument[Arguments.Length];
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = Arguments[i].IsExpressionType ? new(Arguments[i]) : new(Arguments[i].Transform(json).AsJToken());
        }

        _function.Validate(values);
        return _function.Execute(values);
    }
}
