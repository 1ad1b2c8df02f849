using DevLab.JmesPath.Expressions;
using Newtonsoft.Json.Linq;

namespace Webhook.Delivery.Transformations;

/// <summary>A calculation, or a sign if <paramref name="left"/> is null. The library runs a serializer for each result.</summary>
internal sealed class Arithmetic(JmesPathExpression? left, string symbol, JmesPathExpression right, WorkMeter meter)
    : JmesPathExpression
{
    public string Symbol => symbol;

    protected override JmesPathArgument Transform(JToken json)
    {
        var first = left is null ? 0 : ExactJson.NumberOf(left.Transform(json).Token);
        var second = ExactJson.NumberOf(right.Transform(json).Token);
        if (first is null || second is null)
        {
            return JmesPathArgument.Null;
        }

        // Creating the number takes as long as a step.
        meter.Charge(1);
        var result = Compute(first.Value, second.Value);
        return double.IsFinite(result)
            ? new JValue(result)
            : throw new TransformationException("A calculation divides by zero, or its result is too large.");
    }

    protected override string Format() => $"{left} {symbol} {right}";

    private double Compute(double first, double second) => symbol switch
    {
        "+" => first + second,
        "-" => first - second,
        "*" => first * second,
        "/" => first / second,
        // The quotient saturates at 32 bits, as it always has in stored expressions.
        "//" => (int)(first / second),
        _ => Remainder(first, second),
    };

    private double Remainder(double dividend, double divisor)
    {
        // The C library can take a step for each bit of the quotient, which has up to 2,098.
        var bits = Math.Clamp((long)Math.ILogB(dividend) - Math.ILogB(divisor), 0, 2_098);
        meter.Charge(bits / 4);
        return dividend % divisor;
    }
}
