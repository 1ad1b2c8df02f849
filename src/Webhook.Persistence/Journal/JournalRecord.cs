using LinqToDB;
using LinqToDB.Data;
using LinqToDB.Mapping;
using Webhook.Persistence.PostgreSql;

namespace Webhook.Persistence.Journal;

/// <summary>
/// The columns that we use of the <c>journal</c> table, in Akka.Persistence.Sql's <c>default</c> mapping. The highest deleted
/// record is kept and marked as deleted, so that sequence numbers never restart.
/// </summary>
[Table("journal")]
public sealed class JournalRecord
{
    [Column("persistence_id"), NotNull]
    public string PersistenceId { get; set; } = "";

    [Column("sequence_number")]
    public long SequenceNumber { get; set; }

    /// <summary>When the record was written, in UTC ticks; 0 if the journal did not store a time.</summary>
    [Column("created")]
    public long Created { get; set; }

    [Column("deleted")]
    public bool Deleted { get; set; }

    [Column("manifest"), NotNull]
    public string Manifest { get; set; } = "";

    [Column("message"), NotNull]
    public byte[] Message { get; set; } = [];

    /// <summary>The serializer id.</summary>
    [Column("identifier")]
    public int? Identifier { get; set; }

    /// <summary>Identifies the actor incarnation that wrote the record.</summary>
    [Column("writer_uuid")]
    public string? Writer { get; set; }

    /// <summary>
    /// The table, for statements that select or sort by persistence id and sequence number. They walk that key, whatever the
    /// database's statistics say.
    /// </summary>
    public static IQueryable<JournalRecord> ByKey(DataConnection connection) =>
        connection.GetTable<JournalRecord>().TagQuery(IndexPlans.Tag);

    /// <summary>Makes a raw SQL statement walk the key, whatever the database's statistics say.</summary>
    public static string ByKey(string statement) => $"/* {IndexPlans.Tag} */ {statement}";
}
