using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Subscriptions.History;

/// <summary>Creates the history's readers without a node, each with an empty cache and the default limits.</summary>
internal static class JournalReaders
{
    public static EventHistory History(JournalReader journal, int maxScannedRecords = 100_000) =>
        new(journal, new ReplayCache(journal), new SearchLimiter(), maxScannedRecords);

    public static PastEvents Past(JournalReader journal) => new(journal, new ReplayCache(journal));

    public static Task<EventLookup> LookupAsync(JournalReader journal, string id, GenerationStart start) =>
        EventLookup.CreateAsync(journal, id, start, new SearchLimiter().Timeout, CancellationToken.None);
}
