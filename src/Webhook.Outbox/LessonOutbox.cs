using System.Data;
using System.Data.Common;
using System.Diagnostics;
using System.Transactions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Messages;

namespace Webhook.Outbox;

/// <summary>
/// A transactional outbox that stores events in your service's database until the cluster has accepted them. Add an event in the
/// transaction that completes the lesson, so that both are committed or neither is.
/// </summary>
public sealed class LessonOutbox
{
    /// <summary>Keeps an INSERT within database size limits, even if every payload has the maximum stored size.</summary>
    private const int MaxEventsPerInsert = 50;

    private const int MaxSkippedLogged = 100;

    /// <summary>A resend since this recently says that nothing is missing.</summary>
    private static readonly TimeSpan MaxDismissalAge = TimeSpan.FromSeconds(10);

    private readonly IReadOnlyList<OutboxTable> _tables;
    private readonly ILogger _logger = NullLogger.Instance;

    private TaskCompletionSource _added = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// Creates an outbox for one database. To have its events sent, register it with <c>AddLessonOutbox</c> instead.
    /// </summary>
    /// <param name="connect">Creates a closed connection to your service's database.</param>
    public LessonOutbox(Func<DbConnection> connect)
        : this(connect, new LessonOutboxOptions())
    {
    }

    /// <summary>
    /// Creates an outbox for one database, for example in a tool that only resends. To have its events sent, register it with
    /// <c>AddLessonOutbox</c> instead.
    /// </summary>
    /// <param name="connect">Creates a closed connection to your service's database.</param>
    /// <param name="options">The options that your service uses for this database.</param>
    public LessonOutbox(Func<DbConnection> connect, LessonOutboxOptions options)
    {
        ArgumentNullException.ThrowIfNull(connect);
        ArgumentNullException.ThrowIfNull(options);
        _tables = [new OutboxTable(connect, options.KeepAccepted)];
    }

    internal LessonOutbox(IEnumerable<OutboxTable> tables, ILogger? logger) =>
        (_tables, _logger) = ([.. tables], logger ?? NullLogger.Instance);

    /// <summary>
    /// Completes when this process next adds an event, which may not be committed yet. The signal does not identify the database,
    /// so the dispatchers of all databases poll.
    /// </summary>
    internal Task NextAdded => Volatile.Read(ref _added).Task;

    /// <summary>
    /// Adds an event to the outbox. The event is sent shortly after <paramref name="transaction"/> commits, and never if it rolls
    /// back.
    /// </summary>
    /// <remarks>
    /// Events are not validated here, so an invalid event cannot prevent a lesson from being completed. It is rejected later: the
    /// rejection is logged, and the event stays in the table for 30 days with the reason.
    /// </remarks>
    /// <param name="lesson">The event to add.</param>
    /// <param name="transaction">Your service's open transaction. The event is stored in that transaction's database.</param>
    /// <param name="cancellation">Cancels the insert.</param>
    public Task AddAsync(LessonCompleted lesson, DbTransaction transaction, CancellationToken cancellation = default) =>
        AddAsync([lesson], transaction, cancellation);

