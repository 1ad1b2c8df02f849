using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>The event pages mention types only where there are others than lessons.</summary>
internal static class TypeText
{
    public static bool SelectsOthers(SubscriptionView view) => view.Selection.SelectsOthers;

    /// <summary>The heading of the column that shows a lesson's title, or another event's type.</summary>
    public static string Heading(bool hasOthers) => hasOthers ? "Lesson or type" : "Lesson";
}
