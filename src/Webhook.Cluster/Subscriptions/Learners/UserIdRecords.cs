using System.Buffers.Binary;
using System.Linq.Expressions;
using System.Text;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Domain;
using Webhook.Persistence.Journal;

namespace Webhook.Cluster.Subscriptions.Learners;

/// <summary>
/// Recognizes the events that have no email address and one of some user ids. The database compares exact bytes of the
/// canonical payload, which is much cheaper than <see cref="LearnerRecords"/>, and selective even for an id such as 1.
/// </summary>
internal sealed class UserIdRecords
{
    /// <summary>The database searches each record once for each id. With more ids, it searches for a missing address.</summary>
    private const int MaxIds = 3;

    private static readonly string[] Summaries = [.. JournalRecords.Summaries];
    private static readonly string[] WithText = [.. JournalRecords.WithPayloads.Except([JournalRecords.EventsDelivered])];
    private static readonly byte[] NoAddress = [.. "mail\":\"\""u8];
    private static readonly byte[] LateCopy = Encoding.ASCII.GetBytes(RecordFilter.LatePayload);
    private static readonly byte[] HashedLearner = Encoding.ASCII.GetBytes(RecordFilter.HashedLearner);

    private readonly ILookup<string, KnownUserId> _byId;
    private readonly ILookup<uint, KnownUserId> _byHash;
    private readonly List<byte[]> _texts;

    public UserIdRecords(IReadOnlyCollection<KnownUserId> ids)
    {
        _byId = ids.ToLookup(known => InvisibleCharacters.Trim(known.Id), StringComparer.Ordinal);
        _byHash = ids.ToLookup(known => LearnerHash.From(new LearnerKey(null, known.Id)).Id);
        _texts = ids.Count <= MaxIds && ids.All(known => known.Id.All(RecordFilter.IsNeverEscaped))
            ? [.. ids.Select(known => Encoding.ASCII.GetBytes($"id\":\"{known.Id}\",\"name\""))]
            : [NoAddress];
    }

    /// <summary>
    /// Selects the records that <see cref="Match"/> accepts. Each search reads the whole record, so the two marks of records
    /// whose encoding cannot be searched are only looked for where they can occur.
    /// </summary>
    /// <param name="followUps">The records that can have a late delivery's copy of a payload.</param>
    /// <param name="hasDroppedReplay">Whether an acceptance can have a hash instead of its payload.</param>
    /// <param name="allSummaries">Whether to select the other summaries too.</param>
    public Expression<Func<JournalRecord, bool>> Candidates(List<RecordRange> followUps, bool hasDroppedReplay, bool allSummaries)
    {
        allSummaries |= _byHash.Count > MaxIds;
        var (first, last) = followUps.Count == 0 ? (1, 0) : (followUps[0].First, followUps[^1].Last);
        Expression<Func<JournalRecord, bool>> others = r => r.Manifest == JournalRecords.EventDropped
            || (allSummaries && Summaries.Contains(r.Manifest))
            || (HistoryRecords.WithOutcomes.Contains(r.Manifest)
                && ((r.SequenceNumber >= first && r.SequenceNumber <= last && JournalReader.PositionOf(r.Message, LateCopy) > 0)
                    || (hasDroppedReplay && JournalReader.PositionOf(r.Message, HashedLearner) > 0)));
        var searches = _texts.Select(text => Contains(WithText, text))
            .Concat(allSummaries ? [] : _byHash.Select(group => Contains(Summaries, ToSummaryBytes(group.Key))));
        var condition = searches.Aggregate(
            others.Body, (body, search) => Expression.OrElse(body, Expression.Invoke(search, others.Parameters)));
        return others.Update(condition, others.Parameters);
    }

    /// <summary>Returns the event's id if it is a known one, and the event has no address. Otherwise returns null.</summary>
    /// <param name="entry">The entry. Without a payload, it matches by hash.</param>
    /// <param name="isFormer">Whether the entry is from before the current generation.</param>
    public string? Match(HistoryEntry entry, bool isFormer) =>
        FindIds(entry).FirstOrDefault(known => known.IsFormer == isFormer)?.Id;

    private IEnumerable<KnownUserId> FindIds(HistoryEntry entry)
    {
        if (entry.Payload.IsEmpty)
        {
            return entry.Event.Learner is { Email: 0, Id: not 0 and var hash } ? _byHash[hash] : [];
        }

        if (_texts.Exists(text => entry.Payload.Span.IndexOf(text) >= 0)
            && EventFields.FromPayload(entry.Payload) is { Learner: { } learner, UserId: var id }
            && InvisibleCharacters.Trim(learner.Email).Length == 0)
        {
            return _byId[InvisibleCharacters.Trim(id)];
        }

        return [];
    }

    private static Expression<Func<JournalRecord, bool>> Contains(string[] manifests, byte[] bytes) =>
        r => manifests.Contains(r.Manifest) && JournalReader.PositionOf(r.Message, bytes) > 0;

    /// <summary>Returns the hashes of no address and of an id, as <see cref="EventsSummarizedFormat"/> stores them.</summary>
    private static byte[] ToSummaryBytes(uint idHash)
    {
        var bytes = new byte[2 * sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(sizeof(uint)), idHash);
        return bytes;
    }
}
