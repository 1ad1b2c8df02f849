using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using LinqToDB.Mapping;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions.Listing;

/// <summary>
/// A read model with one row per subscription, so that lists and gauges need not wake any actor. Rows may lag by several
/// seconds, and normal delivery does not depend on them. The table can be rebuilt from the journal.
/// </summary>
public sealed class SubscriptionListTable(Database database)
{
    public const string Name = "webhook_subscriptions";

    internal const string CustomerIndex = "webhook_subscriptions_customer";

    private const string HasContactType = "integer DEFAULT 0 NOT NULL";

    /// <summary>SQLite binds named parameters in quadratic time, and has no round trips to save.</summary>
    private const int MaxEmbeddedRows = 5;

    public static readonly TableDefinition Definition = new(Name, ColumnsFor, MigrateAsync);

    /// <summary>
    /// The columns and their values. MySQL evaluates assignments in order and later ones see earlier results, so the two
    /// columns that decide whether a row is replaced must come last.
    /// </summary>
    private static readonly (string Name, Func<SubscriptionListRow, object?> ValueOf)[] Columns =
    [
        ("id", r => r.Id),
        ("host", r => r.Host),
        ("phase", r => r.Phase),
        ("undelivered", r => r.Undelivered),
        ("parked", r => r.Parked),
        ("due_at", r => r.DueAt?.ToUniversalTime()),
        ("failing_since", r => r.FailingSince?.ToUniversalTime()),
        ("has_contact", r => r.HasContact ? 1 : 0),
        ("last_error", r => r.LastError),
        ("last_delivered_at", r => r.LastDeliveredAt?.ToUniversalTime()),
        ("oldest_queued_at", r => r.OldestQueuedAt?.ToUniversalTime()),
        ("facts_sequence", r => r.Facts is null ? null : r.Record),
        ("endpoint_works", r => r.Facts is { IsEndpointWorking: true } ? 1 : 0),
        ("deferred_events", r => r.Facts?.Deferred),
        ("held_bytes", r => r.Facts?.HeldBytes),
        ("filter_left_out", r => r.Facts?.Filter.LeftOut),
        ("filter_left_out_since", r => r.Facts?.Filter.LeftOutSince?.ToUniversalTime()),
        ("filter_failing_since", r => r.Facts?.Filter.FailingSince?.ToUniversalTime()),
        ("client_certificate_expires_at", r => r.Facts?.Certificates.Client?.ToUniversalTime()),
        ("trusted_ca_expires_at", r => r.Facts?.Certificates.TrustedCa?.ToUniversalTime()),
        ("details_sequence", r => r.Facts is { LacksTypes: false } ? r.Record : null),
        ("customer", r => r.Customer),
        ("name", r => r.Name),
        ("operator_paused", r => r.PausedBy?.Contains(PauseOwner.Operator) == true ? 1 : 0),
        ("customer_paused_at", r => r.CustomerPausedAt?.ToUniversalTime()),
        ("event_types", r => r.EventTypes is null ? null : $" {string.Join(' ', r.EventTypes)} "),
        ("filter_left_out_types", r => r.Facts?.Filter.LeftOutTypes?.ToString()),
        ("filter_failing_types", r => r.Facts?.Filter.FailingTypes?.ToString()),
        ("updated_at", _ => DateTimeOffset.UtcNow),
        ("sequence_number", r => r.Record),
        ("generation", r => r.Generation),
    ];

    /// <summary>
    /// Upserts <paramref name="rows"/> in one transaction, skipping rows that are older than the stored row. A stored row that
    /// is ahead of the journal is always replaced, because its records were lost in a failover.
    /// </summary>
    public async Task UpsertAsync(IReadOnlyCollection<SubscriptionListRow> rows, CancellationToken cancellationToken = default)
    {
        await database.EnsureAsync(Definition, cancellationToken);
        // Sort by id, so that all nodes lock rows in the same order and cannot deadlock.
        var sorted = rows.OrderBy(r => r.Id, StringComparer.Ordinal).Select(r => Array.ConvertAll(Columns, c => c.ValueOf(r)));
        var insert = $"INSERT INTO {Name} ({string.Join(", ", Columns.Select(c => c.Name))})";
        var update = UpdateFor(database.Engine);
        await database.WriteAsync(
            async connection =>
            {
                foreach (var chunk in sorted.Chunk(database.Engine.IsEmbedded ? MaxEmbeddedRows : int.MaxValue))
                {
                    var (text, values) = SqlRows.Build(chunk);
                    await connection.ExecuteAsync($"{insert} VALUES {text} {update}", cancellationToken, values);
                }
            },
            cancellationToken);
    }

