using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.Rejections;

/// <summary>
/// Completes searches in one subscription with its rejected events. A generation, if given, hides the rejections of the others,
/// which may have belonged to another customer.
/// </summary>
internal sealed class RejectionSearch(RejectionTable table, EventSearch events, DeliveryPolicy policy, TimeProvider clock)
{
    /// <summary>Limits the further searches among accepted events. Only a text with many lessons' words needs more.</summary>
    private const int MaxLearnerSearches = 4;

    private const int LearnerPageSize = 100;

    /// <summary>Adds the matching rejections to the first page of a search.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<EventList> AddToAsync(
        EventList page, string id, int? generation, EventFilter filter, CancellationToken cancellation)
    {
        if (filter is not { State: EventFilter.All, Search: { } text })
        {
            return page;
        }

        var found = await table.SearchAsync(id, generation, text, FindLearners(text, page), cancellation);
        var all = found.Union(await FindByLearnerAndLessonAsync(id, generation, filter, cancellation));
        var rejected = all.Where(r => filter.MayIncludeRejection(r.At)).OrderByDescending(r => r.At).ToList();
        return rejected.Count > 0 ? page with { Rejected = rejected } : page;
    }

    /// <summary>If an event was not found because the cluster rejected it, returns an error that says so.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<CommandRejected> ExplainAsync(
        CommandRejected notFound, string id, int? generation, string eventId, CancellationToken cancellation)
    {
        if (await table.GetAsync(id, generation, eventId, cancellation) is not { } rejected)
        {
            return notFound;
        }

        var fact = $"The event was rejected at {TimeText.Utc(rejected.At)}. {rejected.DetailWithType}"
            + (rejected.Resolved ? " An operator marked the rejection as resolved." : "");
        return notFound switch
        {
            { Reason: not CommandError.NotFound } => notFound with { Detail = $"{notFound.Detail} {fact}" },
            _ => notFound with { Detail = $"{fact} {OutlookFor(rejected)}", RejectedEvent = rejected },
        };
    }

    /// <summary>Hashes match only whole addresses. A name or part of an address counts if the page shows whose it is.</summary>
    private static LearnerKey[] FindLearners(string text, EventList? page)
    {
        var query = new SearchQuery(text);
        var emails = (page?.Events ?? []).Select(e => e.Learner).OfType<Learner>()
            .Where(learner => query.Matches("", 0, EventFields.None with { Learner = learner })).Select(learner => learner.Email)
            .Union(LearnerKey.FindAddresses(text), StringComparer.OrdinalIgnoreCase);
        return [new(null, text), .. emails.Select(email => new LearnerKey(email, null))];
    }

    /// <summary>Finds the rejections whose lesson, type or id has some of the words, and whose learner has the others.</summary>
    private async Task<List<RejectedEvent>> FindByLearnerAndLessonAsync(
        string id, int? generation, EventFilter filter, CancellationToken cancellation)
    {
        var words = filter.Search!.Split(default(char[]), StringSplitOptions.RemoveEmptyEntries)
            .Select(word => (Text: word, Query: new SearchQuery(word))).ToList();
        if (words.Count < 2)
        {
            return [];
        }

        var byOtherWords = (await table.LatestAsync(id, generation, int.MaxValue, cancellation)).GroupBy(OtherWordsOf)
            .Where(group => group.Key.Length > 0 && group.Key.Split(' ').Length < words.Count).OrderBy(group => group.Key.Length);
        var found = new List<RejectedEvent>();
        foreach (var group in byOtherWords.Take(MaxLearnerSearches))
        {
            var page = await events.PageAsync(id, filter with { Search = group.Key }, null, LearnerPageSize, cancellation);
            var learners = FindLearners(group.Key, page.Value);
            found.AddRange(group.Intersect(await table.SearchAsync(id, generation, group.Key, learners, cancellation)));
        }

        return found;

        string OtherWordsOf(RejectedEvent rejected)
        {
            var fields = rejected.Fields;
            return string.Join(' ', words.Where(w => !w.Query.Matches(rejected.EventId ?? "", 0, fields)).Select(w => w.Text));
        }
    }

    /// <summary>An accepted event with the same id would have been found, unless its payload has since been deleted.</summary>
    private string OutlookFor(RejectedEvent rejected) =>
        rejected.Reason == Messages.RejectReason.Conflict
            ? "The earlier event's payload has been deleted; check the delivery statement."
        : rejected.AcceptedLater
            ? "It was accepted later, and its payload has been deleted; check the delivery statement."
        : clock.GetUtcNow() - rejected.At > policy.Retention
            ? "If it was sent again and delivered, its payload has been deleted; check the delivery statement."
        : "It is not queued, and is delivered only if it is sent again.";
}
