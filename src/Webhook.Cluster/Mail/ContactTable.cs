using System.Linq.Expressions;
using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using LinqToDB.Linq;
using LinqToDB.Mapping;
using Webhook.Cluster.Repair;
using Webhook.Cluster.Security;
using Webhook.Domain.Commands;
using Webhook.Domain.Notifications;
using Webhook.Persistence;

namespace Webhook.Cluster.Mail;

/// <summary>
/// Stores each subscription's contact verification status, the address notified last, and its <see cref="SentNotices"/>.
/// Addresses are stored as hashes (<see cref="CustomerLinks.HashContact"/>), so a new address starts out unverified.
/// </summary>
public sealed class ContactTable(Database database, TimeProvider clock, ConfirmedChanges changes)
    : IRepeater<ContactTable.StatusChange>
{
    public const string Name = "webhook_contacts";

    /// <summary>The table's schema. Rows are created on demand, so many subscriptions have none.</summary>
    public static readonly TableDefinition Definition = new(
        Name,
        engine => $"id {engine.IdType} NOT NULL PRIMARY KEY, confirmed {AddressType}, "
            + $"declined {AddressType}, told {AddressType}, parked_told_at {NumberType}, verification_sent_to {AddressType}, "
            + $"verification_sent_at {NumberType}, verification_count {NumberType}, "
            + "filter_told_at bigint NULL, certificate_told_for bigint NULL, status_at bigint NULL, pause_told_for bigint NULL",
        AddColumnsAsync);

    /// <summary>The column type for a hashed email address; empty if there is none.</summary>
    private const string AddressType = "varchar(32) DEFAULT '' NOT NULL";

    private const string NumberType = "bigint DEFAULT 0 NOT NULL";

    /// <summary>
    /// Returns the verification status of the current contact address. A status from before a reactivation still applies, and is
    /// stored again for the current generation.
    /// </summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<ContactStatus> GetStatusAsync(SubscriptionView view, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(view);
        var contact = CustomerLinks.HashContact(view);
        var row = await ReadAsync(view.Id, cancellationToken);
        if (contact is null || row is null or { Confirmed: "", Declined: "" })
        {
            return ContactStatus.None;
        }

        for (var generation = view.Generation; generation > 0; generation--)
        {
            var hash = CustomerLinks.HashContact(view with { Generation = generation });
            if (row.Confirmed != hash && row.Declined != hash)
            {
                continue;
            }

            if (hash != contact)
            {
                await TryRehashAsync(row, contact, cancellationToken);
            }

            return row.Confirmed == hash ? ContactStatus.Confirmed : ContactStatus.Declined;
        }

        return ContactStatus.None;
    }

    /// <summary>Records that <paramref name="contact"/> was verified, or that its owner opted out.</summary>
    /// <returns>False if the address has the opposite status, which only <paramref name="force"/> replaces.</returns>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task<bool> SaveStatusAsync(
        string subscriptionId, string contact, bool isVerified, bool force, CancellationToken cancellationToken)
    {
        var (confirmed, declined) = isVerified ? (contact, "") : ("", contact);
        return ChangeStatusAsync(
            new StatusChange(subscriptionId, confirmed, declined),
            r => force || (isVerified ? r.Declined : r.Confirmed) != contact, cancellationToken);
    }

    /// <summary>Records what the current contact has been told.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task SaveNotifiedAsync(SubscriptionView view, SentNotices sent, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(view);
        var id = view.Id;
        var contact = CustomerLinks.HashContact(view) ?? "";
        var parked = sent.ParkedAt?.UtcTicks ?? 0;
        var filter = sent.FilterAt?.UtcTicks ?? 0;
        var expiry = sent.CertificateExpiry?.UtcTicks ?? 0;
        var pause = sent.PauseReminderDueAt?.UtcTicks ?? 0;
        return WriteAsync(
            connection => connection.GetTable<ContactRecord>().InsertOrUpdateAsync(
                () => new ContactRecord
                {
                    Id = id,
                    NotifiedContact = contact,
                    ParkedNotifiedAt = parked,
                    FilterNotifiedAt = filter,
                    NotifiedExpiry = expiry,
                    PauseReminderDueAt = pause,
                },
                row => new ContactRecord
                {
                    NotifiedContact = contact,
                    ParkedNotifiedAt = parked,
                    FilterNotifiedAt = filter,
                    NotifiedExpiry = expiry,
                    PauseReminderDueAt = pause,
                },
                cancellationToken),
            cancellationToken);
    }

    /// <summary>Clears the notification record if it belongs to a previous contact. Returns true if it was cleared.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<bool> ResetIfChangedAsync(SubscriptionView view, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(view);
        if (await ReadAsync(view.Id, cancellationToken) is not { NotifiedContact.Length: > 0 } row
            || row.NotifiedContact == CustomerLinks.HashContact(view))
        {
            return false;
        }

        await WriteAsync(
            connection => connection.GetTable<ContactRecord>().Where(r => r.Id == row.Id)
                .Set(r => r.NotifiedContact, "").Set(r => r.ParkedNotifiedAt, 0)
                .Set(r => r.FilterNotifiedAt, 0).Set(r => r.NotifiedExpiry, 0).Set(r => r.PauseReminderDueAt, 0)
                .UpdateAsync(cancellationToken),
            cancellationToken);
        return true;
    }

    /// <summary>Deletes a former customer's data. The row keeps the time, so that no earlier status is written again.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task ClearAsync(string subscriptionId, CancellationToken cancellationToken) =>
        ChangeStatusAsync(new StatusChange(subscriptionId, Confirmed: "", Declined: ""), _ => true, cancellationToken);

    /// <summary>Records an opt-out that the database has lost, unless the status has changed since then.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task<bool> RestoreOptOutAsync(
        string subscriptionId, string contact, DateTimeOffset at, CancellationToken cancellationToken) =>
        RestoreAsync(new StatusChange(subscriptionId, Confirmed: "", contact, at.UtcTicks), cancellationToken);

    async Task IRepeater<StatusChange>.RepeatAsync(IReadOnlyList<StatusChange> lost, CancellationToken cancellationToken)
    {
        foreach (var change in lost)
        {
            await RestoreAsync(change, cancellationToken);
        }
    }

    /// <summary>Reads the state of the rate limit on verification emails.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<VerificationLimit> ReadLimitAsync(string subscriptionId, CancellationToken cancellationToken) =>
        await ReadAsync(subscriptionId, cancellationToken) is { } row
            ? new VerificationLimit(
                row.VerificationSentTo, new DateTimeOffset(row.VerificationSentAt, TimeSpan.Zero), (int)row.VerificationCount)
            : VerificationLimit.Unused;

    /// <summary>
    /// Updates the rate limit's state with compare-and-swap, so that the limit holds for concurrent requests on any node.
    /// </summary>
    /// <returns>False if the stored state is no longer <paramref name="expected"/>.</returns>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task<bool> TryUpdateLimitAsync(
        string subscriptionId, VerificationLimit expected, VerificationLimit next, CancellationToken cancellationToken)
    {
        var (sentAt, count) = (expected.SentAt.UtcTicks, (long)expected.Count);
        return TryUpdateAsync(
            subscriptionId,
            row => row.Where(r => r.VerificationSentAt == sentAt && r.VerificationCount == count)
                .Set(r => r.VerificationSentTo, next.SentTo)
                .Set(r => r.VerificationSentAt, next.SentAt.UtcTicks)
                .Set(r => r.VerificationCount, next.Count),
            cancellationToken);
    }

    private static IUpdatable<ContactRecord> SetStatus(IQueryable<ContactRecord> row, StatusChange change)
    {
        var update = row.Set(r => r.Confirmed, change.Confirmed).Set(r => r.Declined, change.Declined)
            .Set(r => r.StatusAt, change.At);
        if (!change.IsRemoval)
        {
            return update;
        }

        return update.Set(r => r.NotifiedContact, "").Set(r => r.ParkedNotifiedAt, 0).Set(r => r.FilterNotifiedAt, 0)
            .Set(r => r.NotifiedExpiry, 0).Set(r => r.VerificationSentTo, "").Set(r => r.VerificationSentAt, 0)
            .Set(r => r.VerificationCount, 0).Set(r => r.PauseReminderDueAt, 0);
    }

    private async Task<bool> ChangeStatusAsync(
        StatusChange change, Expression<Func<ContactRecord, bool>> condition, CancellationToken cancellationToken) =>
        await changes.WriteAsync(this, () => StoreAsync(change, condition, cancellationToken)) is not null;

    /// <summary>
    /// Returns the change with its time, or null if the condition fails. That time follows the stored time, even if another
    /// node's clock is ahead.
    /// </summary>
    private async Task<StatusChange?> StoreAsync(
        StatusChange change, Expression<Func<ContactRecord, bool>> condition, CancellationToken cancellationToken)
    {
        var isChanged = false;
        await WriteAsync(
            async connection =>
            {
                var row = await LockAsync(connection, change.Id, cancellationToken);
                var storedAt = await row.Select(r => r.StatusAt).FirstAsync(cancellationToken) ?? 0;
                change = change with { At = Math.Max(clock.GetUtcNow().UtcTicks, storedAt + 1) };
                isChanged = await SetStatus(row.Where(condition), change).UpdateAsync(cancellationToken) > 0;
            },
            cancellationToken);
        return isChanged ? change : null;
    }

    private Task<bool> RestoreAsync(StatusChange change, CancellationToken cancellationToken) => TryUpdateAsync(
        change.Id, row => SetStatus(row.Where(r => r.StatusAt == null || r.StatusAt < change.At), change), cancellationToken);

    /// <summary>Replaces the hash in a row's status, unless that status has changed since the row was read.</summary>
    private async Task TryRehashAsync(ContactRecord read, string contact, CancellationToken cancellationToken)
    {
        var (confirmed, declined) = read.Confirmed.Length > 0 ? (contact, "") : ("", contact);
        try
        {
            await TryUpdateAsync(
                read.Id,
                row => row.Where(r => r.Confirmed == read.Confirmed && r.Declined == read.Declined)
                    .Set(r => r.Confirmed, confirmed).Set(r => r.Declined, declined),
                cancellationToken);
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            // The database may be read-only. The next read tries again.
        }
    }

    /// <summary>Creates the subscription's row if it is missing, and returns whether the conditional update matched.</summary>
    private async Task<bool> TryUpdateAsync(
        string subscriptionId, Func<IQueryable<ContactRecord>, IUpdatable<ContactRecord>> update,
        CancellationToken cancellationToken)
    {
        var updated = 0;
        await WriteAsync(
            async connection =>
            {
                var row = await LockAsync(connection, subscriptionId, cancellationToken);
                updated = await update(row).UpdateAsync(cancellationToken);
            },
            cancellationToken);
        return updated > 0;
    }

    /// <summary>Creates or locks the subscription's row, and returns a query for it.</summary>
    private static async Task<IQueryable<ContactRecord>> LockAsync(
        DataConnection connection, string subscriptionId, CancellationToken cancellationToken)
    {
        var table = connection.GetTable<ContactRecord>();
        await table.InsertOrUpdateAsync(
            () => new ContactRecord { Id = subscriptionId },
            row => new ContactRecord { VerificationCount = row.VerificationCount },
            cancellationToken);
        return table.Where(r => r.Id == subscriptionId);
    }

    // old data: 0.5 created the table without the columns for rate-limiting verification emails.
    private static async Task AddColumnsAsync(
        DataConnection connection, DatabaseEngine engine, CancellationToken cancellationToken)
    {
        await TableDefinition.AddColumnAsync(connection, Name, "verification_sent_to", AddressType, cancellationToken);
        await TableDefinition.AddColumnAsync(connection, Name, "verification_sent_at", NumberType, cancellationToken);
        await TableDefinition.AddColumnAsync(connection, Name, "verification_count", NumberType, cancellationToken);
        // old data: 0.8
        await TableDefinition.AddColumnAsync(connection, Name, "filter_told_at", "bigint NULL", cancellationToken);
        await TableDefinition.AddColumnAsync(connection, Name, "certificate_told_for", "bigint NULL", cancellationToken);
        // old data: 0.20
        await TableDefinition.AddColumnAsync(connection, Name, "status_at", "bigint NULL", cancellationToken);
        // old data: 0.22
        await TableDefinition.AddColumnAsync(connection, Name, "pause_told_for", "bigint NULL", cancellationToken);
    }

    private async Task<ContactRecord?> ReadAsync(string id, CancellationToken cancellationToken)
    {
        await database.EnsureAsync(Definition, cancellationToken);
        return await database.ReadAsync(
            connection => connection.GetTable<ContactRecord>().FirstOrDefaultAsync(r => r.Id == id, cancellationToken),
            cancellationToken);
    }

    private async Task WriteAsync(Func<DataConnection, Task> write, CancellationToken cancellationToken)
    {
        await database.EnsureAsync(Definition, cancellationToken);
        await database.WriteAsync(write, cancellationToken);
    }

    private sealed record StatusChange(string Id, string Confirmed, string Declined, long At = 0)
    {
        public bool IsRemoval => Confirmed.Length == 0 && Declined.Length == 0;
    }
}

