namespace Webhook.Domain;

/// <summary>How a new example of an event type affects a filter or transformation.</summary>
/// <param name="Kind">The name in JSON output, which must not change.</param>
/// <param name="Detail">A sentence for people.</param>
internal sealed record ExampleFinding(string Kind, string Detail)
{
    public const string Fails = "fails";
    public const string VerdictChanged = "verdict_changed";
    public const string ValueLost = "value_lost";
    public const string FieldGone = "field_gone";
    public const string FieldTypeChanged = "field_type_changed";
}
