using System.Data.Common;
using System.Diagnostics;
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

    /// <summary>Longer payloads are truncated. They are rejected as too large either way.</summary>
    private const int MaxStoredBytes = (4 * Limits.PayloadBytes) + 1;

    private readonly IReadOnlyList<OutboxTable> _tables;

    private TaskCompletionSource _added = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// Creates an outbox for one database. To have its events sent, register it with <c>AddLessonOutbox</c> instead.
    /// </summary>
    /// <param name="connect">Creates a closed connection to your service's database.</param>
    public LessonOutbox(Func<DbConnection> connect)
    {
        ArgumentNullException.ThrowIfNull(connect);
        _tables = [new OutboxTable(connect)];
    }

    internal LessonOutbox(IEnumerable<OutboxTable> tables) => _tables = [.. tables];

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
        ArgumentNullException.ThrowIfNull(transaction);
        if (transaction.Connection is null)
        {
            throw new ArgumentException("The transaction has ended. Add events before committing.", nameof(transaction));
        }

        foreach (var events in lessons.Select(ToStored).Chunk(MaxEventsPerInsert))
        {
            await OutboxTable.InsertAsync(events, transaction, cancellation).ConfigureAwait(false);
        }

        Interlocked.Exchange(ref _added, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }

    /// <summary>
    /// Creates the table <c>lesson_outbox</c> in each registered database, unless it exists. To create it in your own migrations
    /// instead, use the SQL from the documentation.
    /// </summary>
    public async Task CreateTableAsync(CancellationToken cancellation = default)
    {
        foreach (var table in _tables)
        {
            await table.CreateAsync(cancellation).ConfigureAwait(false);
        }
    }

    private static RenderedEvent ToStored(LessonCompleted lesson)
    {
        ArgumentNullException.ThrowIfNull(lesson);
        var payload = LessonPayload.Render(lesson);
        var stored = payload.AsMemory(0, Math.Min(payload.Length, MaxStoredBytes));
        return new RenderedEvent(StorableId(lesson.SubscriptionId), StorableId(lesson.EventId), stored)
        {
            TraceParent = Tracing.Checked(Activity.Current?.Id),
        };
    }

    /// <summary>Makes an id storable in any database. Only invalid ids are changed, and they remain invalid.</summary>
    private static string StorableId(string? id)
    {
        var text = OutboxTable.ToAscii(id ?? "");
        return text.Length <= Limits.IdLength ? text : $"{text[..(Limits.IdLength - 1)]}?";
    }
}
