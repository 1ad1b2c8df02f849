namespace Webhook.Domain.Commands;

/// <summary>Which of an event's times a time range applies to.</summary>
public enum EventTime
{
    /// <summary>The latest delivery, or the acceptance of an event that is not delivered.</summary>
    Delivered,

    /// <summary>The acceptance, as in the chart and in delivery statements.</summary>
    Accepted,

    /// <summary>The lesson's completion, which finds results that a sender sent late.</summary>
    Completed,
}