/// <summary>The verification status of a contact address.</summary>
public enum ContactStatus
{
    /// <summary>Neither verified nor opted out.</summary>
    None,

    /// <summary>The address is verified.</summary>
    Confirmed,

    /// <summary>The recipient reported that the webhook is not theirs, and gets no more emails.</summary>
    Declined,
}

/// <summary>A row of <see cref="ContactTable"/>. An empty string or 0 means "not set".</summary>
[Table(ContactTable.Name)]
internal sealed class ContactRecord
{
    [Column("id"), PrimaryKey, NotNull]
    public string Id { get; set; } = "";

    [Column("confirmed"), NotNull]
    public string Confirmed { get; set; } = "";

    [Column("declined"), NotNull]
    public string Declined { get; set; } = "";

    /// <summary>When the status last changed, in UTC ticks. A repeated change applies only if it is later.</summary>
    [Column("status_at")]
    public long? StatusAt { get; set; }

    [Column("told"), NotNull]
    public string NotifiedContact { get; set; } = "";

    /// <summary>UTC ticks.</summary>
    [Column("parked_told_at")]
    public long ParkedNotifiedAt { get; set; }

    /// <summary>UTC ticks.</summary>
    [Column("filter_told_at")]
    public long? FilterNotifiedAt { get; set; }

    /// <summary>The certificate's expiry, in UTC ticks.</summary>
    [Column("certificate_told_for")]
    public long? NotifiedExpiry { get; set; }

    /// <summary>UTC ticks.</summary>
    [Column("pause_told_for")]
    public long? PauseReminderDueAt { get; set; }

    [Column("verification_sent_to"), NotNull]
    public string VerificationSentTo { get; set; } = "";

    /// <summary>UTC ticks.</summary>
    [Column("verification_sent_at")]
    public long VerificationSentAt { get; set; }

    [Column("verification_count")]
    public long VerificationCount { get; set; }
}
