using Webhook.Cluster.Dashboard.Layout;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>What a filter was tried on. A filter never meets an event of another type.</summary>
internal enum FilterTrial
{
    /// <summary>The type has neither recent events nor an example.</summary>
    None,

    RecentEvents,

    /// <summary>The type's example, once with each learner of the other types' recent events.</summary>
    RecentLearners,

    Example,
}

/// <summary>One type's input at one moment.</summary>
/// <param name="Type">The event type.</param>
/// <param name="Label">The type's <see cref="TypeSelection.LabelOf"/> after the save.</param>
/// <param name="Filter">Empty for none; null if the input is incomplete.</param>
/// <param name="Transformation">Empty for none; null if the input is incomplete.</param>
internal sealed record TypeSnapshot(string Type, string? Label, string? Filter, string? Transformation);

/// <summary>What one type's unsaved filter and transformation would do.</summary>
internal sealed record TypePreview(TypeSnapshot Input)
{
    /// <summary>Why saving would reject the filter.</summary>
    public string? FilterError { get; init; }

    /// <summary>Why saving would reject the transformation.</summary>
    public string? TransformationError { get; init; }

    public FilterTrial Trial { get; init; }

    public FilterPreview Filtered { get; init; } = FilterPreview.None;

    /// <summary>Says whether the body has names or email addresses.</summary>
    public string Body { get; init; } = "";

    /// <summary>Says who is sent.</summary>
    public string Audience
    {
        get
        {
            if (Input.Filter is null || FilterError is not null)
            {
                return "The filter needs an edit.";
            }

            if (Input.Filter.Length == 0)
            {
                return "There is no filter, so all events are sent.";
            }

            return Trial switch
            {
                FilterTrial.RecentEvents => EventCount,
                FilterTrial.RecentLearners =>
                    $"The example would be sent for {Filtered.Sent.Count} of {DisplayText.Format(Tried, "recent learner")}.",
                FilterTrial.Example => $"The example would be {(Filtered.Sent.Count > 0 ? "sent" : "left out")}.",
                _ => ExpressionWarnings.DescribeUntried(TypeExpressions.FilterField),
            };
        }
    }

    public string EventCount => $"{Filtered.Sent.Count} of the last {DisplayText.Format(Tried, "event")} would be sent.";

    private int Tried => Filtered.Sent.Count + Filtered.LeftOut.Count;
}
