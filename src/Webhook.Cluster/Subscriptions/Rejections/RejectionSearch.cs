using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.Rejections;

/// <summary>
/// Completes searches in one subscription with its rejected events. A generation, if given, hides the rejections of the others,
/// which may have belonged to another customer.
/// </summary>
internal sealed class RejectionSearch(RejectionTable table, DeliveryPolicy policy, TimeProvider clock)
{
    /// <summary>Adds the matching rejections to the first page of a search.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<EventList> AddToAsync(
        EventList page, string id, int? generation, EventFilter filter, CancellationToken cancellation)
    {
        if (filter is not { State: EventFilter.All, Search: { } text })
        {
            return page;
        }

        // Hashes match only whole addresses. A name or part of an address counts if the page shows whose it is.
        var query = new SearchQuery(text);
        var emails = page.Events.Select(e => e.Learner).OfType<Learner>()
            .Where(learner => query.Matches("", 0, EventFields.None with { Learner = learner })).Select(learner => learner.Email)
            .Union(LearnerKey.FindAddresses(text), StringComparer.OrdinalIgnoreCase);
        LearnerKey[] learners = [new(null, text), .. emails.Select(email => new LearnerKey(email, null))];
        var found = (await table.SearchAsync(id, generation, text, learners, cancellation)).Where(r => filter.Includes(r.At));
        return found.ToList() is { Count: > 0 } rejected ? page with { Rejected = rejected } : page;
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

        var fact = $"The event was rejected at {TimeText.Utc(rejected.At)}. {rejected.Detail}"
            + (rejected.Resolved ? " An operator marked the rejection as resolved." : "");
        return notFound switch
        {
            { Reason: not CommandError.NotFound } => notFound with { Detail = $"{notFound.Detail} {fact}" },
            _ => notFound with { Detail = $"{fact} {OutlookFor(rejected)}", RejectedEvent = rejected },
        };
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
