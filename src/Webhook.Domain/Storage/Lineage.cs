using System.Collections.Immutable;

namespace Webhook.Domain;

/// <summary>
/// Identifies the journal records that a state in memory was built from. Record numbers alone cannot: after a failover has lost
/// records, another incarnation writes different records under the same numbers.
/// </summary>
public sealed class Lineage
{
    /// <summary>A failover loses only the latest records, so older writers are rarely needed.</summary>
    private const int MaxWriters = 4;

    public static readonly Lineage None = new([], 0);

    /// <summary>The incarnations that wrote the latest records, oldest first, each with its first record.</summary>
    private readonly ImmutableArray<(long First, string Id)> _writers;

    /// <summary>A time by which all records before those of <see cref="_writers"/> existed, in UTC ticks.</summary>
    private readonly long _existedAt;

    private Lineage(ImmutableArray<(long First, string Id)> writers, long existedAt) =>
        (_writers, _existedAt) = (writers, existedAt);

    /// <summary>Adds a record that was recovered or written. Allocates only if the writer has changed.</summary>
    public Lineage WithRecord(long sequence, string? writer)
    {
        if (_writers is [.., var last] && (last.Id == writer || last.First >= sequence))
        {
            return this;
        }

        return string.IsNullOrEmpty(writer)
            ? new Lineage([], _existedAt)
            : new Lineage((_writers.Length < MaxWriters ? _writers : _writers.RemoveAt(0)).Add((sequence, writer)), _existedAt);
    }

    /// <summary>Notes that the state's records existed at <paramref name="ticks"/> (UTC).</summary>
    public Lineage ExistingAt(long ticks) => new(_writers, Math.Max(_existedAt, ticks));

    /// <summary>Whether the state was built from <paramref name="record"/>, whose number is not beyond the state's.</summary>
    internal bool Contains(StoredRecord record)
    {
        for (var i = _writers.Length - 1; i >= 0; i--)
        {
            if (_writers[i].First <= record.Record)
            {
                return _writers[i].Id == record.Writer;
            }
        }

        // A snapshot does not name its records' writers. Another history can only have started after the state was recovered.
        return record.Created <= _existedAt;
    }
}

/// <summary>The identity of a record in the database.</summary>
/// <param name="Record">The record number.</param>
/// <param name="Writer">The incarnation that wrote the record.</param>
/// <param name="Created">When the record was written, in UTC ticks.</param>
public readonly record struct StoredRecord(long Record, string? Writer, long Created);
