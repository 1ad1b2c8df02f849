using DevLab.JmesPath.Expressions;
using Newtonsoft.Json.Linq;

namespace Webhook.Delivery.Transformations;

/// <summary>
/// <c>[start:stop:step]</c>. The library counts up to the bounds whatever the value's length, and decodes the whole text again
/// for each character.
/// </summary>
internal sealed class Slice(int? start, int? stop, int step, WorkMeter meter) : JmesPathProjection
{
    protected override JmesPathArgument Project(JmesPathArgument argument) => argument.Token switch
    {
        JArray items => Select(items),
        JValue { Value: "" } => argument,
        JValue { Value: string text } => new JValue(Select(text)),
        _ => JmesPathArgument.Null,
    };

    protected override string Format() => step == 1 ? $"[{start}:{stop}]" : $"[{start}:{stop}:{step}]";

    private JmesPathArgument Select(JArray items)
    {
        var positions = GetPositions(items.Count);
        var selected = new JmesPathArgument[positions.Count];
        for (var i = 0; i < selected.Length; i++)
        {
            selected[i] = items[(int)positions[i]];
        }

        return new JmesPathArgument(selected);
    }

    private string Select(string text)
    {
        var positions = GetPositions(TextCharacters.Count(text, CharactersNeeded(), meter));
        return step == 1 ? TextCharacters.Substring(text, positions, meter) : TextCharacters.Select(text, positions, meter);
    }

    /// <summary>The length beyond which more text cannot change the result.</summary>
    private int CharactersNeeded()
    {
        if (start < 0 || stop < 0)
        {
            return int.MaxValue;
        }

        var end = step > 0 ? stop : start + 1L;
        return int.CreateSaturating(end ?? int.MaxValue);
    }

    /// <summary>
    /// Unlike in the specification, a start that is out of range is not clamped: the steps count from there. Stored expressions
    /// such as <c>[-99::2]</c> rely on that.
    /// </summary>
    private SlicePositions GetPositions(long length)
    {
        var firstInRange = step > 0 ? 0 : length - 1;
        var pastRange = step > 0 ? length : -1;
        var first = Resolve(start) ?? firstInRange;
        first += StepsToReach(firstInRange) * step;
        var count = Math.Min(StepsToReach(pastRange), StepsToReach(Resolve(stop) ?? pastRange));
        return new SlicePositions(first, step, (int)count);

        long? Resolve(int? bound) => bound < 0 ? length + bound : bound;

        long StepsToReach(long position) => Math.Max(0, (long)Math.Ceiling((double)(position - first) / step));
    }
}

/// <summary>The positions that a slice selects, in order.</summary>
internal readonly record struct SlicePositions(long First, long Step, int Count)
{
    public long this[int index] => First + (index * Step);
}
