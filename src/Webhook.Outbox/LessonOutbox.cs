using System.Data.Common;
using System.Diagnostics;
using Webhook.Messages;

namespace Webhook.Outbox;

/// <summary>
/// Events in a table of the service's own database, until the cluster has them. An event is added in the transaction that
/// completes the lesson, so both are stored or neither.
/// </summary>
public sealed class LessonOutbox
{
    /// <summary>Events in one statement, so that it stays below what servers take even if all of them are too large.</summary>
    private const int EventsOfAStatement = 50;

    /// <summary>A longer payload is refused wherever it ends.</summary>
    private const int PayloadAtMost = (4 * Limits.PayloadBytes) + 1;

    private readonly IReadOnlyList<OutboxTable> _tables;

    private TaskCompletionSource _added = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="connect">Creates a closed connection to the service's database.</param>
    public LessonOutbox(Func<DbConnection> connect)
    {
        ArgumentNullException.ThrowIfNull(connect);
        _tables = [new OutboxTable(connect)];
    }

    internal LessonOutbox(IEnumerable<OutboxTable> tables) => _tables = [.. tables];

    /// <summary>Completes when this process next adds an event, which may not be committed yet.</summary>
    internal Task NextAdded => Volatile.Read(ref _added).Task;

    /// <summary>
    /// Adds an event. It is handed over soon after <paramref name="transaction"/> is committed, and never if that is rolled back.
    /// </summary>
    /// <remarks>
    /// A wrong event is added like any other, so that it never keeps a lesson from being completed. It is refused later: that is
    /// logged, and the event stays in the table for 30 days with the reason.
    /// </remarks>
    /// <param name="lesson">The event.</param>
    /// <param name="transaction">The open transaction of the service. The event is stored in its database.</param>
    /// <param name="cancellation">Gives up.</param>
    public Task AddAsync(LessonCompleted lesson, DbTransaction transaction, CancellationToken cancellation = default) =>
        AddAsync([lesson], transaction, cancellation);

    /// <summary>The same for several events, such as those of an import, in few statements.</summary>
    /// <inheritdoc cref="AddAsync(LessonCompleted, DbTransaction, CancellationToken)"/>
    public async Task AddAsync(
        IEnumerable<LessonCompleted> lessons, DbTransaction transaction, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(lessons);
        ArgumentNullException.ThrowIfNull(transaction);
        if (transaction.Connection is null)
        {
            throw new ArgumentException("The transaction has ended; add events before it is committed.", nameof(transaction));
        }

        foreach (var events in lessons.Select(ToStored).Chunk(EventsOfAStatement))
        {
            await OutboxTable.InsertAsync(events, transaction, cancellation).ConfigureAwait(false);
        }

        Interlocked.Exchange(ref _added, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }

    /// <summary>
    /// Creates the table <c>lesson_outbox</c> in each registered database that lacks it. The manual has its SQL, for your
    /// migrations.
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
        var stored = payload.AsMemory(0, Math.Min(payload.Length, PayloadAtMost));
        return new RenderedEvent(StorableId(lesson.SubscriptionId), StorableId(lesson.EventId), stored)
        {
            TraceParent = Tracing.Checked(Activity.Current?.Id),
        };
    }

    /// <summary>An id as every database stores it. One that has to be changed for that was wrong, and still is.</summary>
    private static string StorableId(string? id)
    {
        var text = OutboxTable.ToAscii(id ?? "");
        return text.Length <= Limits.IdLength ? text : $"{text[..(Limits.IdLength - 1)]}?";
    }
}
