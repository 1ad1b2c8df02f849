using LinqToDB.Data;
using LinqToDB.Mapping;
using Webhook.Cluster.Security.Encryption;
using Webhook.Domain;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions.Rejections;

/// <summary>A row of <see cref="RejectionTable"/>. An empty string means "not set".</summary>
[Table(RejectionTable.Name)]
internal sealed class RejectionRecord
{
    /// <summary>The values of <see cref="Status"/>.</summary>
    public const int Unresolved = 1, Resolved = 2;

    private const string KeyColumns = "subscription, reason, event_id";

    /// <summary>The columns that the first released table lacks.</summary>
    private static readonly (string Name, string Type)[] AddedColumns =
    [
        ("problem", "varchar(16)"), ("accepted_later", "int"), ("hash_key", $"varchar({Security.Encryption.HashKey.IdLength})"),
        ("email_hash", $"varchar({Security.Encryption.HashKey.HashLength})"),
        ("id_hash", $"varchar({Security.Encryption.HashKey.HashLength})"),
        ("lesson_id", $"varchar({RejectedLesson.MaxLength})"), ("lesson_title", $"varchar({RejectedLesson.MaxLength})"),
        ("status", "int"), ("status_at", "bigint"), ("first_rejected_at", "bigint"),
        ("event_type", $"varchar({Messages.EventType.MaxLength})"),
    ];

    private static readonly string[] UpdatedColumns =
        ["field", "retryable", "generation", "rejected_at", .. AddedColumns.Select(column => column.Name)];

    [Column("subscription"), NotNull]
    public string Subscription { get; set; } = "";

    [Column("reason"), NotNull]
    public string Reason { get; set; } = "";

    [Column("event_id"), NotNull]
    public string EventId { get; set; } = "";

    [Column("field"), NotNull]
    public string Field { get; set; } = "";

    /// <summary>0 or 1, because not every database has a boolean type.</summary>
    [Column("retryable")]
    public int Retryable { get; set; }

    [Column("generation")]
    public int Generation { get; set; }

    /// <summary>UTC ticks, like the other times.</summary>
    [Column("rejected_at")]
    public long RejectedAt { get; set; }

    [Column("problem")]
    public string? Problem { get; set; }

    /// <summary>1 or null.</summary>
    [Column("accepted_later")]
    public int? AcceptedLater { get; set; }

    /// <summary>The id of the key that made the hashes.</summary>
    [Column("hash_key")]
    public string? HashKey { get; set; }

    [Column("email_hash")]
    public string? EmailHash { get; set; }

    [Column("id_hash")]
    public string? IdHash { get; set; }

    [Column("lesson_id")]
    public string? LessonId { get; set; }

    [Column("lesson_title")]
    public string? LessonTitle { get; set; }

    /// <summary><see cref="Unresolved"/>, <see cref="Resolved"/> by an operator, or null if the row causes no warning.</summary>
    [Column("status")]
    public int? Status { get; set; }

    /// <summary>
    /// The <see cref="RejectedAt"/> that <see cref="Status"/> refers to. Null or earlier if 0.7.0 wrote the row last.
    /// </summary>
    [Column("status_at")]
    public long? StatusAt { get; set; }

    /// <summary>Survives resends that are rejected again, so that the period to resend keeps its start.</summary>
    [Column("first_rejected_at")]
    public long? FirstRejectedAt { get; set; }

    /// <summary>Null for a lesson.</summary>
    [Column("event_type")]
    public string? EventType { get; set; }

    public (string Subscription, string Reason, string EventId) Key => (Subscription, Reason, EventId);

    public static TableDefinition Define() => new(RejectionTable.Name, engine => $"""
        subscription {engine.IdType} NOT NULL,
        reason varchar(32) NOT NULL,
        event_id {engine.IdType} NOT NULL,
        field varchar({RejectedEvent.MaxFieldLength}) NOT NULL,
        retryable int NOT NULL,
        generation int NOT NULL,
        rejected_at bigint NOT NULL,
        {string.Join(", ", AddedColumns.Select(column => $"{column.Name} {column.Type} NULL"))},
        PRIMARY KEY ({KeyColumns})
        """, AddColumnsAsync);

    public static RejectionRecord From(string subscription, int generation, RejectedEvent rejected, HashKey? key) => new()
    {
        Subscription = subscription,
        Reason = rejected.Reason.ToString(),
        EventId = rejected.EventId ?? "",
        Field = rejected.Field ?? "",
        Retryable = rejected.Retryable ? 1 : 0,
        Generation = generation,
        RejectedAt = rejected.At.UtcTicks,
        Problem = rejected.Problem ?? "",
        HashKey = key?.Id,
        EmailHash = key?.HashEmail(rejected.Learner),
        IdHash = key?.HashId(rejected.Learner),
        LessonId = rejected.Lesson?.Id,
        LessonTitle = rejected.Lesson?.Title,
        Status = rejected.IsFinal ? Unresolved : null,
        StatusAt = rejected.At.UtcTicks,
        FirstRejectedAt = rejected.At.UtcTicks,
        EventType = rejected.Type,
    };

    public static Task UpsertAsync(
        DataConnection connection, DatabaseEngine engine, IEnumerable<RejectionRecord> rows,
        CancellationToken cancellationToken) =>
        SqlRows.UpsertAsync(
            connection, engine, RejectionTable.Name, KeyColumns, UpdatedColumns, UpdatedColumns,
            rows.Select(r => new object?[]
            {
                r.Subscription, r.Reason, r.EventId, r.Field, r.Retryable, r.Generation, r.RejectedAt, r.Problem, r.AcceptedLater,
                r.HashKey, r.EmailHash, r.IdHash, r.LessonId, r.LessonTitle, r.Status, r.StatusAt, r.FirstRejectedAt, r.EventType,
            }),
            cancellationToken);

    public RejectedEvent ToEvent() => new(
        EventId.Length == 0 ? null : EventId, Enum.Parse<RejectReason>(Reason), Field.Length == 0 ? null : Field,
        Retryable == 1, new DateTimeOffset(RejectedAt, TimeSpan.Zero))
    {
        Problem = FieldProblem.Parse(Problem),
        AcceptedLater = AcceptedLater is not null,
        Resolved = Status == Resolved && StatusAt >= RejectedAt,
        Lesson = (LessonId ?? LessonTitle) is null ? null : new LessonSummary(LessonId ?? "", LessonTitle ?? ""),
        Type = EventType,
    };

    // old data: 0.7
    private static async Task AddColumnsAsync(DataConnection connection, DatabaseEngine _, CancellationToken cancellationToken)
    {
        foreach (var (name, type) in AddedColumns)
        {
            await TableDefinition.AddColumnAsync(connection, RejectionTable.Name, name, $"{type} NULL", cancellationToken);
        }
    }
}
