using System.Collections.Immutable;

namespace Webhook.Domain;

/// <summary>An inclusive range of record numbers.</summary>
public readonly record struct RecordRange(long First, long Last)
{
    private const int MaxRanges = 64;

    /// <summary>Ranges this close are joined, because scanning the gap costs about as much as another query.</summary>
    private const int MaxGap = 1_000;

    /// <summary>
    /// Adds a record after all earlier ones. Beyond the limit, the two oldest ranges are joined: they expire first.
    /// </summary>
    public static ImmutableArray<RecordRange> Append(ImmutableArray<RecordRange> ranges, long record) =>
        ranges is [.., var newest] && record - newest.Last <= MaxGap
            ? ranges.SetItem(ranges.Length - 1, newest with { Last = record })
        : ranges.Length < MaxRanges ? ranges.Add(new RecordRange(record, record))
        : [new RecordRange(ranges[0].First, ranges[1].Last), .. ranges.Skip(2), new RecordRange(record, record)];

    /// <summary>The part of the range that a scan has not read once it has passed <paramref name="record"/>.</summary>
    public RecordRange After(long record, bool descending) =>
        descending ? this with { Last = record - 1 } : this with { First = record + 1 };

    /// <summary>Splits the range into parts of at most <paramref name="size"/> numbers, in the order of a scan.</summary>
    public IEnumerable<RecordRange> Split(int size, bool descending)
    {
        for (var offset = 0L; offset <= Last - First; offset += size)
        {
            yield return descending
                ? new RecordRange(Math.Max(First, Last - offset - size + 1), Last - offset)
                : new RecordRange(First + offset, Math.Min(Last, First + offset + size - 1));
        }
    }
}
