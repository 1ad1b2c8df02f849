using System.Buffers.Binary;
using System.Linq.Expressions;
using System.Runtime.Serialization;
using System.Text;
using LinqToDB;
using LinqToDB.Mapping;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Domain;
using Webhook.Persistence.Journal;

namespace Webhook.Cluster.Subscriptions.Learners;

/// <summary>
/// Recognizes a learner's records in two steps: the database selects candidates by their bytes, and the node checks them.
/// </summary>
internal sealed class LearnerRecords(LearnerKey learner)
{
    private static readonly string[] Summaries = [.. JournalRecords.Summaries];
    private static readonly string[] Replays = [.. JournalRecords.Replays];
    private static readonly string[] WithText = [.. JournalRecords.WithPersonalData.Except(Summaries)];
    private static readonly byte[] LateCopy = Encoding.ASCII.GetBytes(RecordFilter.LatePayload);
    private static readonly byte[] HashedLearner = Encoding.ASCII.GetBytes(RecordFilter.HashedLearner);

    private readonly LearnerHash[] _hashes = [.. learner.ListSpellings().Select(LearnerHash.From)];

    /// <summary>Selects the records whose payloads can outlive the summary of their event.</summary>
    public static Expression<Func<JournalRecord, bool>> PayloadCopies =>
        r => Replays.Contains(r.Manifest)
            || (HistoryRecords.WithOutcomes.Contains(r.Manifest) && JournalReader.PositionOf(r.Message, LateCopy) > 0);

    public LearnerKey Learner => learner;

    /// <summary>The time before which no record matters to the search; null to search all history.</summary>
    public DateTimeOffset? WrittenSince { get; init; }

    /// <summary>The hashes of the learner's id and of each spelling of their email address.</summary>
    public IEnumerable<uint> Hashes => _hashes.SelectMany(h => new[] { h.Email, h.Id }).Where(h => h != 0).Distinct();

    public RecordFilter Filter { get; } = RecordFilter.ForLearner(learner);

    /// <summary>
    /// Selects the records that <see cref="Filter"/> keeps, except for summaries without the learner's hash. Drops, late
    /// deliveries and acceptances with a hash are always selected, because they are rare and their encoding cannot be searched.
    /// </summary>
    /// <param name="afterHashMatch">
    /// Whether to select all replays and summaries too. They can continue a summarized event without mentioning its learner.
    /// </param>
    public Expression<Func<JournalRecord, bool>> Candidates(bool afterHashMatch)
    {
        var (text, otherText, hasTwoTexts, matchesAll) = GetTexts();
        Expression<Func<JournalRecord, bool>> others = r => r.Manifest == JournalRecords.EventDropped
            || (afterHashMatch && (Replays.Contains(r.Manifest) || Summaries.Contains(r.Manifest)))
            || (WithText.Contains(r.Manifest)
                && (matchesAll
                    || PositionInLowerCase(r.Message, text) > 0
                    || (hasTwoTexts && PositionInLowerCase(r.Message, otherText) > 0)))
            || (HistoryRecords.WithOutcomes.Contains(r.Manifest)
                && (JournalReader.PositionOf(r.Message, LateCopy) > 0 || JournalReader.PositionOf(r.Message, HashedLearner) > 0));
        var condition = others.Body;
        foreach (var hash in Hashes.Select(ToBytes))
        {
            Expression<Func<JournalRecord, bool>> hasHash =
                r => Summaries.Contains(r.Manifest) && JournalReader.PositionOf(r.Message, hash) > 0;
            condition = Expression.OrElse(condition, Expression.Invoke(hasHash, others.Parameters));
        }

        return others.Update(condition, others.Parameters);
    }

    /// <summary>Selects the snapshots that may have one of the learner's payloads.</summary>
    public Expression<Func<SnapshotContent, bool>> CandidateSnapshots()
    {
        var (text, otherText, hasTwoTexts, matchesAll) = GetTexts();
        return s => matchesAll
            || PositionInLowerCase(s.Bytes, text) > 0
            || (hasTwoTexts && PositionInLowerCase(s.Bytes, otherText) > 0);
    }

    /// <summary>Summaries and drops have no payload. They match by a 32-bit hash, which another learner can share.</summary>
    public bool Matches(HistoryEntry entry) => entry.Payload.IsEmpty
        ? _hashes.Any(entry.Event.Learner.Matches)
        : Filter.IsIn(entry.Payload.Span) && learner.IsIn(entry.Payload);

    public bool IsMentionedInData(HistoryEntry entry) =>
        Filter.IsIn(entry.Payload.Span) && learner.IsMentionedInData(entry.Payload);

    public bool IsMentionedIn(AttemptRecord attempt) =>
        learner.IsMentioned(attempt.Excerpt) || learner.IsMentioned(attempt.Error);

    /// <summary>Whether a record has one of the learner's events, mentions the learner, or is corrupt.</summary>
    public bool MayConcern(JournalRow row)
    {
        try
        {
            return HistoryEntry.In(row).Any(entry =>
                Matches(entry) || IsMentionedInData(entry) || (entry.Attempt is { } attempt && IsMentionedIn(attempt)));
        }
        catch (SerializationException)
        {
            return true;
        }
    }

    private (byte[] Text, byte[] OtherText, bool HasTwo, bool MatchesAll) GetTexts()
    {
        var texts = RecordFilter.TextsOf(learner).DefaultIfEmpty("").ToList();
        return (Encoding.ASCII.GetBytes(texts[0]), Encoding.ASCII.GetBytes(texts[^1]), texts.Count > 1, texts.Contains(""));
    }

    /// <summary>Returns a hash as <see cref="EventsSummarizedFormat"/> stores it.</summary>
    private static byte[] ToBytes(uint hash)
    {
        var bytes = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, hash);
        return bytes;
    }

    /// <summary>
    /// Finds ASCII text in bytes whose ASCII letters are folded to lower case. Records are binary, so no variant may stop at a
    /// zero byte, reject invalid UTF-8, or depend on the database's locale.
    /// </summary>
    [Sql.Expression("instr(CAST(lower(CONVERT({0} USING latin1)) AS BINARY), {1})", ServerSideOnly = true)]
    [Sql.Expression(ProviderName.SQLite, "instr(CAST(lower({0}) AS BLOB), {1})", ServerSideOnly = true)]
    [Sql.Expression(
        ProviderName.PostgreSQL, "strpos(lower(encode({0}, 'escape') COLLATE \"C\"), encode({1}, 'escape'))",
        ServerSideOnly = true)]
    private static int PositionInLowerCase(byte[] bytes, byte[] text) =>
        throw new NotSupportedException("This function runs only in the database.");
}

/// <summary>The columns of the <c>snapshot</c> table that a learner search reads.</summary>
[Table("snapshot")]
internal sealed class SnapshotContent
{
    [Column("persistence_id", CanBeNull = false)]
    public string PersistenceId { get; set; } = "";

    [Column("snapshot", CanBeNull = false)]
    public byte[] Bytes { get; set; } = [];
}
