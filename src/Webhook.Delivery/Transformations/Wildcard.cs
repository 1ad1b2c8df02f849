using DevLab.JmesPath.Expressions;
using Newtonsoft.Json.Linq;

namespace Webhook.Delivery.Transformations;

/// <summary><c>[*]</c>, or <c>[]</c> if it flattens. Charges for the items that it walks, but leaves out of its result.</summary>
internal sealed class Wildcard(bool flattens, WorkMeter meter) : JmesPathProjection
{
    public bool Flattens => flattens;

    public override JmesPathArgument Transform(JmesPathArgument argument) => Project(argument);

    protected override JmesPathArgument Project(JmesPathArgument argument)
    {
        if (argument.AsJToken() is not JArray items)
        {
            return JmesPathArgument.Null;
        }

        var selected = new List<JmesPathArgument>();
        Select(items, flattens, selected);
        return new JmesPathArgument(selected);
    }

    protected override string Format() => flattens ? "[]" : "[*]";

    private void Select(JArray items, bool opensLists, List<JmesPathArgument> selected)
    {
        for (var item = items.First; item is not null; item = item.Next)
        {
            if (item.Type == JTokenType.Null)
            {
                meter.Charge(1);
            }
            else if (opensLists && item is JArray nested)
            {
                meter.Charge(1);
                Select(nested, opensLists: false, selected);
            }
            else
            {
                selected.Add(item);
            }
        }
    }
}
