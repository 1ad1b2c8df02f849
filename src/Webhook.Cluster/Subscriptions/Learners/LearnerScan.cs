using System.Globalization;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.Learners;

/// <summary>The places in which lookups and erasures search for a learner, one subscription after another.</summary>
internal sealed class LearnerScan(JournalReader journal, SubscriptionListSearch list, SubscriptionClient client)
{
    private const int PageSize = 1_000;

    /// <summary>Returns the subscription to scan from <paramref name="position"/> on; null at the end.</summary>
    public async Task<string?> SubscriptionAtAsync(ScanPosition position, CancellationToken cancellation) =>
        position.Record > 0
            ? position.SubscriptionId
            : await journal.NextSubscriptionAsync(position.SubscriptionId, cancellation);

    /// <summary>Streams the records after <paramref name="after"/> that can concern a learner, oldest first.</summary>
    public IAsyncEnumerable<JournalRow> ReadAsync(string id, long after, CancellationToken cancellation) =>
        journal.ReadAsync(
            new(id, after + 1, long.MaxValue, JournalRecords.WithPersonalData) { Paging = Paging.BySize }, cancellation);

    /// <summary>Returns the learner's queued and parked events; null if the subscription did not reply.</summary>
    public async Task<List<EventView>?> HeldAsync(string id, LearnerKey learner, CancellationToken cancellation)
    {
        var events = new List<EventView>();
        foreach (var isParked in new[] { false, true })
        {
            var reply = await client.GetHeldEventsAsync(
                new GetHeldEvents(id, isParked, After: 0, int.MaxValue) { Learner = learner }, cancellation);
            if (reply.IsRejected)
            {
                return null;
            }

            events.AddRange(reply.Value.Events);
        }

        return events;
    }

    // compat: 0.3
    /// <summary>Version 0.3.0 kept no record for some parked events, so these subscriptions must always be asked.</summary>
    public async Task<HashSet<string>> WithParkedAsync(CancellationToken cancellation)
    {
        var ids = new HashSet<string>(StringComparer.Ordinal);
        string? after = null;
        while (await list.PageAsync(new SubscriptionListFilter(WithParked: true), after, before: null, PageSize, cancellation)
                is { Count: > 0 } page)
        {
            ids.UnionWith(page.Select(row => row.Id));
            after = page[^1].Id;
        }

        return ids;
    }
}

/// <summary>The cursor of a lookup or an erasure that ran out of time.</summary>
/// <param name="SubscriptionId">The last subscription scanned.</param>
/// <param name="Record">The last record scanned, or 0 if that subscription is complete.</param>
/// <param name="Waits">How many calls have waited for that subscription's erasure; 0 if none is pending.</param>
public sealed record ScanPosition(string SubscriptionId, long Record, long Waits = 0)
{
    private const char Separator = ':';

    /// <summary>Parses the output of <see cref="ToString"/>. Returns null for invalid text.</summary>
    public static ScanPosition? Parse(string text) => text.Split(Separator) switch
    {
        [var id, var number] when TryParse(number, out var record) => new ScanPosition(id, record),
        [var id, var number, var count] when TryParse(number, out var record) && TryParse(count, out var waits) =>
            new ScanPosition(id, record, waits),
        _ => null,
    };

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{SubscriptionId}{Separator}{Record}")
        + (Waits > 0 ? string.Create(CultureInfo.InvariantCulture, $"{Separator}{Waits}") : "");

    private static bool TryParse(string text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
