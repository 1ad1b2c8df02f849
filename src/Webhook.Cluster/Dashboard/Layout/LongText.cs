using Webhook.Domain;

namespace Webhook.Cluster.Dashboard.Layout;

/// <summary>What <c>long-text.js</c> says about text that is too large to send. The script fills in the length.</summary>
internal static class LongText
{
    private const string Length = "{length}";

    public static string ExpressionMessage { get; } = SettingsRules.DescribeLongExpression(Length);

    public static string ListMessage { get; } =
        $"The list has {Length} characters; the limit is {SettingsRules.MaxTransformationLength} for the whole filter.";
}