    /// <summary>Returns null if the subscription has no customer, or no row yet.</summary>
    internal Task<string?> FindCustomerAsync(string id, CancellationToken cancellationToken) => ReadAsync(
        connection => connection.GetTable<SubscriptionListRecord>()
            .Where(r => r.Id == id && r.DetailsSequence == r.SequenceNumber)
            .Select(r => r.Customer).FirstOrDefaultAsync(cancellationToken),
        cancellationToken);

    /// <summary>Runs a query, creating the table first if necessary.</summary>
    internal async Task<T> ReadAsync<T>(Func<DataConnection, Task<T>> read, CancellationToken cancellationToken)
    {
        await database.EnsureAsync(Definition, cancellationToken);
        return await database.ReadAsync(read, cancellationToken);
    }

    /// <summary>Builds the upsert's conflict clause.</summary>
    private static string UpdateFor(DatabaseEngine engine)
    {
        var lastRecord = LastRecordSql.Select(engine, "j.sequence_number", $"{Name}.id");
        var isReplaced =
            $"({Name}.generation, {Name}.sequence_number) "
                + $"<= ({engine.Inserted("generation")}, {engine.Inserted("sequence_number")}) "
                + $"OR {Name}.sequence_number > {lastRecord}";
        return engine.OnConflictUpdate(Name, "id", Columns.Skip(1).Select(c => c.Name), isReplaced);
    }

    /// <summary>Adds the columns that older versions lack, and the index.</summary>
    private static async Task MigrateAsync(
        DataConnection connection, DatabaseEngine engine, CancellationToken cancellationToken)
    {
        var time = $"{engine.TimeType} NULL";
        // old data: 0.3
        await TableDefinition.AddColumnAsync(connection, Name, "failing_since", time, cancellationToken);
        await TableDefinition.AddColumnAsync(connection, Name, "has_contact", HasContactType, cancellationToken);
        await TableDefinition.AddColumnAsync(connection, Name, "last_error", $"{engine.ShortTextType} NULL", cancellationToken);
        // old data: 0.5
        await TableDefinition.AddColumnAsync(connection, Name, "last_delivered_at", time, cancellationToken);
        await TableDefinition.AddColumnAsync(connection, Name, "oldest_queued_at", time, cancellationToken);
        // old data: 0.22
        foreach (var (column, type) in FactColumnsFor(engine))
        {
            await TableDefinition.AddColumnAsync(connection, Name, column, $"{type} NULL", cancellationToken);
        }

        await TableDefinition.AddIndexAsync(connection, engine, Name, CustomerIndex, "customer, id", cancellationToken);
    }

    private static (string Name, string Type)[] FactColumnsFor(DatabaseEngine engine) =>
    [
        ("facts_sequence", "bigint"),
        ("endpoint_works", "integer"),
        ("deferred_events", "integer"),
        ("held_bytes", "bigint"),
        ("filter_left_out", "bigint"),
        ("filter_left_out_since", engine.TimeType),
        ("filter_failing_since", engine.TimeType),
        ("client_certificate_expires_at", engine.TimeType),
        ("trusted_ca_expires_at", engine.TimeType),
        ("details_sequence", "bigint"),
        ("customer", engine.IdType),
        ("name", engine.ShortTextType),
        ("operator_paused", "integer"),
        ("customer_paused_at", engine.TimeType),
        ("event_types", engine.LongTextType),
        ("filter_left_out_types", engine.LongTextType),
        ("filter_failing_types", engine.LongTextType),
    ];

    private static string ColumnsFor(DatabaseEngine engine)
    {
        var text = engine.ShortTextType;
        var time = engine.TimeType;
        return $"""
            id {engine.IdType} NOT NULL PRIMARY KEY,
            host {text} NOT NULL,
            phase {text} NOT NULL,
            undelivered integer NOT NULL,
            parked integer NOT NULL,
            due_at {time} NULL,
            generation integer NOT NULL,
            sequence_number bigint NOT NULL,
            failing_since {time} NULL,
            has_contact {HasContactType},
            last_error {text} NULL,
            last_delivered_at {time} NULL,
            oldest_queued_at {time} NULL,
            updated_at {time} NOT NULL,
            {string.Join(", ", FactColumnsFor(engine).Select(column => $"{column.Name} {column.Type} NULL"))}
            """;
    }
}

/// <summary>The table mapping for <see cref="SubscriptionListRow"/>.</summary>
[Table(SubscriptionListTable.Name)]
internal sealed class SubscriptionListRecord
{
    [Column("id"), PrimaryKey, NotNull]
    public string Id { get; set; } = "";

    [Column("host"), NotNull]
    public string Host { get; set; } = "";

    [Column("phase"), NotNull]
    public string Phase { get; set; } = "";

    [Column("undelivered")]
    public int Undelivered { get; set; }

    [Column("parked")]
    public int Parked { get; set; }

    [Column("due_at")]
    public DateTimeOffset? DueAt { get; set; }

    [Column("generation")]
    public int Generation { get; set; }

