namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>A tab of the subscription page.</summary>
/// <param name="Name">The value of the <c>tab</c> query parameter.</param>
/// <param name="Title">The label.</param>
/// <param name="Anchor">The id of the section's heading. A URL with this fragment also selects the tab.</param>
internal sealed record SubscriptionTab(string Name, string Title, string Anchor)
{
    /// <summary>The default, so that links to an event or a search need not name a tab.</summary>
    public static readonly SubscriptionTab Events = new("events", "Events", "events");

    public static readonly SubscriptionTab Attempts = new("attempts", "Attempts", "latest");

    public static readonly SubscriptionTab Rejections = new("rejections", "Rejections", "rejections");

    public static readonly SubscriptionTab Statements = new("statements", "Statements", "statement");

    public static readonly SubscriptionTab Changes = new("changes", "Changes", "changes");

    public static readonly IReadOnlyList<SubscriptionTab> All = [Events, Attempts, Rejections, Statements, Changes];

    public string UrlFor(string subscriptionId) =>
        $"subscriptions/{Uri.EscapeDataString(subscriptionId)}{(this == Events ? "" : $"?tab={Name}")}";
}
