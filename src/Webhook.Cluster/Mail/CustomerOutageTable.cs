using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Mapping;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain;
using Webhook.Domain.Notifications;
using Webhook.Persistence;

namespace Webhook.Cluster.Mail;

/// <summary>One row per outage that a customer was emailed about. Can be queried without waking any subscription.</summary>
public sealed class CustomerOutageTable(Database database, SubscriptionListTable list)
{
    public const string Name = "webhook_outages";

    public static readonly TableDefinition Definition = new(Name, engine =>
        $"id {engine.IdType} NOT NULL PRIMARY KEY, told_at bigint NOT NULL, messages int NOT NULL, "
            + "flows_since bigint NOT NULL, ended_at bigint NOT NULL, recoveries int NOT NULL");

    /// <summary>Returns one page of subscriptions that may need an email or an updated outage record, ordered by id.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<IReadOnlyList<CustomerOutageRow>> PageAsync(
        string after, int limit, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var notifiedBefore = now - CustomerNotices.ParkedInterval;
        var expiresBefore = now + CustomerNotices.CertificateNoticePeriod;
        var pausedBefore = now - CustomerNotices.FirstReminder;
        await database.EnsureAsync(Definition, cancellationToken);
        await database.EnsureAsync(ContactTable.Definition, cancellationToken);
        return await list.ReadAsync<IReadOnlyList<CustomerOutageRow>>(
            async connection =>
            {
                var found = await connection.GetTable<SubscriptionListRecord>()
                    .LeftJoin(
                        connection.GetTable<OutageRecord>(),
                        (row, outage) => row.Id == outage.Id,
                        (row, outage) => new { Row = row, Outage = outage })
                    .LeftJoin(
                        connection.GetTable<ContactRecord>(),
                        (both, contact) => both.Row.Id == contact.Id,
                        (both, contact) => new { both.Row, both.Outage, Contact = contact })
                    .Where(r =>
                        r.Row.Id.CompareTo(after) > 0
                        && (r.Outage.Id != null
                            || (r.Row.HasContact == 1
                                && (r.Row.Phase == nameof(Phase.Suspended)
                                    || (r.Row.FailingSince != null && r.Row.Undelivered > 0)
                                    || (r.Row.CustomerPausedAt <= pausedBefore && r.Row.Undelivered > 0)
                                    || r.Row.FilterLeftOut >= StatusRules.MinLeftOut
                                    || r.Row.ClientCertificateExpiresAt <= expiresBefore
                                    || r.Row.TrustedCaExpiresAt <= expiresBefore
                                    || (r.Row.Parked > 0
                                        && (r.Contact.Id == null
                                            || r.Contact.ParkedNotifiedAt <= notifiedBefore.UtcTicks
                                            || r.Contact.ParkedNotifiedAt > now.UtcTicks))))))
                    .OrderBy(r => r.Row.Id).Take(limit).ToListAsync(cancellationToken);
                return found.ConvertAll(r => new CustomerOutageRow(
                    r.Row.ToRow(),
                    r.Outage?.Id is null ? null : r.Outage.ToOutage(),
                    new SentNotices(
                        TimeOf(r.Contact?.ParkedNotifiedAt ?? 0), TimeOf(r.Contact?.FilterNotifiedAt ?? 0),
                        TimeOf(r.Contact?.NotifiedExpiry ?? 0), TimeOf(r.Contact?.PauseReminderDueAt ?? 0))));
            },
            cancellationToken);
    }

    /// <summary>Saves a subscription's outage record, or deletes it if <paramref name="outage"/> is null.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task SaveAsync(string subscriptionId, CustomerOutage? outage, CancellationToken cancellationToken) =>
        database.WriteAsync(
            connection =>
                outage is null
                    ? connection.GetTable<OutageRecord>().DeleteAsync(r => r.Id == subscriptionId, cancellationToken)
                    : connection.InsertOrReplaceAsync(OutageRecord.From(subscriptionId, outage), token: cancellationToken),
            cancellationToken);

    private static DateTimeOffset? TimeOf(long ticks) => ticks == 0 ? null : new DateTimeOffset(ticks, TimeSpan.Zero);

    /// <summary>Times are UTC ticks; 0 means "not set".</summary>
    [Table(Name)]
    private sealed class OutageRecord
    {
        [Column("id"), PrimaryKey, NotNull]
        public string Id { get; set; } = "";

        [Column("told_at")]
        public long ToldAt { get; set; }

        [Column("messages")]
        public int Messages { get; set; }

        [Column("flows_since")]
        public long FlowsSince { get; set; }

        [Column("ended_at")]
        public long EndedAt { get; set; }

        [Column("recoveries")]
        public int Recoveries { get; set; }

        public static OutageRecord From(string id, CustomerOutage outage) => new()
        {
            Id = id,
            ToldAt = outage.NotifiedAt.UtcTicks,
            Messages = outage.Messages,
            FlowsSince = outage.RecoveringSince?.UtcTicks ?? 0,
            EndedAt = outage.EndedAt?.UtcTicks ?? 0,
            Recoveries = outage.Recoveries,
        };

        public CustomerOutage ToOutage() => new(new DateTimeOffset(ToldAt, TimeSpan.Zero), Messages)
        {
            RecoveringSince = TimeOf(FlowsSince),
            EndedAt = TimeOf(EndedAt),
            Recoveries = Recoveries,
        };
    }
}

/// <summary>A subscription with its email notification state.</summary>
/// <param name="Subscription">The subscription's row in the list, which may be slightly out of date.</param>
/// <param name="Known">The record of the latest outage that the customer was emailed about, if any.</param>
/// <param name="Sent">What the contact has been told about other problems.</param>
public sealed record CustomerOutageRow(SubscriptionListRow Subscription, CustomerOutage? Known, SentNotices Sent);