    [Column("sequence_number")]
    public long SequenceNumber { get; set; }

    [Column("failing_since")]
    public DateTimeOffset? FailingSince { get; set; }

    /// <summary>0 or 1, because not every database has a boolean type.</summary>
    [Column("has_contact")]
    public int HasContact { get; set; }

    [Column("last_error")]
    public string? LastError { get; set; }

    [Column("last_delivered_at")]
    public DateTimeOffset? LastDeliveredAt { get; set; }

    /// <summary>Valid only if <see cref="Undelivered"/> is positive, because older versions did not clear it.</summary>
    [Column("oldest_queued_at")]
    public DateTimeOffset? OldestQueuedAt { get; set; }

    /// <summary>
    /// The record number that the columns below belong to. They are valid only if it equals <see cref="SequenceNumber"/>, because
    /// older versions updated a row without them.
    /// </summary>
    [Column("facts_sequence")]
    public long? FactsSequence { get; set; }

    /// <summary>0 or 1.</summary>
    [Column("endpoint_works")]
    public int? IsEndpointWorking { get; set; }

    [Column("deferred_events")]
    public int? Deferred { get; set; }

    [Column("held_bytes")]
    public long? HeldBytes { get; set; }

    [Column("filter_left_out")]
    public long? FilterLeftOut { get; set; }

    [Column("filter_left_out_since")]
    public DateTimeOffset? FilterLeftOutSince { get; set; }

    [Column("filter_failing_since")]
    public DateTimeOffset? FilterFailingSince { get; set; }

    [Column("client_certificate_expires_at")]
    public DateTimeOffset? ClientCertificateExpiresAt { get; set; }

    [Column("trusted_ca_expires_at")]
    public DateTimeOffset? TrustedCaExpiresAt { get; set; }

    /// <summary>Like <see cref="FactsSequence"/>, for the columns below, which 0.22.0 and older do not update.</summary>
    [Column("details_sequence")]
    public long? DetailsSequence { get; set; }

    [Column("customer")]
    public string? Customer { get; set; }

    [Column("name")]
    public string? Name { get; set; }

    /// <summary>0 or 1.</summary>
    [Column("operator_paused")]
    public int? IsPausedByOperator { get; set; }

    [Column("customer_paused_at")]
    public DateTimeOffset? CustomerPausedAt { get; set; }

    /// <summary>Each name is between spaces, so that a search matches only whole names. Null if there is no list.</summary>
    [Column("event_types")]
    public string? EventTypes { get; set; }

    [Column("filter_left_out_types")]
    public string? FilterLeftOutTypes { get; set; }

    [Column("filter_failing_types")]
    public string? FilterFailingTypes { get; set; }

    public SubscriptionListRow ToRow()
    {
        var row = new SubscriptionListRow(
            Id, Host, Phase, Undelivered, Parked, DueAt?.ToUniversalTime(), Generation, SequenceNumber)
        {
            FailingSince = FailingSince?.ToUniversalTime(),
            HasContact = HasContact == 1,
            LastError = LastError,
            LastDeliveredAt = LastDeliveredAt?.ToUniversalTime(),
            OldestQueuedAt = Undelivered > 0 ? OldestQueuedAt?.ToUniversalTime() : null,
            Facts = FactsSequence == SequenceNumber ? ToFacts() : null,
        };
        if (DetailsSequence != SequenceNumber)
        {
            // An older version cannot host a subscription that has a customer or a name.
            return row with { PausedBy = Pauses.From(byOperator: Phase == nameof(Domain.Phase.Paused), byCustomer: false) };
        }

        return row with
        {
            Customer = Customer,
            Name = Name,
            PausedBy = Pauses.From(byOperator: IsPausedByOperator == 1, byCustomer: CustomerPausedAt is not null),
            CustomerPausedAt = CustomerPausedAt?.ToUniversalTime(),
            EventTypes = EventTypeList.Parse(EventTypes),
        };
    }

    private ListedFacts ToFacts()
    {
        var hasTypes = DetailsSequence == SequenceNumber;
        var filter = new FilterFacts(
            FilterLeftOut ?? 0, FilterLeftOutSince?.ToUniversalTime(), FilterFailingSince?.ToUniversalTime())
        {
            LeftOutTypes = hasTypes ? EventTypeList.Parse(FilterLeftOutTypes) : null,
            FailingTypes = hasTypes ? EventTypeList.Parse(FilterFailingTypes) : null,
        };
        var certificates = new CertificateExpiries(
            ClientCertificateExpiresAt?.ToUniversalTime(), TrustedCaExpiresAt?.ToUniversalTime());
        return new ListedFacts(IsEndpointWorking == 1, Deferred ?? 0, HeldBytes ?? 0, filter, certificates)
        {
            LacksTypes = !hasTypes,
        };
    }
}
