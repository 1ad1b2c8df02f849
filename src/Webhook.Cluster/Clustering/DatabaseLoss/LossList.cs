namespace Webhook.Cluster.Clustering;

/// <summary>The losses of database records that the members have found in the last 24 hours.</summary>
/// <param name="Losses">The losses, oldest first.</param>
/// <param name="Unanswered">The addresses of the members that did not reply. They may have found further losses.</param>
internal sealed record LossList(IReadOnlyList<LossView> Losses, IReadOnlyList<string> Unanswered)
{
    public static LossList From(IReadOnlyDictionary<string, NodeReport?> reports) => new(
        LossRules.Combine(reports.Values.OfType<NodeReport>())
            .ConvertAll(loss => new LossView(loss.Since, loss.Until, loss.Result, loss.IsFinal, LossRules.Explain(loss))),
        [.. reports.Where(report => report.Value is null).Select(report => report.Key).Order(StringComparer.Ordinal)]);
}

/// <summary>A period whose records the database has lost.</summary>
/// <param name="Since">The time from which records may be lost.</param>
/// <param name="Until">When the loss was found.</param>
/// <param name="Result"><c>repaired</c> or <c>incomplete</c>.</param>
/// <param name="Finished">Whether all members have finished their repair. Until then, the result is <c>incomplete</c>.</param>
/// <param name="Explanation">What may be missing, and what to do.</param>
internal sealed record LossView(DateTimeOffset Since, DateTimeOffset Until, string Result, bool Finished, string Explanation);