    /// <summary>Adds several events, for example from an import, using batched inserts.</summary>
    /// <inheritdoc cref="AddAsync(LessonCompleted, DbTransaction, CancellationToken)"/>
    public async Task AddAsync(
        IEnumerable<LessonCompleted> lessons, DbTransaction transaction, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(lessons);
        await AddEventAsync(lessons.Select(LessonPayload.ToRendered), transaction, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Adds an event within a <see cref="TransactionScope"/>. The event is sent shortly after the scope commits, and never if it
    /// rolls back.
    /// </summary>
    /// <param name="lesson">The event to add.</param>
    /// <param name="connection">
    /// The connection that saves the lesson. It is enlisted in the ambient transaction, and is left open or closed as it was.
    /// </param>
    /// <param name="cancellation">Cancels the insert.</param>
    /// <exception cref="InvalidOperationException">There is no ambient transaction.</exception>
    /// <exception cref="NotSupportedException">The driver does not support ambient transactions.</exception>
    public Task AddAsync(LessonCompleted lesson, DbConnection connection, CancellationToken cancellation = default) =>
        AddAsync([lesson], connection, cancellation);

    /// <summary>Adds several events within a <see cref="TransactionScope"/>, using batched inserts.</summary>
    /// <inheritdoc cref="AddAsync(LessonCompleted, DbConnection, CancellationToken)"/>
    public async Task AddAsync(
        IEnumerable<LessonCompleted> lessons, DbConnection connection, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(lessons);
        await AddEventAsync(lessons.Select(LessonPayload.ToRendered), connection, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Adds an event of any type to the outbox. The event is sent shortly after <paramref name="transaction"/> commits, and never
    /// if it rolls back.
    /// </summary>
    /// <remarks>
    /// Events are not validated here. An invalid event is rejected later: the rejection is logged, and the event stays in the
    /// table for 30 days with the reason.
    /// </remarks>
    /// <param name="rendered">The event to add, usually from <see cref="TypedEvent.Create"/>.</param>
    /// <param name="transaction">Your service's open transaction. The event is stored in that transaction's database.</param>
    /// <param name="cancellation">Cancels the insert.</param>
    public Task AddEventAsync(RenderedEvent rendered, DbTransaction transaction, CancellationToken cancellation = default) =>
        AddEventAsync([rendered], transaction, cancellation);

    /// <summary>Adds several events of any type, using batched inserts.</summary>
    /// <inheritdoc cref="AddEventAsync(RenderedEvent, DbTransaction, CancellationToken)"/>
    public async Task AddEventAsync(
        IEnumerable<RenderedEvent> events, DbTransaction transaction, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(events);
        ArgumentNullException.ThrowIfNull(transaction);
        if (transaction.Connection is null)
        {
            throw new ArgumentException("The transaction has ended. Add events before committing.", nameof(transaction));
        }

        await InsertAsync(events, transaction.Connection, transaction, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Adds an event of any type within a <see cref="TransactionScope"/>. The event is sent shortly after the scope commits, and
    /// never if it rolls back.
    /// </summary>
    /// <param name="rendered">The event to add, usually from <see cref="TypedEvent.Create"/>.</param>
    /// <param name="connection">
    /// The connection that saves your change. It is enlisted in the ambient transaction, and is left open or closed as it was.
    /// </param>
    /// <param name="cancellation">Cancels the insert.</param>
    /// <exception cref="InvalidOperationException">There is no ambient transaction.</exception>
    /// <exception cref="NotSupportedException">The driver does not support ambient transactions.</exception>
    public Task AddEventAsync(RenderedEvent rendered, DbConnection connection, CancellationToken cancellation = default) =>
        AddEventAsync([rendered], connection, cancellation);

    /// <summary>Adds several events of any type within a <see cref="TransactionScope"/>, using batched inserts.</summary>
    /// <inheritdoc cref="AddEventAsync(RenderedEvent, DbConnection, CancellationToken)"/>
    public async Task AddEventAsync(
        IEnumerable<RenderedEvent> events, DbConnection connection, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(events);
        ArgumentNullException.ThrowIfNull(connection);
        var ambient = Transaction.Current ?? throw new InvalidOperationException(
            "There is no ambient transaction, so the event would not be committed with your data. Create a TransactionScope "
                + "with TransactionScopeAsyncFlowOption.Enabled, or pass a DbTransaction instead of the connection.");

        // EF Core closes its connection after each operation.
        var wasClosed = connection.State == ConnectionState.Closed;
        if (wasClosed)
        {
            await connection.OpenAsync(cancellation).ConfigureAwait(false);
        }

        try
        {
            Enlist(connection, ambient);
            await InsertAsync(events, connection, null, cancellation).ConfigureAwait(false);
        }
        finally
        {
            if (wasClosed)
            {
                await connection.CloseAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Queues accepted events again, for a loss that <see cref="LessonOutboxOptions.AutoResend"/> does not cover. The background
    /// service then sends them in their original order, from whichever instance holds the lease.
    /// </summary>
    /// <remarks>
    /// Events outside the cluster's deduplication window are delivered again, with the same <c>webhook-id</c>. Events that were
    /// only ever rejected as <see cref="RejectReason.NoSubscription"/> are left out; name their subscriptions to resend them.
    /// An outbox that is <c>incomplete</c> stays so if any kept event is left out. If none of those is missing, pass the current
    /// time to clear the status. If the call fails, some events may already be queued, and it is safe to repeat it.
    /// </remarks>
    /// <param name="since">Resends events whose latest receipt was at or after this time, by the database's clock.</param>
    /// <param name="cancellation">Stops queuing events.</param>
    /// <returns>The number of events queued in all databases, excluding events that were already queued.</returns>
    /// <exception cref="InvalidOperationException"><see cref="LessonOutboxOptions.KeepAccepted"/> is zero.</exception>
    public Task<int> ResendAsync(DateTimeOffset since, CancellationToken cancellation = default) =>
        QueueKeptAsync(since, null, cancellation);

    /// <summary>
    /// Queues the kept events of the named subscriptions again, including events that were rejected as
    /// <see cref="RejectReason.NoSubscription"/>. Use it after repeating sign-ups that a restore lost.
    /// </summary>
    /// <param name="since">Resends events whose latest receipt was at or after this time, by the database's clock.</param>
    /// <param name="subscriptions">The subscription ids. No other subscription's events are resent.</param>
    /// <param name="cancellation">Stops queuing events.</param>
    /// <returns>The number of events queued.</returns>
    /// <exception cref="InvalidOperationException"><see cref="LessonOutboxOptions.KeepAccepted"/> is zero.</exception>
    public Task<int> ResendAsync(
        DateTimeOffset since, IEnumerable<string> subscriptions, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(subscriptions);
        return QueueKeptAsync(since, subscriptions.ToHashSet(StringComparer.Ordinal), cancellation);
    }

    /// <summary>
    /// Queues the events that were rejected as <see cref="RejectReason.Invalid"/> again, with their ids and payloads. Use it once
    /// the nodes accept them, as after an upgrade that adds a field. It skips events that are still invalid, and events whose
    /// correction was accepted within <see cref="LessonOutboxOptions.KeepAccepted"/>, and logs their number. It also queues the
    /// resent events that were rejected because their type was no longer selected.
    /// </summary>
    /// <remarks>
    /// Rejected events are kept for 30 days. If a subscription id has passed to another customer since, that customer gets the
    /// events; name the subscriptions to avoid that. If the call fails, it is safe to repeat it.
    /// </remarks>
    /// <param name="cancellation">Stops queuing events.</param>
    /// <returns>The number of events queued in all databases.</returns>
    /// <exception cref="InvalidOperationException">Row-level security can hide events.</exception>
    public Task<int> RetryAsync(CancellationToken cancellation = default) => QueueRejectedAsync(null, cancellation);

    /// <summary>Like <see cref="RetryAsync(CancellationToken)"/>, but only for the named subscriptions.</summary>
    /// <param name="subscriptions">The subscription ids. No other subscription's events are queued.</param>
    /// <param name="cancellation">Stops queuing events.</param>
    /// <inheritdoc cref="RetryAsync(CancellationToken)"/>
    public Task<int> RetryAsync(IEnumerable<string> subscriptions, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(subscriptions);
        return QueueRejectedAsync(subscriptions.ToHashSet(StringComparer.Ordinal), cancellation);
    }

    /// <summary>
    /// Like <see cref="EraseAsync"/>, but returns only the number of deleted events. Related events only cause a warning.
    /// </summary>
    /// <param name="email">The address in any case, also as pasted, such as <c>Ann &lt;ann@example.com&gt;</c>.</param>
    /// <param name="id">The learner's <see cref="User.Id"/>, which is case-sensitive.</param>
    /// <param name="cancellation">Stops deleting events.</param>
    /// <inheritdoc cref="EraseAsync" path="/exception"/>
    public async Task<int> EraseLearnerAsync(string? email = null, string? id = null, CancellationToken cancellation = default) =>
        (await EraseAsync(email, id, cancellation: cancellation).ConfigureAwait(false)).Erased;

    /// <summary>
    /// Deletes a learner's unsent, rejected and kept events from each registered database, for an erasure request. Give the
    /// learner's email address, id or both. With an address, the result also lists the related events that are left.
    /// </summary>
    /// <remarks>
    /// Erase the learner in the cluster afterwards, because an event that is already being sent can still reach it. The call
    /// reads every row of both tables. If it fails, some events may already be deleted, and it is safe to repeat it.
    /// </remarks>
    /// <param name="email">The address in any case, also as pasted, such as <c>Ann &lt;ann@example.com&gt;</c>.</param>
    /// <param name="id">The learner's <see cref="User.Id"/>, which is case-sensitive.</param>
    /// <param name="subscriptionId">The only subscription whose events are deleted; null for all.</param>
    /// <param name="withMentions">
    /// Whether to also delete the events that have the address in their <c>data</c>, even if their user is another learner.
    /// </param>
    /// <param name="cancellation">Stops deleting events.</param>
    /// <exception cref="ArgumentException">The arguments do not name one learner, or the subscription id is invalid.</exception>
    /// <exception cref="InvalidOperationException">
    /// New events of the learner keep arriving, or row-level security can hide events.
    /// </exception>
    public async Task<OutboxErasure> EraseAsync(
        string? email = null, string? id = null, string? subscriptionId = null, bool withMentions = false,
        CancellationToken cancellation = default)
    {
        var learner = new LearnerFilter(email, id) { WithMentions = withMentions };
        if (withMentions && string.IsNullOrWhiteSpace(email))
        {
            throw new ArgumentException("Only an email address is searched for in data. Pass email.", nameof(withMentions));
        }

        if (subscriptionId is not null && Ids.CheckSubscriptionId(subscriptionId) is { } problem)
        {
            throw new ArgumentException(problem, nameof(subscriptionId));
        }

        var total = 0;
        var related = new List<RelatedOutboxEvent>();
        foreach (var table in _tables)
        {
            var result = await table.Eraser.EraseAsync(learner, subscriptionId, cancellation).ConfigureAwait(false);
            OutboxLog.Erased(_logger, result.Erased, table.DatabaseName);
            if (result.Related.Count > 0)
            {
                OutboxLog.RelatedLeft(_logger, result.Related.Count, table.DatabaseName);
            }

            total += result.Erased;
            related.AddRange(result.Related);
        }

        return new OutboxErasure(total, related);
    }

    /// <summary>
    /// Creates the table <c>lesson_outbox</c> in each registered database, and <c>lesson_outbox_kept</c> where events are kept,
    /// unless they exist. To create them in your own migrations instead, use the SQL from the documentation.
    /// </summary>
    /// <remarks>
    /// On PostgreSQL, the roles <c>anon</c> and <c>authenticated</c> get no rights to a new table. A failure to create
    /// <c>lesson_outbox_kept</c> does not stop your service: the background service logs it, and events wait in the outbox.
    /// </remarks>
    /// <exception cref="NotSupportedException">A database is not PostgreSQL, MySQL, MariaDB or SQLite.</exception>
    public async Task CreateTableAsync(CancellationToken cancellation = default)
    {
        foreach (var table in _tables)
        {
            try
            {
                await table.CreateAsync(cancellation).ConfigureAwait(false);
            }
            catch (OutboxSetupException)
            {
                // Adding events needs only lesson_outbox. The dispatcher retries, and logs the error.
            }
        }
    }

    /// <summary>A connection that was opened before the scope is not enlisted yet. Enlisting twice has no effect.</summary>
    private static void Enlist(DbConnection connection, Transaction ambient)
    {
        try
        {
            connection.EnlistTransaction(ambient);
        }
        catch (NotSupportedException e)
        {
            throw new NotSupportedException(
                $"{connection.GetType().Name} cannot join this TransactionScope. Pass a DbTransaction instead.", e);
        }
    }

    private async Task InsertAsync(
        IEnumerable<RenderedEvent> events, DbConnection connection, DbTransaction? transaction, CancellationToken cancellation)
    {
        foreach (var batch in events.Select(ToStored).Chunk(MaxEventsPerInsert))
        {
            await OutboxTable.InsertAsync(batch, connection, transaction, cancellation).ConfigureAwait(false);
        }

        SignalAdded();
    }

    private async Task<int> QueueKeptAsync(DateTimeOffset since, HashSet<string>? subscriptions, CancellationToken cancellation)
    {
        if (_tables.All(table => table.Kept is null))
        {
            throw new InvalidOperationException(
                "This outbox keeps no events, so it cannot resend them. KeepAccepted is zero in AddLessonOutbox.");
        }

        var total = 0;
        var isDismissal = DateTimeOffset.UtcNow - since < MaxDismissalAge;
        foreach (var table in _tables.Where(table => table.Kept is not null))
        {
            var kept = table.Kept!;
            var hasOlder = await kept.HasReceiptsAsync(DateTimeOffset.UnixEpoch, since, cancellation).ConfigureAwait(false);
            var (queued, skipped) = await kept.ResendAsync(since, subscriptions, cancellation).ConfigureAwait(false);
            SignalAdded();
            total += queued;
            OutboxLog.Queued(_logger, queued, since, kept.DatabaseName);
            if (subscriptions is null)
            {
                ReportSkipped(skipped, kept.DatabaseName);
                await ResolveAsync(table, isDismissal || (!hasOlder && skipped.Count == 0), cancellation).ConfigureAwait(false);
            }

            if (!hasOlder && DateTimeOffset.UtcNow - since > kept.Retention)
            {
                OutboxLog.ResendIncomplete(_logger, since, kept.DatabaseName, kept.Retention);
            }
        }

        return total;
    }

    /// <summary>Clearing <c>incomplete</c> resumes the purge, which would delete the events that a resend has left out.</summary>
    private async Task ResolveAsync(OutboxTable table, bool isResolved, CancellationToken cancellation)
    {
        // Reads first, because the role of a tool that only resends may lack the right to update.
        if ((await table.Checkpoints.PeekAsync(cancellation).ConfigureAwait(false)).IncompleteAt is null)
        {
            return;
        }

        if (isResolved)
        {
            await table.Checkpoints.SetIncompleteAsync(null, cancellation).ConfigureAwait(false);
            OutboxLog.NoLongerIncomplete(_logger, table.DatabaseName);
        }
        else
        {
            OutboxLog.StillIncomplete(_logger, table.DatabaseName);
        }
    }

    private async Task<int> QueueRejectedAsync(HashSet<string>? subscriptions, CancellationToken cancellation)
    {
        var total = 0;
        foreach (var table in _tables)
        {
            var rows = await table.Rejected.ListAsync(subscriptions, cancellation).ConfigureAwait(false);
            var queued = await table.Rejected.RetryAsync(rows, cancellation).ConfigureAwait(false);
            SignalAdded();
            var stillInvalid = rows.Count(row => row.State == RejectedRowState.StillInvalid);
            var corrected = rows.Count(row => row.State == RejectedRowState.Corrected);
            OutboxLog.Retrying(_logger, queued, table.DatabaseName, stillInvalid, corrected);
            total += queued;
        }

        return total;
    }

    private void ReportSkipped(Dictionary<string, int> skipped, string? database)
    {
        if (skipped.Count > 0)
        {
            var largest = skipped.OrderByDescending(s => s.Value).Take(MaxSkippedLogged).Select(s => $"{s.Key} ({s.Value})");
            var rest = skipped.Count > MaxSkippedLogged ? $" and {skipped.Count - MaxSkippedLogged} more subscriptions" : "";
            OutboxLog.Skipped(_logger, skipped.Values.Sum(), database, string.Join(", ", largest) + rest);
        }
    }

    private void SignalAdded() =>
        Interlocked.Exchange(ref _added, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    private static RenderedEvent ToStored(RenderedEvent rendered)
    {
        ArgumentNullException.ThrowIfNull(rendered);
        var stored = rendered.Payload[..Math.Min(rendered.Payload.Length, OutboxTable.MaxPayloadBytes)];
        return new RenderedEvent(OutboxTable.ToSafeId(rendered.SubscriptionId), OutboxTable.ToSafeId(rendered.EventId), stored)
        {
            TraceParent = Tracing.Checked(rendered.TraceParent) ?? Tracing.Checked(Activity.Current?.Id),
        };
    }
}
