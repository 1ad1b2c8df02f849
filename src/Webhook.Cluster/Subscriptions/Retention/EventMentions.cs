using System.Linq.Expressions;
using System.Text;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Persistence.Journal;

namespace Webhook.Cluster.Subscriptions.Retention;

/// <summary>Has the database select the records that mention some events, so that an erasure skips all others.</summary>
internal static class EventMentions
{
    /// <summary>The database searches each record once for each id. With more ids, downloading the record is cheaper.</summary>
    internal const int MaxIds = 50;

    /// <summary>Summaries are large, and PostgreSQL reads a large value again for each id.</summary>
    internal const int MaxIdsInSummaries = 10;

    private static readonly string[] Summaries = [.. JournalRecords.Summaries];

    /// <summary>
    /// Selects at least every record up to <paramref name="upTo"/> that has personal data of one of the events.
    /// </summary>
    public static JournalQuery Query(string subscriptionId, long upTo, IReadOnlyCollection<string> eventIds) =>
        new(subscriptionId, 1, upTo, JournalRecords.WithPersonalData)
        {
            Where = eventIds.Count > MaxIds ? null : MentionsAny(eventIds),
            IsSparse = true,
            Paging = Paging.BySize,
        };

    private static Expression<Func<JournalRecord, bool>> MentionsAny(IReadOnlyCollection<string> eventIds)
    {
        Expression<Func<JournalRecord, bool>> isSummary = r => Summaries.Contains(r.Manifest);
        var record = isSummary.Parameters[0];
        // The closing quote keeps a short id from matching most JSON. An opening quote would slow the search down.
        var inJson = ContainsAny(record, eventIds.Select(id => $"{id}\""));
        var inSummary = eventIds.Count > MaxIdsInSummaries
            ? isSummary.Body
            : Expression.AndAlso(isSummary.Body, ContainsAny(record, eventIds));
        return isSummary.Update(
            Expression.OrElse(inSummary, Expression.AndAlso(Expression.Not(isSummary.Body), inJson)), isSummary.Parameters);
    }

    private static Expression ContainsAny(ParameterExpression record, IEnumerable<string> texts)
    {
        Expression condition = Expression.Constant(false);
        foreach (var bytes in texts.Select(Encoding.UTF8.GetBytes))
        {
            Expression<Func<JournalRecord, bool>> contains = r => JournalReader.PositionOf(r.Message, bytes) > 0;
            condition = Expression.OrElse(condition, Expression.Invoke(contains, record));
        }

        return condition;
    }
}
